using Weir.Node.OperatingSystem.Linux;

namespace Weir.Node.Collect.Metrics.Exporters.Unix;

/// <summary>Collects tape drive I/O statistics from <c>/sys/class/scsi_tape</c>.</summary>
internal sealed class TapestatsCollector(HostPaths host, TapestatsOptions options) : ICollector
{
    private const double Nanosecond = 1e-9;

    private static readonly FileValue[] Values =
    [
        new("in_flight", Family.Gauge(
            "node_tape_io_now", "The number of I/Os currently outstanding to this device.")),
        new("io_ns", Create("io_time_seconds_total", "Seconds spent on all commands, seeking too."), Nanosecond),
        new("other_cnt", Create("io_others_total", "The number of commands that neither read nor write.")),
        new("read_byte_cnt", Create("read_bytes_total", "The number of bytes read from the tape drive.")),
        new("read_cnt", Create("reads_completed_total", "The number of read requests issued to the tape drive.")),
        new("read_ns", Create(
            "read_time_seconds_total", "The amount of time spent waiting for read requests to complete."), Nanosecond),
        new("resid_cnt", Create("residual_total", "The number of reads and writes that moved less than asked for.")),
        new("write_byte_cnt", Create("written_bytes_total", "The number of bytes written to the tape drive.")),
        new("write_cnt", Create("writes_completed_total", "The number of write requests issued to the tape drive.")),
        new("write_ns", Create(
                "write_time_seconds_total", "The amount of time spent waiting for write requests to complete."),
            Nanosecond),
    ];

    private readonly NameFilter _filter = new("", options.IgnoredDevices);

    public bool Collect(HostFiles files, FamilyPage page)
    {
        var names = HostFiles.List($"{host.Sys}/class/scsi_tape");
        foreach (var name in names)
        {
            // A drive has further names for its modes, such as nst0 and st0a. Use only the plain one.
            var isDrive = name.StartsWith("st", StringComparison.Ordinal) && char.IsAsciiDigit(name[^1]);
            if (isDrive && _filter.Takes(name))
                FileValue.AddAll(Values, $"{host.Sys}/class/scsi_tape/{name}/stats", files, page, ("device", name));
        }

        return names.Count > 0;
    }

    private static Family Create(string name, string help) => Family.Counter($"node_tape_{name}", help);
}
