using System.Buffers.Binary;
using System.Net;
using System.Net.Sockets;

namespace Weir.Node.Collect.Metrics.Exporters.Blackbox;

/// <summary>The <c>icmp</c> prober, which sends an echo request, as ping does.</summary>
internal sealed class IcmpProbe(IcmpProbeOptions options, Probe probe, IcmpSockets sockets)
{
    private const int HeaderBytes = 8;
    private const int PayloadBytes = 28;
    private const byte EchoRequest = 8;
    private const byte EchoRequest6 = 128;
    private const byte EchoReply6 = 129;

    private static readonly Family Duration = Family.Gauge(
        "probe_icmp_duration_seconds", "Duration of icmp request by phase");

    private static readonly Family HopLimit = Family.Gauge(
        "probe_icmp_reply_hop_limit", "Replied packet hop limit (TTL for ipv4)");

    private static int _sequence = Random.Shared.Next(ushort.MaxValue);

    /// <exception cref="SocketException">Sending is not permitted, or there is no route to the target.</exception>
    public async Task<bool> RunAsync(CancellationToken cancel)
    {
        var (address, resolve) = await probe.ResolveAsync(probe.Target, options.Route, cancel);
        var (setup, wait) = (0.0, 0.0);
        try
        {
            if (address is null) return false;
            var started = probe.Now;
            using var socket = Open(address, out var isRaw);
            var echo = EchoFor(address);
            // A connected socket receives only the target's replies.
            await socket.ConnectAsync(new IPEndPoint(address, 0), cancel);
            setup = probe.SecondsSince(started);
            started = probe.Now;
            await socket.SendAsync(echo, cancel);
            await ReceiveAsync(socket, isRaw, echo, cancel);
            wait = probe.SecondsSince(started);
            return true;
        }
        finally
        {
            probe.Page.Add(Duration, resolve, ("phase", "resolve"));
            probe.Page.Add(Duration, setup, ("phase", "setup"));
            probe.Page.Add(Duration, wait, ("phase", "rtt"));
        }
    }

    /// <param name="isRaw">Whether the socket is raw. It then also receives replies for other processes, and IPv4
    /// replies include the IP header.</param>
    private Socket Open(IPAddress address, out bool isRaw)
    {
        var socket = sockets.Open(address.AddressFamily);
        isRaw = socket.SocketType == SocketType.Raw;
        if (options.HopsMax > 0) socket.Ttl = (short)options.HopsMax;
        if (options.DontFragment && address.AddressFamily == AddressFamily.InterNetwork) socket.DontFragment = true;
        if (IPAddress.TryParse(options.Route.Source, out var source)) socket.Bind(new IPEndPoint(source, 0));
        return socket;
    }

    private byte[] EchoFor(IPAddress address)
    {
        var echo = new byte[HeaderBytes + (options.PayloadBytes > 0 ? options.PayloadBytes : PayloadBytes)];
        echo[0] = address.AddressFamily == AddressFamily.InterNetwork ? EchoRequest : EchoRequest6;
        BinaryPrimitives.WriteUInt16BigEndian(echo.AsSpan(4), (ushort)Environment.ProcessId);
        BinaryPrimitives.WriteUInt16BigEndian(echo.AsSpan(6), (ushort)Interlocked.Increment(ref _sequence));
        var sum = 0u;
        for (var i = 0; i < echo.Length; i += 2)
            sum += (uint)(echo[i] << 8) + (i + 1 < echo.Length ? echo[i + 1] : 0u);
        while (sum > ushort.MaxValue) sum = (sum & ushort.MaxValue) + (sum >> 16);
        // The checksum; for IPv6, the kernel sets it.
        BinaryPrimitives.WriteUInt16BigEndian(echo.AsSpan(2), (ushort)~sum);
        return echo;
    }

    private async ValueTask ReceiveAsync(Socket socket, bool isRaw, byte[] echo, CancellationToken cancel)
    {
        var buffer = new byte[ushort.MaxValue];
        var hasHeader = isRaw && socket.AddressFamily == AddressFamily.InterNetwork;
        // Match replies by identifier (bytes 4-5) and sequence number (6-7). On a datagram socket, the kernel replaces
        // the identifier, so only the sequence number is compared.
        var compared = isRaw ? 4..8 : 6..8;
        while (true)
        {
            var length = await socket.ReceiveAsync(buffer, cancel);
            var start = hasHeader ? (buffer[0] & 0xf) * 4 : 0;
            if (length < start + HeaderBytes) continue;
            var answer = buffer.AsSpan(start, HeaderBytes);
            if (answer[0] is not (0 or EchoReply6) || !answer[compared].SequenceEqual(echo.AsSpan(compared))) continue;
            if (hasHeader) probe.Page.Add(HopLimit, buffer[8]);
            return;
        }
    }
}
