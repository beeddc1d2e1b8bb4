using System.Globalization;
using System.Net;
using System.Net.NetworkInformation;
using Weir.Node.OperatingSystem.Linux;

namespace Weir.Node.Collect.Metrics.Exporters.Unix;

/// <summary>What network devices sent and received, from <c>/proc/net/dev</c>.</summary>
internal sealed class NetdevCollector(HostPaths host, NetdevOptions options) : ICollector
{
    // The metric for each counter column of /proc/net/dev, in order.
    private static readonly Family[] Columns =
    [
        .. new[]
        {
            "receive_bytes", "receive_packets", "receive_errs", "receive_drop", "receive_fifo", "receive_frame",
            "receive_compressed", "receive_multicast",
            "transmit_bytes", "transmit_packets", "transmit_errs", "transmit_drop", "transmit_fifo", "transmit_colls",
            "transmit_carrier", "transmit_compressed",
        }.Select(Create),
    ];

    private static readonly Family NoHandler = Create("receive_nohandler");

    private static readonly Family AddressInfo = Family.Gauge(
        "node_network_address_info", "node network address by device");

    private readonly NameFilter _filter = new(options.DeviceInclude, options.DeviceExclude);
    private readonly List<string> _devices = [];

    public bool Collect(HostFiles files, FamilyPage page)
    {
        if (!files.TryReadLines($"{host.Net}/dev", out var lines)) return false;
        _devices.Clear();
        lines.TryTakeLine(out _);
        lines.TryTakeLine(out _); // the header has two lines
        while (lines.TryTakeLine(out var line))
        {
            var name = line.TakeUntil((byte)':').Trim((byte)' ');
            if (!_filter.Takes(name)) continue;
            var device = files.ToText(name);
            foreach (var column in Columns) page.Add(column, line.TakeNumber(), ("device", device));
            _devices.Add(device);
        }

        foreach (var device in _devices)
        {
            if (files.TryReadNumber($"{host.Sys}/class/net/{device}/statistics/rx_nohandler", out var packets))
                page.Add(NoHandler, packets, ("device", device));
        }

        if (options.AddressInfo) AddAddresses(page);
        return true;
    }

    private static Family Create(string name) =>
        Family.Counter($"node_network_{name}_total", $"Network device statistic {name}.");

    private static void AddAddresses(FamilyPage page)
    {
        foreach (var device in NetworkInterface.GetAllNetworkInterfaces())
        {
            foreach (var unicast in device.GetIPProperties().UnicastAddresses)
            {
                var address = new IPAddress(unicast.Address.GetAddressBytes()); // drops the IPv6 zone
                page.Add(AddressInfo, 1, ("device", device.Name), ("address", address.ToString()),
                    ("netmask", unicast.PrefixLength.ToString(CultureInfo.InvariantCulture)),
                    ("scope", ScopeOf(address)));
            }
        }
    }

    private static string ScopeOf(IPAddress address)
    {
        var isLinkLocal = address.IsIPv6LinkLocal || address.GetAddressBytes() is [169, 254, ..];
        return isLinkLocal || IPAddress.IsLoopback(address) ? "link-local" : "global";
    }
}
