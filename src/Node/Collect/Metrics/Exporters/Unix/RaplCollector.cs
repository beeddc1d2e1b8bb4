using System.Globalization;
using System.Text;
using Weir.Node.OperatingSystem.Linux;

namespace Weir.Node.Collect.Metrics.Exporters.Unix;

/// <summary>The energy that processors have used, from <c>/sys/class/powercap</c>. Only root may read it.</summary>
internal sealed class RaplCollector(HostPaths host) : ICollector
{
    private const double Microjoule = 1e-6;

    private readonly NamedFamilies _families = new(zone => Family.Counter(
        $"node_rapl_{zone.Replace('-', '_')}_joules_total", $"Current RAPL {zone} value in joules"));

    private readonly Dictionary<string, int> _counts = new(StringComparer.Ordinal);

    public bool Collect(HostFiles files, FamilyPage page)
    {
        var isThere = false;
        _counts.Clear();
        foreach (var zone in HostFiles.List($"{host.Sys}/class/powercap"))
        {
            var path = $"{host.Sys}/class/powercap/{zone}";
            if (!files.TryReadText($"{path}/name", out var name)) continue;
            if (!files.TryReadNumber($"{path}/energy_uj", out var energy)) continue;
            isThere = true;
            // "package-1" is the zone "package" with index 1. Zones without an index are numbered in order.
            var dash = name.LastIndexOf('-');
            if (dash > 0 && int.TryParse(name.AsSpan(dash + 1), CultureInfo.InvariantCulture, out var index))
                name = name[..dash];
            else index = _counts.GetValueOrDefault(name);
            _counts[name] = index + 1;
            page.Add(_families.Of(Encoding.UTF8.GetBytes(name))!, energy * Microjoule,
                ("index", index.ToString(CultureInfo.InvariantCulture)), ("path", path));
        }

        return isThere;
    }
}
