using System.Buffers.Text;
using System.Net;
using System.Text;
using System.Text.RegularExpressions;
using Weir.Routing.Configuration.Binding;
using Weir.Routing.Foundation.Text;

namespace Weir.Node.OperatingSystem.Http.Clients;

/// <summary>Hides the credentials of a request where its response repeats them, as some gateways do.</summary>
/// <remarks>The delivery code parses the wording, the numbers and the label sets of a rejection, so those must stay
/// intact. Label sets are therefore kept, and a credential that could be an ordinary word or number is hidden only
/// after its name, as in <c>token=stream</c>. Neither exception applies to a 401 or 403 response. Values of fewer than
/// four characters are never hidden.</remarks>
internal static partial class EchoedSecrets
{
    private const int LengthMin = 4;

    /// <param name="text">Text from the response.</param>
    /// <param name="query">The query of the configured URL.</param>
    public static string Hide(string text, HttpResponseMessage response, string query = "")
    {
        if (text.Length == 0 || response.RequestMessage is null) return text;
        var isDenied = response.StatusCode is HttpStatusCode.Unauthorized or HttpStatusCode.Forbidden;
        bool[]? hidden = null;
        var parameters = ListParameters(query).Concat(ListParameters(FindQueryInPath(response.RequestMessage)));
        foreach (var (prefix, value) in ListHeaders(response.RequestMessage).Concat(parameters))
        {
            if (value.Length < LengthMin) continue;
            var needsName = !isDenied && OrdinaryWord().IsMatch(value);
            foreach (var at in FindWords(text, value))
            {
                if (needsName && !text.AsSpan(0, at).EndsWith(prefix, StringComparison.OrdinalIgnoreCase)) continue;
                hidden ??= new bool[text.Length];
                hidden.AsSpan(at, value.Length).Fill(true);
            }
        }

        if (hidden is null) return text;
        foreach (var label in Label().EnumerateMatches(isDenied ? "" : text))
            hidden.AsSpan(label.Index, label.Length).Clear();
        return DisplayUrl.Replace(text, hidden);
    }

    /// <summary>Returns the part of a path that looks like a query. If its question mark is missing, a query is part of
    /// the path, which 404 pages often repeat.</summary>
    private static string FindQueryInPath(HttpRequestMessage request)
    {
        var path = request.RequestUri is { IsAbsoluteUri: true } url ? url.AbsolutePath : "";
        var sign = path.AsSpan().IndexOfAny("&;=");
        if (sign < 0) return "";
        return path[sign] == '=' ? path[sign..] : path[(sign + 1)..];
    }

    private static IEnumerable<int> FindWords(string text, string value)
    {
        for (var at = text.IndexOf(value, StringComparison.Ordinal); at >= 0;)
        {
            var end = at + value.Length;
            var startsWord = at == 0 || !char.IsLetterOrDigit(text[at - 1]);
            if (startsWord && (end == text.Length || !char.IsLetterOrDigit(text[end]))) yield return at;
            at = text.IndexOf(value, end, StringComparison.Ordinal);
        }
    }

    private static IEnumerable<(string Prefix, string Value)> ListHeaders(HttpRequestMessage request)
    {
        foreach (var (name, values) in request.Headers.NonValidated)
        {
            if (OptionKinds.ClassifyEntry(OptionKind.Headers, name) == OptionKind.Plain) continue;
            foreach (var value in values)
            {
                var parts = value.Split(' ');
                yield return parts.Length == 2 ? ($"{parts[0]} ", parts[1]) : ($"{name}: ", value);
                if (parts is not ["Basic", var encoded] || !Base64.IsValid(encoded.AsSpan())) continue;
                var user = Encoding.UTF8.GetString(Convert.FromBase64String(encoded)).Split(':', 2);
                yield return ($"{user[0]}:", user[^1]);
            }
        }
    }

    private static IEnumerable<(string Prefix, string Value)> ListParameters(string query)
    {
        foreach (var parameter in query.TrimStart('?').Split('&'))
        {
            var parts = parameter.Split('=', 2);
            if (DisplayUrl.IsHarmless(parts[0])) continue;
            yield return ($"{parts[0]}=", parts[^1]);
            yield return ($"{parts[0]}=", Uri.UnescapeDataString(parts[^1]));
        }
    }

    [GeneratedRegex(@"^(?:[A-Za-z][a-z]{0,12}|[\d.-]{1,13})$")]
    private static partial Regex OrdinaryWord();

    /// <summary>Matches one label of a stream or series. The match of the first label includes the metric's
    /// name.</summary>
    [GeneratedRegex("""(?:(?<![\w:])[\w:]*\{|, ?)[\w.]+=\\?"[^"]*""")]
    private static partial Regex Label();
}
