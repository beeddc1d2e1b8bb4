using System.Net;

namespace Weir.Node.Platform.LocalService;

/// <summary>Tells which sockets of this network namespace would get a connection, without making one.</summary>
internal static class TcpListeners
{
    private const string Listening = "0A";

    private static readonly string[] Tables = ["/proc/net/tcp", "/proc/net/tcp6"];

    /// <param name="url">A URL with an IP address, or with <c>localhost</c>.</param>
    public static IPEndPoint GetEndpoint(Uri url) =>
        new(IPAddress.TryParse(url.Host, out var address) ? address : IPAddress.Loopback, url.Port);

    /// <remarks>A wildcard counts only for loopback, because any other address may be another host's.</remarks>
    public static bool Accepts(IPEndPoint bound, IPEndPoint target)
    {
        if (bound.Port != target.Port) return false;
        if (bound.Address.MapToIPv6().Equals(target.Address.MapToIPv6())) return true;
        var isWildcard = bound.Address.Equals(IPAddress.IPv6Any)
            || (bound.Address.Equals(IPAddress.Any) && bound.AddressFamily == target.AddressFamily);
        return isWildcard && IPAddress.IsLoopback(target.Address);
    }

    /// <returns>The sockets as <c>/proc/PID/fd</c> names them.</returns>
    public static List<string> Find(IPEndPoint target) =>
    [
        .. from table in Tables
           where File.Exists(table)
           from line in File.ReadLines(table)
           let fields = line.Split(' ', StringSplitOptions.RemoveEmptyEntries)
           where fields.Length > 9 && fields[3] == Listening && Accepts(Parse(fields[1]), target)
           select $"socket:[{fields[9]}]",
    ];

    /// <summary>Parses an endpoint of <c>/proc/net/tcp</c>, where the kernel prints addresses as little-endian 32-bit
    /// words.</summary>
    private static IPEndPoint Parse(string text)
    {
        var parts = text.Split(':');
        var address = Convert.FromHexString(parts[0]);
        for (var word = 0; word < address.Length; word += 4) Array.Reverse(address, word, 4);
        return new IPEndPoint(new IPAddress(address), Convert.ToInt32(parts[1], 16));
    }
}
