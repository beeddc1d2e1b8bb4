using System.IO.Hashing;
using System.Net;
using System.Text;
using System.Text.RegularExpressions;

namespace Weir.Routing.Foundation.Text;

/// <summary>A URL, a host with an optional port, or a socket path, as output shows it. The user, the password, the
/// fragment and the values of the query are hidden. A text that is not such an address is hidden completely.</summary>
/// <remarks>The values of harmless parameters (<see cref="IsHarmless"/>) are shown, and the value of <c>target</c> is
/// treated as an address of its own. Two addresses can look the same, so never use the result as a key.</remarks>
internal readonly partial struct DisplayUrl(string text)
{
    public const string Mask = "***";

    /// <summary>The query parameter that passes an address to a prober, such as the blackbox exporter.</summary>
    public const string TargetParameter = "target";

    private const int NestedTargetsMax = 3;
    private const string EscapedQuery = "%3F";

    /// <summary>The address without its user, password, query and fragment. It is the <c>target</c> label of findings,
    /// which silences match, so it must not change between releases.</summary>
    public string Bare
    {
        get
        {
            var start = Scheme().Match(text).Length;
            var host = FindHost(text, start);
            if (host >= 0) return text[..start] + text[host..FindEnd(text, host, "?#")];
            // The address is malformed, perhaps by an unescaped / ? or # in a password. So drop everything up to the
            // last @.
            var at = text.LastIndexOf('@');
            return at < 0 ? text[..FindEnd(text, 0, "?#")] : text[..start] + text[(at + 1)..FindEnd(text, at, "/?#&")];
        }
    }

    /// <summary>Like <see cref="Bare"/>, for messages: it also hides a query that a typing error has put into the path.
    /// </summary>
    public string Brief => new DisplayUrl(Bare).ToString();

    /// <summary>Shows the name of an endpoint, which by default is <c>HOST/PATH#TENANT</c>. If part of the path is
    /// hidden, a short hash keeps the names of two endpoints apart in tables and metrics.</summary>
    public static string ShowEndpoint(string name)
    {
        if (!name.AsSpan().ContainsAny("&;=%") || !DefaultEndpointName().IsMatch(name)) return name;
        var address = name[..FindEnd(name, 0, "#")];
        if (address.Contains(Mask, StringComparison.Ordinal)) return name;
        var path = address[FindEnd(address, 0, "/")..];
        var shown = new DisplayUrl(path).ToString();
        if (shown == path) return name;
        var hash = (ushort)XxHash3.HashToUInt64(Encoding.UTF8.GetBytes(address));
        return $"{address[..^path.Length]}{shown}~{hash:x4}{name[address.Length..]}";
    }

    /// <summary>Whether a query parameter only selects the data that an exporter returns, so that its value need not be
    /// hidden.</summary>
    public static bool IsHarmless(string parameter) =>
        parameter is "module" or "format" or "debug" or "collect[]" or "exclude[]" or "match[]" or "name[]";

    /// <summary>Replaces each run of hidden characters with <see cref="Mask"/>.</summary>
    public static string Replace(ReadOnlySpan<char> text, ReadOnlySpan<bool> hidden, string mask = Mask)
    {
        var shown = new StringBuilder(text.Length);
        for (var at = 0; at < text.Length; at++)
        {
            if (!hidden[at]) shown.Append(text[at]);
            else if (at == 0 || !hidden[at - 1]) shown.Append(mask);
        }

        return shown.ToString();
    }

    /// <summary>Sets the flag of each character that must not be shown, and clears none.</summary>
    public void Mark(Span<bool> hidden) => Mark(text, hidden, depth: 0);

    public override string ToString()
    {
        var hidden = new bool[text.Length];
        Mark(hidden);
        return Replace(text, hidden);
    }

    private static void Mark(string url, Span<bool> hidden, int depth)
    {
        var start = Scheme().Match(url).Length;
        var host = FindHost(url, start);
        if (host < 0 || depth > NestedTargetsMax)
        {
            hidden.Fill(true);
            return;
        }

        if (host > start) hidden[start..(host - 1)].Fill(true);
        var path = FindEnd(url, start, "/?#");
        var query = FindEnd(url, path, "?#&;");
        // Hide the rest of a path after an equals sign or white space. It is probably a query without its question
        // mark, or another option.
        var stray = FindEnd(url, path, "= \t\n");
        if (stray < query) hidden[(stray + 1)..query].Fill(true);
        // A scrape escapes a question mark in metrics_path as %3F, as Prometheus does, so a query can be part of the
        // path. Hide all of the text after %3F, unless it starts with "name=". In that case, the rule above has already
        // hidden everything after the equals sign.
        var escaped = url.IndexOf(EscapedQuery, path, query - path, StringComparison.OrdinalIgnoreCase);
        if (escaped >= 0 && !ParameterName().IsMatch(url.AsSpan(escaped + EscapedQuery.Length)))
            hidden[(escaped + EscapedQuery.Length)..query].Fill(true);
        var fragment = FindEnd(url, query, "#");
        if (fragment < url.Length) hidden[(fragment + 1)..].Fill(true);
        for (var from = query + 1; from < fragment;)
        {
            var end = FindEnd(url, from, "&#");
            MarkParameter(url[from..end], hidden[from..end], depth);
            from = end + 1;
        }
    }

    private static void MarkParameter(string parameter, Span<bool> hidden, int depth)
    {
        var start = ParameterName().Match(parameter).Length;
        var name = Uri.UnescapeDataString(parameter[..start].TrimEnd('='));
        var value = parameter[start..];
        if (name == TargetParameter) MarkTarget(value, hidden[start..], depth);
        else if (!IsHarmless(name) || FurtherParameter().IsMatch(value)) hidden[start..].Fill(true);
    }

    private static void MarkTarget(string escaped, Span<bool> hidden, int depth)
    {
        var target = new StringBuilder();
        var ends = new List<int> { 0 };
        for (var at = 0; at < escaped.Length; ends.Add(at)) target.Append(Uri.HexUnescape(escaped, ref at));
        var inner = new bool[target.Length];
        Mark(target.ToString(), inner, depth + 1);
        for (var i = 0; i < inner.Length; i++)
            if (inner[i]) hidden[ends[i]..ends[i + 1]].Fill(true);
    }

    /// <param name="start">The offset after the scheme.</param>
    /// <returns>The offset after the user and password; -1 if the text is not an address.</returns>
    private static int FindHost(string url, int start)
    {
        var path = FindEnd(url, start, "/?#");
        var host = start + url.AsSpan(start..path).LastIndexOf('@') + 1;
        if (!HostAndPort().IsMatch(url.AsSpan(host..path)) && !IPAddress.IsValid(url.AsSpan(host..path))) return -1;
        if (MistypedScheme().IsMatch(url)) return -1;

        // Look for a password's @ only before the first query value, because values are checked separately.
        var values = FindEnd(url, FindEnd(url, path, "?"), "=");
        var at = url.AsSpan(0, values).LastIndexOf('@');
        return at > path && EndsPassword(url[start..path], url[path..at], url[(at + 1)..values]) ? at + 1 : host;
    }

    /// <summary>Whether an @ in the path really ends a password. <c>ann:123/abc@loki/push</c> is valid for the host
    /// "ann", but its author meant a password. The @ in <c>web:8443/@ann</c> is part of the path.</summary>
    private static bool EndsPassword(string authority, string beforeAt, string afterAt)
    {
        if (beforeAt.Contains(':')) return true;
        if (!authority.Contains(':') || CertainHost().IsMatch(authority)) return false;
        if (afterAt.AsSpan().ContainsAny(':', '/')) return true;
        return !authority.Contains('.') && !beforeAt.EndsWith('/');
    }

    private static int FindEnd(string url, int from, string delimiters)
    {
        var length = url.AsSpan(from).IndexOfAny(delimiters);
        return length < 0 ? url.Length : from + length;
    }

    [GeneratedRegex(@"^[A-Za-z0-9+.-]+://")]
    private static partial Regex Scheme();

    [GeneratedRegex(@"^[^\s/#]+/[^\s#]*(?:#|\z)")]
    private static partial Regex DefaultEndpointName();

    [GeneratedRegex(@"^(?:https?(?:/|:///)|\w*//.*@)", RegexOptions.IgnoreCase)]
    private static partial Regex MistypedScheme();

    /// <summary>Matches a host with an optional port. The host may be a placeholder, or empty as for a listener or a
    /// socket.</summary>
    [GeneratedRegex(@"^(?:[\w.*$<>%-]*|\[[\w:.%]+\])(?::0*[0-9]{1,5})?\z")]
    private static partial Regex HostAndPort();

    [GeneratedRegex(@"(?:^|@)(?:localhost|\d+\.\d+\.\d+\.\d+|\[[\w:.%]+\])(?::\d+)?$")]
    private static partial Regex CertainHost();

    /// <summary>Matches a parameter's name with its equals sign. A Base64 key can also end with equals signs, and must
    /// not match.</summary>
    [GeneratedRegex(@"^(?:[\w.%\[\]-]{1,40}=(?=[^=])|[a-z_]{1,20}=$)")]
    private static partial Regex ParameterName();

    [GeneratedRegex(@"[?;@]|^[^{]*=")]
    private static partial Regex FurtherParameter();
}
