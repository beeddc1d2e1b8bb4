using System.Globalization;
using Weir.Node.OperatingSystem.Linux;

namespace Weir.Node.Collect.Metrics.Exporters.Unix;

/// <summary>Collects the thermal throttling counts of cores and packages. Part of the <c>cpu</c> collector.</summary>
internal sealed class CpuThrottles(HostPaths host)
{
    private static readonly Family Cores = Family.Counter(
        "node_cpu_core_throttles_total", "Number of times this CPU core has been throttled.");

    private static readonly Family Packages = Family.Counter(
        "node_cpu_package_throttles_total", "Number of times this CPU package has been throttled.");

    private readonly List<Place> _places = [];
    private int _count = -1;

    /// <param name="cpus">The number of online CPUs. The topology is read again when it changes.</param>
    public void Collect(int cpus, HostFiles files, FamilyPage page)
    {
        if (cpus != _count) Find(files);
        _count = cpus;
        foreach (var place in _places)
        {
            var folder = $"{place.Cpu}/thermal_throttle";
            if (place.IsCore && files.TryReadNumber($"{folder}/core_throttle_count", out var ofCore))
                page.Add(Cores, ofCore, ("core", place.Core), ("package", place.Package));
            if (place.IsPackage && files.TryReadNumber($"{folder}/package_throttle_count", out var ofPackage))
                page.Add(Packages, ofPackage, ("package", place.Package));
        }
    }

    private void Find(HostFiles files)
    {
        _places.Clear();
        var (cores, packages) = (new HashSet<(string, string)>(), new HashSet<string>(StringComparer.Ordinal));
        foreach (var name in HostFiles.List($"{host.Sys}/devices/system/cpu"))
        {
            var isCpu = name.StartsWith("cpu", StringComparison.Ordinal)
                && int.TryParse(name.AsSpan(3), CultureInfo.InvariantCulture, out _);
            var folder = $"{host.Sys}/devices/system/cpu/{name}";
            if (!isCpu || !Directory.Exists($"{folder}/thermal_throttle")) continue;
            if (!files.TryReadText($"{folder}/topology/physical_package_id", out var package)) continue;
            if (!files.TryReadText($"{folder}/topology/core_id", out var core)) continue;
            // The CPUs of a core, and the cores of a package, have the same counts, so read each only once.
            _places.Add(new Place(folder, core, package, cores.Add((core, package)), packages.Add(package)));
        }
    }

    private readonly record struct Place(string Cpu, string Core, string Package, bool IsCore, bool IsPackage);
}
