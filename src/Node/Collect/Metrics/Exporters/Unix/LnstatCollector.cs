using System.Globalization;
using Weir.Node.OperatingSystem.Linux;

namespace Weir.Node.Collect.Metrics.Exporters.Unix;

/// <summary>The kernel's network caches, from <c>/proc/net/stat</c>.</summary>
internal sealed class LnstatCollector(HostPaths host) : ICollector
{
    private readonly NamedFamilies _families = new(column => Family.Counter(
        $"node_lnstat_{column}_total", "linux network cache stats"));

    public bool Collect(HostFiles files, FamilyPage page)
    {
        var caches = HostFiles.List($"{host.Net}/stat");
        foreach (var cache in caches)
        {
            if (!files.TryReadLines($"{host.Net}/stat/{cache}", out var lines)) continue;
            lines.TryTakeLine(out var head);
            for (var cpu = 0; lines.TryTakeLine(out var line); cpu++)
            {
                var names = head;
                for (var name = names.Take(); !name.IsEmpty; name = names.Take())
                {
                    page.Add(_families.Of(name)!, line.TakeHexadecimal(),
                        ("subsystem", cache), ("cpu", cpu.ToString(CultureInfo.InvariantCulture)));
                }
            }
        }

        return caches.Count > 0;
    }
}
