using System.Text;
using System.Text.Encodings.Web;
using Weir.Protocol.Batches;
using Weir.Routing.Pipeline.Ottl;

namespace Weir.Routing.Pipeline.Bridges;

/// <summary>Writes lines of logfmt.</summary>
internal static class LogfmtText
{
    public static string Of(IEnumerable<KeyValuePair<string, object?>> pairs)
    {
        var line = new StringBuilder();
        foreach (var (key, value) in pairs) Append(line, key, OttlText.Of(value));
        return line.ToString();
    }

    /// <summary>Appends a key-value pair. The value is quoted if it is empty or has spaces, quotes or other special
    /// characters.</summary>
    /// <param name="encoder">Escapes a quoted value. The default is <see cref="LineJsonEncoder"/>.</param>
    public static void Append(StringBuilder line, string key, string value, JavaScriptEncoder? encoder = null)
    {
        if (line.Length > 0) line.Append(' ');
        var isPlain = value.Length > 0 && !value.Any(letter => letter is <= ' ' or '"' or '=' or '\\' or '\x7f');
        line.Append(key.Replace(' ', '_')).Append('=')
            .Append(isPlain ? value : Quote(value, encoder));
    }

    /// <summary>Quotes a value. By default, only quotes, backslashes and control characters are escaped, so that the
    /// text stays readable.</summary>
    public static string Quote(string value, JavaScriptEncoder? encoder = null) =>
        $"\"{(encoder ?? LineJsonEncoder.Instance).Encode(value)}\"";
}
