using Weir.Node.OperatingSystem.Linux;

namespace Weir.Node.Collect.Metrics.Exporters.Unix;

/// <summary>Collects pressure stall information (PSI) from <c>/proc/pressure</c>.</summary>
internal sealed class PressureCollector(HostPaths host) : ICollector
{
    private const double MicrosecondsASecond = 1_000_000;

    private static readonly (string File, Family? Some, Family? Full)[] Resources =
    [
        ("cpu",
            Family.Counter("node_pressure_cpu_waiting_seconds_total",
                "Total time in seconds that processes have waited for CPU time"),
            null),
        ("io",
            Family.Counter("node_pressure_io_waiting_seconds_total",
                "Total time in seconds that processes have waited due to IO congestion"),
            Family.Counter("node_pressure_io_stalled_seconds_total",
                "Total time in seconds no process could make progress due to IO congestion")),
        ("memory",
            Family.Counter("node_pressure_memory_waiting_seconds_total",
                "Total time in seconds that processes have waited for memory"),
            Family.Counter("node_pressure_memory_stalled_seconds_total",
                "Total time in seconds no process could make progress due to memory congestion")),
        ("irq",
            null,
            Family.Counter("node_pressure_irq_stalled_seconds_total",
                "Total time in seconds no process could make progress due to IRQ congestion")),
    ];

    public bool Collect(HostFiles files, FamilyPage page)
    {
        var isThere = false;
        foreach (var (file, some, full) in Resources)
        {
            // Not every kernel has all of these files.
            if (!files.TryReadLines($"{host.Proc}/pressure/{file}", out var lines)) continue;
            isThere = true;
            while (lines.TryTakeLine(out var line))
            {
                var family = line.Take().SequenceEqual("full"u8) ? full : some;
                if (family is null) continue;
                line.TakeUntil((byte)'='); // skip to the value of avg10
                line.TakeUntil((byte)'=');
                line.TakeUntil((byte)'=');
                line.TakeUntil((byte)'='); // skip to the value of total
                page.Add(family, line.TakeNumber() / MicrosecondsASecond);
            }
        }

        return isThere;
    }
}
