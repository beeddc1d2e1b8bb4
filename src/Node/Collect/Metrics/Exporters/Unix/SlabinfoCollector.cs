using Weir.Node.OperatingSystem.Linux;

namespace Weir.Node.Collect.Metrics.Exporters.Unix;

/// <summary>Collects the kernel's slab allocator statistics from <c>/proc/slabinfo</c>, which only root may
/// read.</summary>
internal sealed class SlabinfoCollector(HostPaths host) : ICollector
{
    // The metric for each leading column of /proc/slabinfo, in order.
    private static readonly Family[] Columns =
    [
        Family.Gauge("node_slabinfo_active_objects",
            "The number of objects that are currently active (i.e., in use)."),
        Family.Gauge("node_slabinfo_objects",
            "The total number of allocated objects (i.e., objects that are both in use and not in use)."),
        Family.Gauge("node_slabinfo_object_size_bytes", "The size of objects in this slab, in bytes."),
        Family.Gauge("node_slabinfo_objects_per_slab", "The number of objects stored in each slab."),
        Family.Gauge("node_slabinfo_pages_per_slab", "The number of pages allocated for each slab."),
    ];

    public bool Collect(HostFiles files, FamilyPage page)
    {
        if (!files.TryReadLines($"{host.Proc}/slabinfo", out var lines)) return false;
        lines.TryTakeLine(out _);
        lines.TryTakeLine(out _); // skips the version and header lines
        while (lines.TryTakeLine(out var line))
        {
            var slab = files.ToText(line.Take());
            foreach (var column in Columns) page.Add(column, line.TakeNumber(), ("slab", slab));
        }

        return true;
    }
}
