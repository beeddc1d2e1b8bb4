using System.Globalization;
using System.Net;
using System.Net.Http.Headers;
using System.Text;
using Weir.Routing.Configuration.Http;

namespace Weir.Node.OperatingSystem.Http.Clients;

/// <summary>Asks an HTTP proxy for a connection with CONNECT. The runtime cannot add headers to that request.</summary>
internal static class HttpTunnel
{
    private const int HeadBytesMax = 64 * 1024;

    private static readonly string[] ChallengeSchemes = ["Digest", "NTLM", "Negotiate"];

    /// <param name="basic">The user and password of the proxy's URL.</param>
    public static byte[] CreateRequest(
        DnsEndPoint target, ProxyOptions options, AuthenticationHeaderValue? basic, string userAgent)
    {
        var host = target.Host.Contains(':', StringComparison.Ordinal) ? $"[{target.Host}]" : target.Host;
        var text = new StringBuilder();
        text.Append(CultureInfo.InvariantCulture, $"CONNECT {host}:{target.Port} HTTP/1.1\r\n");
        Add("Host", $"{host}:{target.Port}");
        if (!options.ConnectHeaders.Keys.Contains("User-Agent", StringComparer.OrdinalIgnoreCase))
            Add("User-Agent", userAgent);
        if (basic is not null) Add("Proxy-Authorization", basic.ToString());
        foreach (var (name, values) in options.ConnectHeaders)
        {
            foreach (var value in values) Add(name, value.Reveal());
        }

        return Encoding.UTF8.GetBytes(text.Append("\r\n").ToString());

        void Add(string name, string value) =>
            text.Append(name).Append(": ").Append(HeaderValues.Trim(name, value)).Append("\r\n");
    }

    /// <param name="stream">The connection to the proxy. Afterwards, it is a tunnel to the target.</param>
    /// <exception cref="ProxyException">The proxy rejected the request.</exception>
    public static async Task OpenAsync(Stream stream, Uri proxy, byte[] request, CancellationToken cancel)
    {
        await stream.WriteAsync(request, cancel);
        var head = await ReadHeadAsync(stream, cancel);
        var lines = head.Split('\n', StringSplitOptions.TrimEntries);
        var words = lines[0].Split(' ', 3);
        _ = int.TryParse(words.ElementAtOrDefault(1), CultureInfo.InvariantCulture, out var status);
        if (status is >= 200 and < 300) return;
        var cause = status == 0 ? "the proxy sent no HTTP response"
            : $"the proxy refused to connect: {string.Join(' ', words.Skip(1))}";
        throw new ProxyException(proxy, new HttpRequestException(cause))
        {
            IsChallenge = status == 407 && lines.Any(IsChallenge),
        };
    }

    private static bool IsChallenge(string header) =>
        header.StartsWith("Proxy-Authenticate:", StringComparison.OrdinalIgnoreCase)
        && ChallengeSchemes.Any(scheme => header.Contains(scheme, StringComparison.OrdinalIgnoreCase));

    /// <returns>The status line and headers; "" if they are incomplete.</returns>
    private static async Task<string> ReadHeadAsync(Stream stream, CancellationToken cancel)
    {
        var head = new List<byte>();
        var next = new byte[1];
        // Byte by byte: what follows the empty line belongs to the server behind the proxy.
        while (head.Count < HeadBytesMax)
        {
            var read = await stream.ReadAsync(next, cancel);
            if (read == 0) break;
            head.Add(next[0]);
            var endsWithEmptyLine = head is [.., (byte)'\n', (byte)'\n'] or [.., (byte)'\n', (byte)'\r', (byte)'\n'];
            if (endsWithEmptyLine) return Encoding.Latin1.GetString(head.ToArray());
        }

        return "";
    }
}
