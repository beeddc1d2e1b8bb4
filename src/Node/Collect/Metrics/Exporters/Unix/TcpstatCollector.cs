using Weir.Node.OperatingSystem.Linux;

namespace Weir.Node.Collect.Metrics.Exporters.Unix;

/// <summary>How many TCP connections are in each state, from <c>/proc/net/tcp</c> and <c>tcp6</c>.</summary>
internal sealed class TcpstatCollector(HostPaths host) : ICollector
{
    // The names of the TCP states, indexed by the kernel's state numbers, which start at 1.
    private static readonly string[] States =
    [
        "unknown", "established", "syn_sent", "syn_recv", "fin_wait1", "fin_wait2", "time_wait", "close", "close_wait",
        "last_ack", "listen", "closing",
    ];

    private static readonly Family Connections = Family.Gauge(
        "node_tcp_connection_states", "Number of connection states.");

    private readonly int[] _counts = new int[States.Length];

    public bool Collect(HostFiles files, FamilyPage page)
    {
        Array.Clear(_counts);
        var (sent, received) = (0d, 0d);
        if (!files.TryReadLines($"{host.Net}/tcp", out var lines)) return false;
        Count(lines, ref sent, ref received);
        // The tcp6 file is missing if IPv6 is disabled.
        if (files.TryReadLines($"{host.Net}/tcp6", out lines)) Count(lines, ref sent, ref received);
        for (var state = 0; state < States.Length; state++)
            if (_counts[state] > 0) page.Add(Connections, _counts[state], ("state", States[state]));
        page.Add(Connections, received, ("state", "rx_queued_bytes"));
        page.Add(Connections, sent, ("state", "tx_queued_bytes"));
        return true;
    }

    private void Count(TextFields lines, ref double sent, ref double received)
    {
        lines.TryTakeLine(out _); // skips the header line
        while (lines.TryTakeLine(out var line))
        {
            line.Skip(3);
            var state = (int)line.TakeHexadecimal();
            _counts[state < States.Length ? state : 0]++;
            var queues = new TextFields(line.Take());
            sent += new TextFields(queues.TakeUntil((byte)':')).TakeHexadecimal();
            received += queues.TakeHexadecimal();
        }
    }
}
