using System.Globalization;
using Weir.Node.OperatingSystem.Linux;

namespace Weir.Node.Collect.Metrics.Exporters.Unix;

/// <summary>Collects page statistics for each memory zone from <c>/proc/zoneinfo</c>.</summary>
internal sealed class ZoneinfoCollector(HostPaths host) : ICollector
{
    private static readonly NamedFamilies Fields = new(field => field switch
    {
        "high" => Family.Gauge("node_zoneinfo_high_pages", "Zone watermark pages_high"),
        "low" => Family.Gauge("node_zoneinfo_low_pages", "Zone watermark pages_low"),
        "managed" => Family.Gauge("node_zoneinfo_managed_pages", "Present pages managed by the buddy system"),
        "min" => Family.Gauge("node_zoneinfo_min_pages", "Zone watermark pages_min"),
        "nr_active_anon" => Family.Gauge(
            "node_zoneinfo_nr_active_anon_pages", "Number of anonymous pages recently more used"),
        "nr_active_file" => Family.Gauge(
            "node_zoneinfo_nr_active_file_pages", "Number of active pages with file-backing"),
        "nr_anon_pages" => Family.Gauge(
            "node_zoneinfo_nr_anon_pages", "Number of anonymous pages currently used by the system"),
        "nr_anon_transparent_hugepages" => Family.Gauge(
            "node_zoneinfo_nr_anon_transparent_hugepages",
            "Number of anonymous transparent huge pages currently used by the system"),
        "nr_dirtied" => Family.Counter("node_zoneinfo_nr_dirtied_total", "Page dirtyings since bootup"),
        "nr_dirty" => Family.Gauge("node_zoneinfo_nr_dirty_pages", "Number of dirty pages"),
        "nr_file_pages" => Family.Gauge("node_zoneinfo_nr_file_pages", "Number of file pages"),
        "nr_free_pages" => Family.Gauge("node_zoneinfo_nr_free_pages", "Total number of free pages in the zone"),
        "nr_inactive_anon" => Family.Gauge(
            "node_zoneinfo_nr_inactive_anon_pages", "Number of anonymous pages recently less used"),
        "nr_inactive_file" => Family.Gauge(
            "node_zoneinfo_nr_inactive_file_pages", "Number of inactive pages with file-backing"),
        "nr_isolated_anon" => Family.Gauge(
            "node_zoneinfo_nr_isolated_anon_pages", "Temporary isolated pages from anon lru"),
        "nr_isolated_file" => Family.Gauge(
            "node_zoneinfo_nr_isolated_file_pages", "Temporary isolated pages from file lru"),
        "nr_kernel_stack" => Family.Gauge("node_zoneinfo_nr_kernel_stacks", "Number of kernel stacks"),
        "nr_mapped" => Family.Gauge("node_zoneinfo_nr_mapped_pages", "Number of mapped pages"),
        "nr_shmem" => Family.Gauge("node_zoneinfo_nr_shmem_pages", "Number of shmem pages (included tmpfs/GEM pages)"),
        "nr_slab_reclaimable" => Family.Gauge(
            "node_zoneinfo_nr_slab_reclaimable_pages", "Number of reclaimable slab pages"),
        "nr_slab_unreclaimable" => Family.Gauge(
            "node_zoneinfo_nr_slab_unreclaimable_pages", "Number of unreclaimable slab pages"),
        "nr_unevictable" => Family.Gauge("node_zoneinfo_nr_unevictable_pages", "Number of unevictable pages"),
        "nr_writeback" => Family.Gauge("node_zoneinfo_nr_writeback_pages", "Number of writeback pages"),
        "nr_written" => Family.Counter("node_zoneinfo_nr_written_total", "Page writings since bootup"),
        "numa_foreign" => Family.Counter("node_zoneinfo_numa_foreign_total", "Was intended here, hit elsewhere"),
        "numa_hit" => Family.Counter("node_zoneinfo_numa_hit_total", "Allocated in intended node"),
        "numa_interleave" => Family.Counter("node_zoneinfo_numa_interleave_total", "Interleaver preferred this zone"),
        "numa_local" => Family.Counter("node_zoneinfo_numa_local_total", "Allocation from local node"),
        "numa_miss" => Family.Counter("node_zoneinfo_numa_miss_total", "Allocated in non intended node"),
        "numa_other" => Family.Counter("node_zoneinfo_numa_other_total", "Allocation from other node"),
        "present" => Family.Gauge("node_zoneinfo_present_pages", "Physical pages existing within the zone"),
        "spanned" => Family.Gauge("node_zoneinfo_spanned_pages", "Total pages spanned by the zone, including holes"),
        _ => null,
    });

    private static readonly NamedFamilies Protections = new(index => Family.Gauge(
        $"node_zoneinfo_protection_{index}", $"Protection array {index}. field"));

    public bool Collect(HostFiles files, FamilyPage page)
    {
        if (!files.TryReadLines($"{host.Proc}/zoneinfo", out var lines)) return false;
        var (node, zone) = ("", "");
        while (lines.TryTakeLine(out var line))
        {
            var field = line.Take();
            if (field.SequenceEqual("Node"u8))
            {
                node = files.ToText(line.Take().TrimEnd((byte)','));
                line.Skip(1);
                zone = files.ToText(line.Take());
            }
            else if (field.SequenceEqual("protection:"u8))
            {
                AddProtections(line, node, zone, page);
            }
            else if (Fields.Of(field) is { } family && line.TryTakeNumber(out var pages))
            {
                page.Add(family, pages, ("node", node), ("zone", zone));
            }
        }

        return true;
    }

    /// <summary>Parses a zone's <c>protection:</c> values, such as <c>(0, 3018, 14538)</c>, into one sample
    /// each.</summary>
    private static void AddProtections(TextFields line, string node, string zone, FamilyPage page)
    {
        Span<byte> index = stackalloc byte[11];
        for (var i = 0; ; i++)
        {
            var number = line.Take().Trim("(),"u8);
            if (number.IsEmpty) return;
            i.TryFormat(index, out var length, provider: CultureInfo.InvariantCulture);
            page.Add(Protections.Of(index[..length])!, TextFields.Parse(number), ("node", node), ("zone", zone));
        }
    }
}
