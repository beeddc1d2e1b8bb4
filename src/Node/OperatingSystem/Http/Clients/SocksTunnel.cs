using System.Net;
using System.Net.Sockets;
using System.Text;

namespace Weir.Node.OperatingSystem.Http.Clients;

/// <summary>Opens a connection through a SOCKS 5 proxy (RFC 1928), with a password if the proxy requires one (RFC
/// 1929).</summary>
/// <seealso href="docs/decisions/0091-certificates-and-proxies.md"/>
internal static class SocksTunnel
{
    public const string Scheme = "socks5";

    /// <summary>The default port, for a proxy URL without one.</summary>
    public const int Port = 1080;

    private const byte Version = 5;
    private const byte PasswordVersion = 1;
    private const byte Connect = 1;
    private const byte Success = 0;

    // Authentication methods.
    private const byte Anonymous = 0;
    private const byte ByPassword = 2;

    // Address types.
    private const byte IPv4 = 1;
    private const byte Name = 3;
    private const byte IPv6 = 4;

    /// <param name="proxy">The connection to the proxy. Afterwards, it is a tunnel to the target.</param>
    /// <exception cref="HttpRequestException">The proxy rejected the credentials or the request.</exception>
    public static async Task OpenAsync(
        Stream proxy, DnsEndPoint target, NetworkCredential? user, CancellationToken cancel)
    {
        byte[] greeting = user is null ? [Version, 1, Anonymous] : [Version, 2, Anonymous, ByPassword];
        var choice = await ExchangeAsync(proxy, greeting, replyBytes: 2, cancel);
        var method = choice[1];
        var isAdmitted = method == Anonymous;
        if (method == ByPassword && user is not null)
        {
            byte[] login = [PasswordVersion, .. EncodeText(user.UserName), .. EncodeText(user.Password)];
            var status = await ExchangeAsync(proxy, login, replyBytes: 2, cancel);
            isAdmitted = status[1] == Success;
        }

        if (!isAdmitted) throw new HttpRequestException("the proxy rejected the user name and password in its URL");

        var port = target.Port;
        byte[] request = [Version, Connect, 0, .. EncodeHost(target.Host), (byte)(port >> 8), (byte)port];
        // These bytes are the version, the status, a reserved byte, the address type and the address's first byte.
        var reply = await ExchangeAsync(proxy, request, replyBytes: 5, cancel);
        if (reply[1] != Success) throw new HttpRequestException($"the proxy refused to connect: code {reply[1]}");

        // Skip the rest of the proxy's own address, and its port. The first byte of a name is its length.
        var addressBytesLeft = reply[3] switch
        {
            IPv4 => 3,
            IPv6 => 15,
            _ => reply[4],
        };
        await proxy.ReadExactlyAsync(new byte[addressBytesLeft + sizeof(ushort)], cancel);
    }

    private static async Task<byte[]> ExchangeAsync(
        Stream proxy, byte[] request, int replyBytes, CancellationToken cancel)
    {
        await proxy.WriteAsync(request, cancel);
        var reply = new byte[replyBytes];
        await proxy.ReadExactlyAsync(reply, cancel);
        return reply;
    }

    private static byte[] EncodeHost(string host)
    {
        if (!IPAddress.TryParse(host, out var address)) return [Name, .. EncodeText(host)];
        var type = address.AddressFamily == AddressFamily.InterNetwork ? IPv4 : IPv6;
        return [type, .. address.GetAddressBytes()];
    }

    /// <returns>One byte with the length, followed by the text in UTF-8.</returns>
    private static byte[] EncodeText(string text)
    {
        var bytes = Encoding.UTF8.GetBytes(text);
        if (bytes.Length > byte.MaxValue)
            throw new HttpRequestException("SOCKS limits hosts, users and passwords to 255 bytes");
        return [(byte)bytes.Length, .. bytes];
    }
}
