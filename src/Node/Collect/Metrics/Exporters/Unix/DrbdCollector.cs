using Weir.Node.OperatingSystem.Linux;

namespace Weir.Node.Collect.Metrics.Exporters.Unix;

/// <summary>Disks that are mirrored to another host, from <c>/proc/drbd</c>.</summary>
internal sealed class DrbdCollector(HostPaths host) : ICollector
{
    private const int Kibibyte = 1024;

    private static readonly Dictionary<string, (Family Family, double Scale)> Numbers = new(StringComparer.Ordinal)
    {
        ["ns"] = (CreateCounter("network_sent_bytes", "Total number of bytes sent via the network."), Kibibyte),
        ["nr"] = (CreateCounter("network_received_bytes", "Total number of bytes received via the network."), 1),
        ["dw"] = (CreateCounter("disk_written_bytes", "Net data written on local hard disk; in bytes."), Kibibyte),
        ["dr"] = (CreateCounter("disk_read_bytes", "Net data read from local hard disk; in bytes."), Kibibyte),
        ["al"] = (CreateCounter(
            "activitylog_writes", "Number of updates of the activity log area of the meta data."), 1),
        ["bm"] = (CreateCounter("bitmap_writes", "Number of updates of the bitmap area of the meta data."), 1),
        ["lo"] = (Create("local_pending", "Number of open requests to the local I/O sub-system."), 1),
        ["pe"] = (Create("remote_pending", "Number of requests that the peer has not answered yet."), 1),
        ["ua"] = (Create("remote_unacknowledged", "Number of requests of the peer that are not answered yet."), 1),
        ["ap"] = (Create("application_pending", "Number of requests to DRBD that it has not answered yet."), 1),
        ["ep"] = (Create("epochs", "Number of Epochs currently on the fly."), 1),
        ["oos"] = (Create("out_of_sync_bytes", "Amount of data known to be out of sync; in bytes."), Kibibyte),
    };

    private static readonly Family IsPrimary = Create(
        "node_role_is_primary", "Whether the role of the node is in the primary state.");

    private static readonly Family IsUpToDate = Create(
        "disk_state_is_up_to_date", "Whether the disk of the node is up to date.");

    private static readonly Family Connected = Create("connected", "Whether DRBD is connected to the peer.");

    public bool Collect(HostFiles files, FamilyPage page)
    {
        if (!files.TryReadLines($"{host.Proc}/drbd", out var text)) return false;
        var device = "";
        // The file has words such as cs:Connected and ro:Primary/Secondary, after a device number and a colon.
        for (var word = text.Take(); !word.IsEmpty; word = text.Take())
        {
            var value = new TextFields(word);
            var name = files.ToText(value.TakeUntil((byte)':'));
            if (value.Rest.IsEmpty)
            {
                if (word[^1] == ':' && name.Length > 0 && char.IsAsciiDigit(name[0])) device = $"drbd{name}";
            }
            else if (device.Length > 0)
            {
                Add(name, value, device, page);
            }
        }

        return true;
    }

    private static void Add(string name, TextFields value, string device, FamilyPage page)
    {
        if (Numbers.TryGetValue(name, out var number))
            page.Add(number.Family, value.TakeNumber() * number.Scale, ("device", device));
        else if (name == "cs")
            page.Add(Connected, value.Rest.SequenceEqual("Connected"u8) ? 1 : 0, ("device", device));
        else if (name == "ro") AddPair(IsPrimary, "Primary"u8, value, device, page);
        else if (name == "ds") AddPair(IsUpToDate, "UpToDate"u8, value, device, page);
    }

    private static void AddPair(
        Family family, ReadOnlySpan<byte> good, TextFields value, string device, FamilyPage page)
    {
        var local = value.TakeUntil((byte)'/');
        page.Add(family, local.SequenceEqual(good) ? 1 : 0, ("device", device), ("node", "local"));
        page.Add(family, value.Rest.SequenceEqual(good) ? 1 : 0, ("device", device), ("node", "remote"));
    }

    private static Family Create(string name, string help) => Family.Gauge($"node_drbd_{name}", help);

    private static Family CreateCounter(string name, string help) =>
        Family.Counter($"node_drbd_{name}_total", help);
}
