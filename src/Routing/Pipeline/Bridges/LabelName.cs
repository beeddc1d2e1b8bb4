using System.Text;

namespace Weir.Routing.Pipeline.Bridges;

/// <summary>Converts attribute names to valid label names.</summary>
internal static class LabelName
{
    private const string Prefix = "key";

    /// <summary>Replaces all characters but ASCII letters and digits with underscores. A name that then begins with a
    /// digit or a single underscore gets a prefix: <c>1a</c> becomes <c>key_1a</c>, and <c>_a</c> becomes
    /// <c>key_a</c>.</summary>
    public static string Of(string attribute)
    {
        var name = new StringBuilder(attribute.Length + Prefix.Length + 1);
        foreach (var letter in attribute) name.Append(char.IsAsciiLetterOrDigit(letter) ? letter : '_');
        if (name.Length == 0) return "";
        if (char.IsAsciiDigit(name[0])) name.Insert(0, $"{Prefix}_");
        else if (name[0] == '_' && (name.Length == 1 || name[1] != '_')) name.Insert(0, Prefix);
        return name.ToString();
    }
}
