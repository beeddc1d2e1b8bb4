using Weir.Node.OperatingSystem.Linux;

namespace Weir.Node.Collect.Metrics.Exporters.Unix;

/// <summary>Collects the state of software RAID arrays from <c>/proc/mdstat</c>.</summary>
internal sealed class MdadmCollector(HostPaths host) : ICollector
{
    private static readonly string[] States = ["active", "inactive", "recovering", "resync", "check"];

    private static readonly Family State = Family.Gauge("node_md_state", "Indicates the state of md-device.");

    private static readonly Family Disks = Family.Gauge(
        "node_md_disks", "Number of active/failed/spare disks of device.");

    private static readonly Family Required = Family.Gauge(
        "node_md_disks_required", "Total number of disks of device.");

    private static readonly Family Blocks = Family.Gauge("node_md_blocks", "Total number of blocks on device.");
    private static readonly Family Synced = Family.Gauge("node_md_blocks_synced", "Number of blocks synced on device.");

    private static readonly FileValue[] Files =
    [
        new("raid_disks", Family.Gauge("node_md_raid_disks", "Number of raid disks on device.")),
        new("degraded", Family.Gauge("node_md_degraded", "Number of degraded disks on device.")),
    ];

    private readonly List<string> _devices = [];

    public bool Collect(HostFiles files, FamilyPage page)
    {
        if (!files.TryReadLines($"{host.Proc}/mdstat", out var lines)) return false;
        _devices.Clear();
        while (lines.TryTakeLine(out var line))
        {
            // A device's first line looks like "md0 : active raid1 sdb1[1] sda1[0] sdc1[2](S)".
            var name = line.Take();
            if (!name.StartsWith("md"u8) || !line.Take().SequenceEqual(":"u8)) continue;
            var device = files.ToText(name);
            _devices.Add(device);
            AddDevice(device, line, ref lines, page);
        }

        foreach (var device in _devices)
            FileValue.AddAll(Files, $"{host.Sys}/block/{device}/md", files, page, ("device", device));
        return true;
    }

    private static void AddDevice(string device, TextFields head, ref TextFields lines, FamilyPage page)
    {
        var disks = head.Rest;
        var state = head.Take().SequenceEqual("inactive"u8) ? "inactive" : "active";
        if (!lines.TryTakeLine(out var size)) throw new InvalidDataException($"mdstat has no size for {device}");
        var blocks = size.TakeNumber();
        var (required, active) = CountDisks(disks, size.Rest, state);
        var synced = blocks;
        // A device's lines end with an empty line.
        while (lines.TryTakeLine(out var line) && !line.Rest.IsEmpty)
        {
            if (WorkOf(line.Rest) is not { } work) continue;
            state = work;
            synced = SyncedIn(line.Rest);
        }

        foreach (var known in States) page.Add(State, known == state ? 1 : 0, ("device", device), ("state", known));
        page.Add(Disks, active, ("device", device), ("state", "active"));
        page.Add(Disks, disks.Count("(F)"u8), ("device", device), ("state", "failed"));
        page.Add(Disks, disks.Count("(S)"u8), ("device", device), ("state", "spare"));
        page.Add(Required, required, ("device", device));
        page.Add(Blocks, blocks, ("device", device));
        page.Add(Synced, synced, ("device", device));
    }

    /// <summary>Parses <c>[3/2]</c>, which means three disks required and two active. RAID levels without redundancy
    /// have no such numbers.</summary>
    private static (double Required, double Active) CountDisks(
        ReadOnlySpan<byte> disks, ReadOnlySpan<byte> size, string state)
    {
        if (state == "inactive") return (0, 0);
        var slash = size.IndexOf((byte)'/');
        var start = slash < 0 ? -1 : size[..slash].LastIndexOf((byte)'[');
        if (start < 0) return (disks.Count((byte)'['), disks.Count((byte)'['));
        var active = new TextFields(size[(slash + 1)..]).TakeUntil((byte)']');
        return (TextFields.Parse(size[(start + 1)..slash]), TextFields.Parse(active));
    }

    private static string? WorkOf(ReadOnlySpan<byte> line) =>
        line.IndexOf("recovery"u8) >= 0 ? "recovering"
        : line.IndexOf("resync"u8) >= 0 ? "resync"
        : line.IndexOf("check"u8) >= 0 ? "check" : null;

    /// <summary>Parses the synced blocks from <c>(16775552/195310144)</c>. Returns 0 if the sync has not
    /// started.</summary>
    private static double SyncedIn(ReadOnlySpan<byte> line)
    {
        var start = line.IndexOf((byte)'(');
        return start < 0 ? 0 : TextFields.Parse(new TextFields(line[(start + 1)..]).TakeUntil((byte)'/'));
    }
}
