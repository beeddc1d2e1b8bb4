using Weir.Node.OperatingSystem.Linux;

namespace Weir.Node.Collect.Metrics.Exporters.Unix;

/// <summary>How many sockets there are, from <c>/proc/net/sockstat</c> and <c>sockstat6</c>.</summary>
internal sealed class SockstatCollector(HostPaths host) : ICollector
{
    private static readonly Family Used = Family.Gauge("node_sockstat_sockets_used", "Number of IPv4 sockets in use.");

    private readonly Dictionary<(string Protocol, string State), Family> _families = [];

    public bool Collect(HostFiles files, FamilyPage page)
    {
        var isThere = files.TryReadLines($"{host.Net}/sockstat", out var lines);
        Add(lines, files, page);
        // The sockstat6 file is missing if IPv6 is disabled.
        isThere |= files.TryReadLines($"{host.Net}/sockstat6", out lines);
        Add(lines, files, page);
        return isThere;
    }

    /// <summary>Parses lines such as <c>TCP: inuse 5 orphan 0 mem 1</c>.</summary>
    private void Add(TextFields lines, HostFiles files, FamilyPage page)
    {
        while (lines.TryTakeLine(out var line))
        {
            var protocol = files.ToText(line.TakeUntil((byte)':'));
            for (var state = line.Take(); !state.IsEmpty; state = line.Take())
            {
                var value = line.TakeNumber();
                if (protocol == "sockets")
                {
                    page.Add(Used, value);
                    continue;
                }

                page.Add(Find(protocol, files.ToText(state)), value);
                if (state.SequenceEqual("mem"u8))
                    page.Add(Find(protocol, "mem_bytes"), value * Environment.SystemPageSize);
            }
        }
    }

    private Family Find(string protocol, string state)
    {
        if (_families.TryGetValue((protocol, state), out var family)) return family;
        return _families[(protocol, state)] = Family.Gauge(
            $"node_sockstat_{protocol}_{state}", $"Number of {protocol} sockets in state {state}.");
    }
}
