using Weir.Node.OperatingSystem.Linux;

namespace Weir.Node.Collect.Metrics.Exporters.Unix;

/// <summary>How many bytes wait in UDP sockets, from <c>/proc/net/udp</c> and <c>udp6</c>.</summary>
internal sealed class UdpQueuesCollector(HostPaths host) : ICollector
{
    private static readonly Family Queues = Family.Gauge(
        "node_udp_queues", "Number of allocated memory in the kernel for UDP datagrams in bytes.");

    public bool Collect(HostFiles files, FamilyPage page)
    {
        var isThere = files.TryReadLines($"{host.Net}/udp", out var lines);
        if (isThere) Add(lines, "v4", page);
        // The udp6 file is missing if IPv6 is disabled.
        if (!files.TryReadLines($"{host.Net}/udp6", out lines)) return isThere;
        Add(lines, "v6", page);
        return true;
    }

    private static void Add(TextFields lines, string version, FamilyPage page)
    {
        var (sent, received) = (0d, 0d);
        lines.TryTakeLine(out _); // skips the header line
        while (lines.TryTakeLine(out var line))
        {
            line.Skip(4);
            var queues = new TextFields(line.Take());
            sent += new TextFields(queues.TakeUntil((byte)':')).TakeHexadecimal();
            received += queues.TakeHexadecimal();
        }

        page.Add(Queues, sent, ("queue", "tx"), ("ip", version));
        page.Add(Queues, received, ("queue", "rx"), ("ip", version));
    }
}
