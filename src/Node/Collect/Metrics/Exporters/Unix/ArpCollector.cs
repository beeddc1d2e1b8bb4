using Weir.Node.OperatingSystem.Linux;

namespace Weir.Node.Collect.Metrics.Exporters.Unix;

/// <summary>Counts the ARP entries of each device, from <c>/proc/net/arp</c>.</summary>
internal sealed class ArpCollector(HostPaths host, ArpOptions options) : ICollector
{
    private static readonly Family Entries = Family.Gauge("node_arp_entries", "ARP entries by device");

    private readonly NameFilter _filter = new(options.DeviceInclude, options.DeviceExclude);
    private readonly Dictionary<string, int> _counts = new(StringComparer.Ordinal);

    public bool Collect(HostFiles files, FamilyPage page)
    {
        if (!files.TryReadLines($"{host.Net}/arp", out var lines)) return false;
        _counts.Clear();
        lines.TryTakeLine(out _); // skips the header line
        while (lines.TryTakeLine(out var line))
        {
            line.Skip(5);
            var device = line.Take();
            if (device.IsEmpty) throw new InvalidDataException("an ARP table entry has no device");
            if (!_filter.Takes(device)) continue;
            var name = files.ToText(device);
            _counts[name] = _counts.GetValueOrDefault(name) + 1;
        }

        foreach (var (device, count) in _counts) page.Add(Entries, count, ("device", device));
        return true;
    }
}
