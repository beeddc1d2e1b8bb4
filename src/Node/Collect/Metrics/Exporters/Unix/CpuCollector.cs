using Weir.Node.OperatingSystem.Linux;

namespace Weir.Node.Collect.Metrics.Exporters.Unix;

/// <summary>Collects each CPU's time by mode from <c>/proc/stat</c>, and its thermal throttling counts.</summary>
internal sealed class CpuCollector(HostPaths host, CpuOptions options) : ICollector
{
    private const double TicksASecond = 100; // USER_HZ, the same on every Linux that runs .NET
    // If a CPU's idle time falls by at least this many seconds, the CPU is assumed to have been offline, and its
    // counters are reset.
    private const double JumpMax = 3;
    private const int Idle = 3;
    private const int GuestUser = 8;

    private static readonly string[] Modes =
        ["user", "nice", "system", "idle", "iowait", "irq", "softirq", "steal", "user", "nice"];

    private static readonly Family Seconds = Family.Counter(
        "node_cpu_seconds_total", "Seconds the CPUs spent in each mode.");

    private static readonly Family GuestSeconds = Family.Counter(
        "node_cpu_guest_seconds_total", "Seconds the CPUs spent in guests (VMs) for each mode.");

    private readonly Dictionary<string, double[]> _last = new(StringComparer.Ordinal);
    private readonly CpuThrottles _throttles = new(host);
    private readonly CpuInfo? _info = CpuInfo.Of(host, options);

    public bool Collect(HostFiles files, FamilyPage page)
    {
        _info?.Collect(files, page);
        if (!files.TryReadLines($"{host.Proc}/stat", out var lines)) return false;
        var count = 0;
        while (lines.TryTakeLine(out var line))
        {
            var name = line.Take();
            if (!name.StartsWith("cpu"u8) || name.Length == 3) continue;
            count++;
            var cpu = files.ToText(name[3..]);
            AddSeconds(cpu, ref line, page);
        }

        _throttles.Collect(count, files, page);
        return true;
    }

    private void AddSeconds(string cpu, ref TextFields line, FamilyPage page)
    {
        Span<double> now = stackalloc double[Modes.Length];
        for (var mode = 0; mode < GuestUser; mode++) now[mode] = line.TakeNumber() / TicksASecond;
        // The guest columns exist since Linux 2.6.33.
        for (var mode = GuestUser; mode < Modes.Length && line.TryTakeNumber(out var ticks); mode++)
            now[mode] = ticks / TicksASecond;

        if (!_last.TryGetValue(cpu, out var seconds)) _last[cpu] = seconds = new double[Modes.Length];
        if (seconds[Idle] - now[Idle] >= JumpMax) Array.Clear(seconds);
        // The kernel's values sometimes fall by a tick, but a counter must never decrease.
        for (var mode = 0; mode < Modes.Length; mode++) seconds[mode] = Math.Max(seconds[mode], now[mode]);

        for (var mode = 0; mode < GuestUser; mode++)
            page.Add(Seconds, seconds[mode], ("cpu", cpu), ("mode", Modes[mode]));
        for (var mode = GuestUser; options.Guest && mode < Modes.Length; mode++)
            page.Add(GuestSeconds, seconds[mode], ("cpu", cpu), ("mode", Modes[mode]));
    }
}
