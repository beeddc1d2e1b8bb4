using Weir.Node.OperatingSystem.Linux;

namespace Weir.Node.Collect.Metrics.Exporters.Unix;

/// <summary>What the memory of each NUMA node is used for, from <c>/sys/devices/system/node</c>.</summary>
internal sealed class MeminfoNumaCollector(HostPaths host) : ICollector
{
    private const int Kibibyte = 1024;

    private readonly NamedFamilies _sizes = new(field =>
    {
        var name = field.Replace('(', '_').Replace(")", "", StringComparison.Ordinal);
        return Family.Gauge($"node_memory_numa_{name}", $"Memory information field {name}.");
    });

    private readonly NamedFamilies _counts = new(field => Family.Counter(
        $"node_memory_numa_{field}_total", $"Memory information field {field}_total."));

    public bool Collect(HostFiles files, FamilyPage page)
    {
        foreach (var name in HostFiles.List($"{host.Sys}/devices/system/node"))
        {
            if (!name.StartsWith("node", StringComparison.Ordinal)) continue;
            var (folder, node) = ($"{host.Sys}/devices/system/node/{name}", name[4..]);
            if (!files.TryReadLines($"{folder}/meminfo", out var lines)) continue;
            while (lines.TryTakeLine(out var line))
            {
                // A line looks like "Node 0 MemTotal: 24683728 kB".
                line.Skip(2);
                var field = line.Take().TrimEnd((byte)':');
                var value = line.TakeNumber();
                var isSize = line.Take().SequenceEqual("kB"u8);
                page.Add(_sizes.Of(field)!, isSize ? value * Kibibyte : value, ("node", node));
            }

            if (!files.TryReadLines($"{folder}/numastat", out lines)) continue;
            while (lines.TryTakeLine(out var line))
                page.Add(_counts.Of(line.Take())!, line.TakeNumber(), ("node", node));
        }

        return page.Count > 0;
    }
}
