using System.Globalization;
using Weir.Node.OperatingSystem.Linux;

namespace Weir.Node.Collect.Metrics.Exporters.Unix;

/// <summary>How fast the CPUs run, from <c>/sys/devices/system/cpu</c>.</summary>
internal sealed class CpufreqCollector(HostPaths host) : ICollector
{
    private const double Kilohertz = 1000;

    private static readonly FileValue[] Frequencies =
    [
        new("cpuinfo_cur_freq", Create("frequency_hertz", "Current CPU thread frequency in hertz."), Kilohertz),
        new("cpuinfo_min_freq", Create("frequency_min_hertz", "Minimum CPU thread frequency in hertz."), Kilohertz),
        new("cpuinfo_max_freq", Create("frequency_max_hertz", "Maximum CPU thread frequency in hertz."), Kilohertz),
        new("scaling_cur_freq",
            Create("scaling_frequency_hertz", "Current scaled CPU thread frequency in hertz."), Kilohertz),
        new("scaling_min_freq",
            Create("scaling_frequency_min_hertz", "Minimum scaled CPU thread frequency in hertz."), Kilohertz),
        new("scaling_max_freq",
            Create("scaling_frequency_max_hertz", "Maximum scaled CPU thread frequency in hertz."), Kilohertz),
    ];

    private static readonly Family Governor = Create("scaling_governor", "Current enabled CPU frequency governor.");

    public bool Collect(HostFiles files, FamilyPage page)
    {
        var names = HostFiles.List($"{host.Sys}/devices/system/cpu");
        foreach (var name in names)
        {
            if (!name.StartsWith("cpu", StringComparison.Ordinal)
                || !int.TryParse(name.AsSpan(3), CultureInfo.InvariantCulture, out _)) continue;
            var (folder, cpu) = ($"{host.Sys}/devices/system/cpu/{name}/cpufreq", name[3..]);
            FileValue.AddAll(Frequencies, folder, files, page, ("cpu", cpu));
            if (!files.TryReadText($"{folder}/scaling_governor", out var current)) continue;
            if (!files.TryReadText($"{folder}/scaling_available_governors", out var available)) continue;
            foreach (var governor in available.Split(' '))
                page.Add(Governor, governor == current ? 1 : 0, ("cpu", cpu), ("governor", governor));
        }

        return names.Count > 0;
    }

    private static Family Create(string name, string help) => Family.Gauge($"node_cpu_{name}", help);
}
