using Weir.Node.OperatingSystem.Linux;

namespace Weir.Node.Collect.Metrics.Exporters.Unix;

/// <summary>Collects disk I/O statistics from <c>/proc/diskstats</c>, and disk properties from udev.</summary>
internal sealed class DiskstatsCollector(HostPaths host, DiskOptions options) : ICollector
{
    private const double Sector = 512; // bytes, whatever the disk's own sectors are
    private const double Millisecond = 0.001;
    private const int ValuesMin = 11; // the fields that every kernel has; Linux 4.18 added discards, 5.5 flushes

    // The metric and unit factor for each counter column of /proc/diskstats, in order.
    private static readonly (Family Family, double Scale)[] Columns =
    [
        (Create("reads_completed_total", "The total number of reads completed successfully."), 1),
        (Create("reads_merged_total", "The total number of reads merged."), 1),
        (Create("read_bytes_total", "The total number of bytes read successfully."), Sector),
        (Create("read_time_seconds_total", "The total number of seconds spent by all reads."), Millisecond),
        (Create("writes_completed_total", "The total number of writes completed successfully."), 1),
        (Create("writes_merged_total", "The number of writes merged."), 1),
        (Create("written_bytes_total", "The total number of bytes written successfully."), Sector),
        (Create("write_time_seconds_total", "This is the total number of seconds spent by all writes."), Millisecond),
        (Family.Gauge("node_disk_io_now", "The number of I/Os currently in progress."), 1),
        (Create("io_time_seconds_total", "Total seconds spent doing I/Os."), Millisecond),
        (Create("io_time_weighted_seconds_total", "The weighted # of seconds spent doing I/Os."), Millisecond),
        (Create("discards_completed_total", "The total number of discards completed successfully."), 1),
        (Create("discards_merged_total", "The total number of discards merged."), 1),
        (Create("discarded_sectors_total", "The total number of sectors discarded successfully."), 1),
        (Create("discard_time_seconds_total", "This is the total number of seconds spent by all discards."),
            Millisecond),
        (Create("flush_requests_total", "The total number of flush requests completed successfully"), 1),
        (Create("flush_requests_time_seconds_total",
            "This is the total number of seconds spent by all flush requests."), Millisecond),
    ];

    private readonly NameFilter _filter = options.DeviceInclude.Length > 0
        ? new NameFilter(options.DeviceInclude, "") : new NameFilter("", options.DeviceExclude);

    private readonly DiskProperties _properties = new(host);
    private readonly List<(string Device, int Major, int Minor)> _disks = [];

    public bool Collect(HostFiles files, FamilyPage page)
    {
        if (!files.TryReadLines($"{host.Proc}/diskstats", out var lines)) return false;
        _disks.Clear();
        while (lines.TryTakeLine(out var line))
        {
            var (major, minor) = ((int)line.TakeNumber(), (int)line.TakeNumber());
            var name = line.Take();
            if (!_filter.Takes(name)) continue;
            var device = files.ToText(name);
            _disks.Add((device, major, minor));
            var count = 0;
            for (; count < Columns.Length && line.TryTakeNumber(out var value); count++)
                page.Add(Columns[count].Family, value * Columns[count].Scale, ("device", device));
            if (count < ValuesMin)
                throw new InvalidDataException($"diskstats has fewer than {ValuesMin} values for {device}");
        }

        foreach (var (device, major, minor) in _disks) _properties.Collect(device, major, minor, files, page);
        return true;
    }

    private static Family Create(string name, string help) => Family.Counter($"node_disk_{name}", help);
}
