using Weir.Node.OperatingSystem.Linux;

namespace Weir.Node.Collect.Metrics.Exporters.Unix;

/// <summary>What the memory is used for, from <c>/proc/meminfo</c>.</summary>
internal sealed class MeminfoCollector(HostPaths host) : ICollector
{
    private const int Kibibyte = 1024;

    private readonly NamedFamilies _sizes = new(field => Create($"{Name(field)}_bytes"));
    private readonly NamedFamilies _counts = new(field => Create(Name(field)));

    public bool Collect(HostFiles files, FamilyPage page)
    {
        if (!files.TryReadLines($"{host.Proc}/meminfo", out var lines)) return false;
        while (lines.TryTakeLine(out var line))
        {
            var field = line.TakeUntil((byte)':');
            var value = line.TakeNumber();
            var isSize = line.Take().SequenceEqual("kB"u8);
            page.Add((isSize ? _sizes : _counts).Of(field)!, isSize ? value * Kibibyte : value);
        }

        return true;
    }

    // Converts "Active(anon)" to "Active_anon".
    private static string Name(string field) => field.Replace('(', '_').Replace(")", "", StringComparison.Ordinal);

    private static Family Create(string name) =>
        Family.Gauge($"node_memory_{name}", $"Memory information field {name}.");
}
