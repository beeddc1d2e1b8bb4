using System.Globalization;
using Weir.Node.OperatingSystem.Linux;

namespace Weir.Node.Collect.Metrics.Exporters.Unix;

/// <summary>How fragmented the free memory is, from <c>/proc/buddyinfo</c>.</summary>
internal sealed class BuddyinfoCollector(HostPaths host) : ICollector
{
    private static readonly Family Blocks = Family.Gauge(
        "node_buddyinfo_blocks", "Count of free blocks according to size.");

    public bool Collect(HostFiles files, FamilyPage page)
    {
        if (!files.TryReadLines($"{host.Proc}/buddyinfo", out var lines)) return false;
        while (lines.TryTakeLine(out var line))
        {
            // A line looks like "Node 0, zone DMA 1 0 2".
            line.Skip(1);
            var node = files.ToText(line.Take().TrimEnd((byte)','));
            line.Skip(1);
            var zone = files.ToText(line.Take());
            for (var size = 0; line.TryTakeNumber(out var blocks); size++)
            {
                page.Add(Blocks, blocks, ("node", node), ("zone", zone),
                    ("size", size.ToString(CultureInfo.InvariantCulture)));
            }
        }

        return true;
    }
}
