using System.Globalization;
using System.IO.Enumeration;

namespace Weir.Node.Collect.Sources.Faro.SourceMaps;

/// <summary>An entry of <c>download_from_origins</c>. Scheme, host, port and path are compared separately, because as a
/// string prefix <c>https://example.com</c> would match <c>https://example.com.other.org</c>.</summary>
/// <param name="Scheme">May contain wildcards, as may the host and the path.</param>
/// <param name="Port">Null for the scheme's default port, or <see cref="AnyPort"/> for all ports.</param>
/// <param name="Path">The prefix that a URL's path must have.</param>
internal sealed record ListedOrigin(string Scheme, string Host, int? Port, string Path)
{
    private const int AnyPort = -1;

    /// <returns>Null if the text is not an origin, or would let the sender choose any host.</returns>
    public static ListedOrigin? Parse(string text)
    {
        var (scheme, rest) = text.TrimEnd('*').Split("://", 2) switch
        {
            [var first, var second] => (first, second),
            var whole => ("*", whole[0]),
        };
        var slash = rest.IndexOf('/', StringComparison.Ordinal);
        var (host, path) = slash < 0 ? (rest, "/") : (rest[..slash], rest[slash..]);
        int? port = null;
        if (host.LastIndexOf(':') is var colon && colon > host.LastIndexOf(']'))
        {
            if (host[(colon + 1)..] is "" or "*") port = AnyPort;
            else if (ushort.TryParse(host.AsSpan(colon + 1), CultureInfo.InvariantCulture, out var number))
                port = number;
            else return null;
            host = host[..colon];
        }

        return IsNamed(host) ? new ListedOrigin(scheme, host, port, path) : null;
    }

    public static bool IsHttp(Uri url) => url.Scheme is "http" or "https";

    public bool Has(Uri url) =>
        IsHttp(url) && url.UserInfo.Length == 0 && FileSystemName.MatchesSimpleExpression(Scheme, url.Scheme)
        && FileSystemName.MatchesSimpleExpression(
            Host, url.HostNameType == UriHostNameType.IPv6 ? url.Host : url.IdnHost)
        && (Port is null ? url.IsDefaultPort : Port == AnyPort || Port == url.Port)
        && (Path == "/" || IsBelowPath(url.AbsolutePath));

    /// <summary>Whether a host pattern is specific enough. A wildcard must be followed by a domain:
    /// <c>*.example.com</c> is valid, but <c>*.com</c> and <c>10.*.0.1</c> are not.</summary>
    private static bool IsNamed(string host)
    {
        if (host is "" or [.., '.' or '-'] || host.Contains('@', StringComparison.Ordinal)) return false;
        var wildcard = host.AsSpan().LastIndexOfAny('*', '?');
        return wildcard < 0 || (host.AsSpan(wildcard).Count('.') >= 2 && char.IsAsciiLetter(host[^1]));
    }

    /// <summary>Checks the path prefix, and rejects traversal with an escaped slash or <c>..;</c>, which some servers
    /// resolve.</summary>
    private bool IsBelowPath(string path) =>
        FileSystemName.MatchesSimpleExpression($"{Path}*", path, ignoreCase: false)
        && !Uri.UnescapeDataString(path).Split('/', '\\', ';').Contains("..");
}
