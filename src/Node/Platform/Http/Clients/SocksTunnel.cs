using System.Net;
using System.Net.Sockets;
using System.Text;

namespace Weir.Node.Platform.Http.Clients;

/// <summary>Opens a connection through a SOCKS 5 proxy (RFC 1928), with a password if the proxy requires one (RFC
/// 1929).</summary>
internal static class SocksTunnel
{
    public const string Scheme = "socks5";

    /// <summary>The default port, for a proxy URL without one.</summary>
    public const int Port = 1080;

    private const byte Version = 5, PasswordVersion = 1, Connect = 1, Success = 0;
    private const byte Anonymous = 0, ByPassword = 2;
    private const byte IPv4 = 1, Name = 3, IPv6 = 4;

    /// <param name="proxy">The connection to the proxy. Afterwards, it is a tunnel to the target.</param>
    /// <exception cref="HttpRequestException">The proxy rejected the credentials or the request.</exception>
    public static async Task OpenAsync(
        Stream proxy, DnsEndPoint target, NetworkCredential? user, CancellationToken cancel)
    {
        byte[] ways = user is null ? [Version, 1, Anonymous] : [Version, 2, Anonymous, ByPassword];
        var way = (await AskAsync(proxy, ways, 2, cancel))[1];
        var isLetIn = way == Anonymous || (way == ByPassword && user is not null && (await AskAsync(
            proxy, [PasswordVersion, .. Counted(user.UserName), .. Counted(user.Password)], 2, cancel))[1] == Success);
        if (!isLetIn) throw new HttpRequestException("the proxy rejected the user name and password in its URL");

        byte[] request = [Version, Connect, 0, .. Encode(target.Host), (byte)(target.Port >> 8), (byte)target.Port];
        var answer = await AskAsync(proxy, request, 5, cancel);
        if (answer[1] != Success) throw new HttpRequestException($"the proxy refused to connect: code {answer[1]}");
        // The rest of the proxy's own address, and its port.
        await proxy.ReadExactlyAsync(new byte[answer[3] switch { IPv4 => 3, IPv6 => 15, _ => answer[4] } + 2], cancel);
    }

    private static async Task<byte[]> AskAsync(Stream proxy, byte[] question, int bytes, CancellationToken cancel)
    {
        await proxy.WriteAsync(question, cancel);
        var answer = new byte[bytes];
        await proxy.ReadExactlyAsync(answer, cancel);
        return answer;
    }

    private static byte[] Encode(string host) => IPAddress.TryParse(host, out var address)
        ? [address.AddressFamily == AddressFamily.InterNetwork ? IPv4 : IPv6, .. address.GetAddressBytes()]
        : [Name, .. Counted(host)];

    private static byte[] Counted(string text) => Encoding.UTF8.GetBytes(text) is { Length: <= byte.MaxValue } bytes
        ? [(byte)bytes.Length, .. bytes]
        : throw new HttpRequestException("SOCKS limits hosts, users and passwords to 255 bytes");
}
