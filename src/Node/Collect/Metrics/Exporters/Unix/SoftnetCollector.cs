using System.Globalization;
using Weir.Node.OperatingSystem.Linux;

namespace Weir.Node.Collect.Metrics.Exporters.Unix;

/// <summary>Collects each CPU's packet processing statistics from <c>/proc/net/softnet_stat</c>.</summary>
internal sealed class SoftnetCollector(HostPaths host) : ICollector
{
    private const int CpuColumn = 12;

    // The file's columns in order. Null marks a column that is not exported.
    private static readonly Family?[] Columns =
    [
        Family.Counter("node_softnet_processed_total", "Number of processed packets"),
        Family.Counter("node_softnet_dropped_total", "Number of dropped packets"),
        Family.Counter("node_softnet_times_squeezed_total", "Number of times processing packets ran out of quota"),
        null, null, null, null, null,
        Family.Counter("node_softnet_cpu_collision_total",
            "Number of collision occur while obtaining device lock while transmitting"),
        Family.Counter("node_softnet_received_rps_total", "Number of times cpu woken up received_rps"),
        Family.Counter("node_softnet_flow_limit_count_total",
            "Number of times flow limit has been reached"),
        Family.Gauge("node_softnet_backlog_len", "Softnet backlog status"),
    ];

    private readonly double[] _values = new double[CpuColumn + 1];

    public bool Collect(HostFiles files, FamilyPage page)
    {
        if (!files.TryReadLines($"{host.Net}/softnet_stat", out var lines)) return false;
        for (var number = 0; lines.TryTakeLine(out var line); number++)
        {
            // Older kernels have as few as 9 columns, and no CPU number, so the line's index is used instead. That can
            // differ from the CPU's number, because only online CPUs have a line.
            var count = 0;
            while (count <= CpuColumn && !line.Rest.Trim((byte)' ').IsEmpty) _values[count++] = line.TakeHexadecimal();
            if (count < 9) throw new InvalidDataException("softnet_stat has a line with fewer than 9 columns");
            var cpu = count > CpuColumn ? (int)_values[CpuColumn] : number;
            for (var i = 0; i < Math.Min(count, Columns.Length); i++)
            {
                if (Columns[i] is { } family)
                    page.Add(family, _values[i], ("cpu", cpu.ToString(CultureInfo.InvariantCulture)));
            }
        }

        return true;
    }
}
