using Weir.Node.OperatingSystem.Linux;

namespace Weir.Node.Collect.Metrics.Exporters.Unix;

/// <summary>Collects the properties and settings of network devices from <c>/sys/class/net</c>.</summary>
internal sealed class NetclassCollector(HostPaths host, NetclassOptions options) : ICollector
{
    private const double BytesAMegabit = 1_000_000 / 8d;
    private const int AdministrativelyUp = 1; // IFF_UP

    private static readonly Family Up = Family.Gauge(
        "node_network_up", "Value is 1 if operstate is 'up', 0 otherwise.");

    private static readonly Family Info = Family.Gauge(
        "node_network_info", "Non-numeric data from /sys/class/net/<iface>, value is always 1.");

    private static readonly Family Speed = Create("speed_bytes");

    private static readonly FileValue[] Values =
    [
        new("addr_assign_type", Create("address_assign_type")),
        new("carrier", Create("carrier")),
        new("carrier_changes", CreateCounter("carrier_changes_total")),
        new("carrier_up_count", CreateCounter("carrier_up_changes_total")),
        new("carrier_down_count", CreateCounter("carrier_down_changes_total")),
        new("dev_id", Create("device_id")),
        new("dormant", Create("dormant")),
        new("flags", Create("flags")),
        new("ifindex", Create("iface_id")),
        new("iflink", Create("iface_link")),
        new("link_mode", Create("iface_link_mode")),
        new("mtu", Create("mtu_bytes")),
        new("name_assign_type", Create("name_assign_type")),
        new("netdev_group", Create("net_dev_group")),
        new("tx_queue_len", Create("transmit_queue_length")),
        new("type", Create("protocol_type")),
    ];

    private readonly NameFilter _filter = new("", options.IgnoredDevices);

    public bool Collect(HostFiles files, FamilyPage page)
    {
        var devices = HostFiles.List($"{host.Sys}/class/net");
        foreach (var device in devices)
        {
            var folder = $"{host.Sys}/class/net/{device}";
            // Requiring an operstate file also skips the entry bonding_masters, which is not a device.
            if (!_filter.Takes(device) || !files.TryReadText($"{folder}/operstate", out var state)) continue;
            page.Add(Up, state == "up" ? 1 : 0, ("device", device));
            var isUp = files.TryReadNumber($"{folder}/flags", out var flags) && ((int)flags & AdministrativelyUp) != 0;
            page.Add(Info, 1,
                ("device", device), ("address", Read(files, folder, "address")),
                ("broadcast", Read(files, folder, "broadcast")), ("duplex", Read(files, folder, "duplex")),
                ("operstate", state), ("adminstate", isUp ? "up" : "down"),
                ("ifalias", Read(files, folder, "ifalias")));
            FileValue.AddAll(Values, folder, files, page, ("device", device));
            var hasSpeed = files.TryReadNumber($"{folder}/speed", out var speed);
            if (hasSpeed && (speed >= 0 || !options.IgnoreInvalidSpeedDevice))
                page.Add(Speed, speed * BytesAMegabit, ("device", device));
        }

        return devices.Count > 0;
    }

    private static string Read(HostFiles files, string folder, string name) =>
        files.TryReadText($"{folder}/{name}", out var text) ? text : "";

    private static Family Create(string name) => Family.Gauge($"node_network_{name}", Help(name));

    private static Family CreateCounter(string name) => Family.Counter($"node_network_{name}", Help(name));

    private static string Help(string name) => $"Network device property: {name}";
}
