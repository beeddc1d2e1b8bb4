using System.Globalization;
using System.Net;

namespace Weir.Node.OperatingSystem.Linux;

/// <summary>The states of a TCP socket that Weir tells apart, with the kernel's numbers.</summary>
internal enum TcpState : byte
{
    Established = 1,
    FinWait1 = 4,
    FinWait2 = 5,
    CloseWait = 8,
    Listening = 10,
}

/// <summary>A TCP socket of this network namespace.</summary>
/// <param name="Inode">0 if no process has the socket open.</param>
internal sealed record TcpSocket(IPEndPoint Local, IPEndPoint Remote, TcpState State, uint User, ulong Inode)
{
    // Not /proc/net, which a unit with ProcSubset=pid does not have.
    private static readonly string[] Tables = ["/proc/self/net/tcp", "/proc/self/net/tcp6"];

    /// <exception cref="IOException">A table cannot be read.</exception>
    /// <exception cref="UnauthorizedAccessException">This process may not read a table.</exception>
    public static IEnumerable<TcpSocket> ReadAll() =>
        from table in Tables
        where File.Exists(table)
        from line in File.ReadLines(table).Skip(1)
        let fields = line.Split(' ', StringSplitOptions.RemoveEmptyEntries)
        where fields.Length > 9
        select new TcpSocket(Parse(fields[1]), Parse(fields[2]), (TcpState)Convert.ToByte(fields[3], 16),
            uint.Parse(fields[7], CultureInfo.InvariantCulture), ulong.Parse(fields[9], CultureInfo.InvariantCulture));

    /// <summary>Parses an endpoint of a table, where the kernel prints addresses as little-endian 32-bit words.
    /// </summary>
    private static IPEndPoint Parse(string text)
    {
        var parts = text.Split(':');
        var address = Convert.FromHexString(parts[0]);
        for (var word = 0; word < address.Length; word += 4) Array.Reverse(address, word, 4);
        return new IPEndPoint(new IPAddress(address), Convert.ToInt32(parts[1], 16));
    }
}
