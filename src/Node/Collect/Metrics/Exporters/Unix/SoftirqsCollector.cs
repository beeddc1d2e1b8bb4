using System.Globalization;
using Weir.Node.OperatingSystem.Linux;

namespace Weir.Node.Collect.Metrics.Exporters.Unix;

/// <summary>Collects softirq counts by CPU from <c>/proc/softirqs</c>.</summary>
internal sealed class SoftirqsCollector(HostPaths host) : ICollector
{
    private static readonly Family Calls = Family.Counter("node_softirqs_functions_total", "Softirq counts per CPU.");

    public bool Collect(HostFiles files, FamilyPage page)
    {
        if (!files.TryReadLines($"{host.Proc}/softirqs", out var lines)) return false;
        lines.TryTakeLine(out _); // skips the header line
        while (lines.TryTakeLine(out var line))
        {
            var type = files.ToText(line.TakeUntil((byte)':').Trim((byte)' '));
            for (var cpu = 0; line.TryTakeNumber(out var calls); cpu++)
                page.Add(Calls, calls, ("cpu", cpu.ToString(CultureInfo.InvariantCulture)), ("type", type));
        }

        return true;
    }
}
