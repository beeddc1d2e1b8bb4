using Weir.Node.OperatingSystem.Linux;

namespace Weir.Node.Collect.Metrics.Exporters.Unix;

/// <summary>Collects virtual memory statistics from <c>/proc/vmstat</c>.</summary>
internal sealed class VmstatCollector : ICollector
{
    private readonly HostPaths _host;
    private readonly NamedFamilies _families;

    public VmstatCollector(HostPaths host, VmstatOptions options)
    {
        var filter = new NameFilter(options.Fields, "");
        _host = host;
        _families = new NamedFamilies(field => filter.Takes(field)
            ? Family.Untyped($"node_vmstat_{field}", $"/proc/vmstat information field {field}.") : null);
    }

    public bool Collect(HostFiles files, FamilyPage page)
    {
        if (!files.TryReadLines($"{_host.Proc}/vmstat", out var lines)) return false;
        while (lines.TryTakeLine(out var line))
            if (_families.Of(line.Take()) is { } family) page.Add(family, line.TakeNumber());
        return true;
    }
}
