using System.Text;

namespace Weir.Routing.Configuration.Http;

/// <summary>Parses server URLs as Go does: the user information ends at the last <c>@</c>, and a host may be a
/// placeholder such as <c>&lt;IP_HOST&gt;</c> or <c>$$$</c>.</summary>
/// <remarks>An invalid host name is replaced by a name under <c>.invalid</c>, which never resolves (RFC 2606). Requests
/// to it fail, and <see cref="PlaceholderOf"/> explains why.</remarks>
public static class HttpAddress
{
    private const string InvalidDomain = ".invalid";
    private const string NamelessHost = "host";
    private const int PortMax = 65535;

    /// <param name="problem">The error, or "". It never contains the URL.</param>
    public static bool TryParse(string text, out Uri address, out string problem)
    {
        address = null!;
        var behindScheme = SchemeLength(text);
        problem = behindScheme == 0 ? "it must begin with http:// or https://" : "";
        if (problem.Length > 0) return false;
        var rest = text.AsSpan(behindScheme);
        var end = rest.IndexOfAny('/', '?', '#');
        var authority = end < 0 ? rest : rest[..end];
        var at = authority.LastIndexOf('@');
        var (host, port) = Split(authority[(at + 1)..]);
        problem = ProblemOf(host, port);
        if (problem.Length > 0 && rest[authority.Length..].Contains('@'))
            problem += "; in a password, write / as %2F, ? as %3F and # as %23";
        if (problem.Length > 0) return false;
        var user = at < 0 ? "" : authority[..(at + 1)].ToString();
        var behind = end < 0 ? "" : rest[end..].ToString();
        var escaped = at < 0 ? "" : user[..at].Replace("@", "%40", StringComparison.Ordinal) + "@";
        if (Uri.TryCreate($"{text[..behindScheme]}{escaped}{host}{port}{behind}", UriKind.Absolute, out var plain))
        {
            address = plain;
            return true;
        }

        var unreachable = $"{text[..behindScheme]}{escaped}{Invalid(host)}{port}{behind}";
        if (Uri.TryCreate(unreachable, UriKind.Absolute, out address!)) return true;
        problem = "it is not a valid URL: its user, port or path cannot be parsed";
        return false;
    }

    /// <param name="text">A URL that <see cref="TryParse"/> accepts.</param>
    public static Uri Parse(string text) =>
        TryParse(text, out var address, out var problem) ? address : throw new FormatException(problem);

    /// <returns>An error message if the URL's host is a placeholder; otherwise null.</returns>
    public static string? PlaceholderOf(Uri address) =>
        address.Host.EndsWith(InvalidDomain, StringComparison.OrdinalIgnoreCase)
            ? "the host of the url is a placeholder: replace it with the server's name or address" : null;

    private static int SchemeLength(string text)
    {
        foreach (var scheme in (string[])["http://", "https://"])
            if (text.StartsWith(scheme, StringComparison.OrdinalIgnoreCase)) return scheme.Length;
        return 0;
    }

    /// <param name="authority">The URL's authority, without the user information.</param>
    private static (string Host, string Port) Split(ReadOnlySpan<char> authority)
    {
        var colon = authority.LastIndexOf(':');
        return colon < 0 || authority.LastIndexOf(']') > colon
            ? (authority.ToString(), "") : (authority[..colon].ToString(), authority[colon..].ToString());
    }

    private static string ProblemOf(string host, string port)
    {
        if (host.Length == 0) return "it has no host: write http://HOST:PORT/PATH";
        foreach (var one in port.AsSpan(Math.Min(1, port.Length)))
            if (!char.IsAsciiDigit(one)) return "its port is not a number: write http://HOST:PORT/PATH";
        if (port.Length > 1 && (port.Length > 6 || int.Parse(port.AsSpan(1), null) > PortMax))
            return "its port is above 65535";
        if (host[0] == '[') return "";
        foreach (var one in host)
        {
            if (one <= ' ' || one is '{' or '}' or '|' or '\\' or '^' or '`' or '[' or ']' or '\u007f')
                return $"its host contains an invalid character: {(one > ' ' ? one : "whitespace")}";
        }

        return "";
    }

    private static string Invalid(string host)
    {
        var name = new StringBuilder();
        foreach (var one in host)
            if (char.IsAsciiLetterOrDigit(one) || one is '-' or '_') name.Append(char.ToLowerInvariant(one));
        var label = name.ToString().Trim('-', '_');
        return (label.Length == 0 ? NamelessHost : label.Length > 60 ? label[..60] : label) + InvalidDomain;
    }
}
