using Weir.Node.OperatingSystem.Linux;

namespace Weir.Node.Collect.Metrics.Exporters.Unix;

/// <summary>How full each swap device is, from <c>/proc/swaps</c>.</summary>
internal sealed class SwapCollector(HostPaths host) : ICollector
{
    private const int Kibibyte = 1024;

    private static readonly Family Size = Family.Gauge("node_swap_size_bytes", "Swap device size in bytes.");
    private static readonly Family Used = Family.Gauge("node_swap_used_bytes", "Swap device used in bytes.");
    private static readonly Family Priority = Family.Gauge("node_swap_priority", "Swap device priority.");

    public bool Collect(HostFiles files, FamilyPage page)
    {
        if (!files.TryReadLines($"{host.Proc}/swaps", out var lines)) return false;
        lines.TryTakeLine(out _); // skips the header line
        while (lines.TryTakeLine(out var line))
        {
            ReadOnlySpan<(string, string)> labels =
                [("device", files.ToText(line.Take())), ("swap_type", files.ToText(line.Take()))];
            page.Add(Size, line.TakeNumber() * Kibibyte, labels);
            page.Add(Used, line.TakeNumber() * Kibibyte, labels);
            page.Add(Priority, line.TakeNumber(), labels);
        }

        return true;
    }
}
