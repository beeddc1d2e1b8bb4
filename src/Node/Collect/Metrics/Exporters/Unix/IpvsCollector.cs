using System.Globalization;
using System.Net;
using System.Text;
using Weir.Node.OperatingSystem.Linux;

namespace Weir.Node.Collect.Metrics.Exporters.Unix;

/// <summary>Collects IPVS load balancer statistics from <c>/proc/net/ip_vs</c> and <c>ip_vs_stats</c>.</summary>
internal sealed class IpvsCollector(HostPaths host, IpvsOptions options) : ICollector
{
    // The metric for each column of the third line of ip_vs_stats, in order.
    private static readonly Family[] Totals =
    [
        Family.Counter("node_ipvs_connections_total", "The total number of connections made."),
        Family.Counter("node_ipvs_incoming_packets_total", "The total number of incoming packets."),
        Family.Counter("node_ipvs_outgoing_packets_total", "The total number of outgoing packets."),
        Family.Counter("node_ipvs_incoming_bytes_total", "The total amount of incoming data."),
        Family.Counter("node_ipvs_outgoing_bytes_total", "The total amount of outgoing data."),
    ];

    private static readonly Family Weight = Family.Gauge(
        "node_ipvs_backend_weight", "The current backend weight by local and remote address.");

    private static readonly Family Active = Family.Gauge(
        "node_ipvs_backend_connections_active", "The current active connections by local and remote address.");

    private static readonly Family Inactive = Family.Gauge(
        "node_ipvs_backend_connections_inactive", "The current inactive connections by local and remote address.");

    // The backend labels to export, in node_exporter's order, regardless of their order in backend_labels.
    private readonly string[] _labels = options.BackendLabels.Count == 0
        ? IpvsOptions.Labels : [.. IpvsOptions.Labels.Intersect(options.BackendLabels)];
    private readonly Dictionary<string, Backend> _backends = new(StringComparer.Ordinal);

    public bool Collect(HostFiles files, FamilyPage page)
    {
        if (!files.TryReadLines($"{host.Net}/ip_vs_stats", out var lines)) return false;
        lines.TryTakeLine(out _);
        lines.TryTakeLine(out _); // the header has two lines
        lines.TryTakeLine(out var totals);
        foreach (var total in Totals) page.Add(total, totals.TakeHexadecimal());
        if (files.TryReadLines($"{host.Net}/ip_vs", out lines)) AddBackends(lines, files);
        foreach (var backend in _backends.Values)
        {
            page.Add(Active, backend.Active, backend.Labels);
            page.Add(Inactive, backend.Inactive, backend.Labels);
            page.Add(Weight, backend.Weight, backend.Labels);
        }

        return true;
    }

    /// <summary>Parses <c>ip_vs</c>, in which each service's line is followed by its backends, marked with an
    /// arrow.</summary>
    private void AddBackends(TextFields lines, HostFiles files)
    {
        _backends.Clear();
        var (protocol, local, localPort, mark) = ("", "", "", "");
        while (lines.TryTakeLine(out var line))
        {
            var first = files.ToText(line.Take());
            if (first is "TCP" or "UDP" or "SCTP")
            {
                (protocol, mark) = (first, "");
                (local, localPort) = ParseAddress(line.Take());
            }
            else if (first == "FWM")
            {
                (protocol, local, localPort, mark) = (first, "", "0", files.ToText(line.Take()));
            }
            else if (first == "->" && protocol.Length > 0)
            {
                var (remote, remotePort) = ParseAddress(line.Take());
                line.Skip(1); // the forwarding method
                var backend = Find([local, localPort, remote, remotePort, protocol, mark]);
                backend.Weight += line.TakeNumber();
                backend.Active += line.TakeNumber();
                backend.Inactive += line.TakeNumber();
            }
        }
    }

    /// <param name="values">The label values, in the order of <see cref="IpvsOptions.Labels"/>.</param>
    private Backend Find(string[] values)
    {
        var labels = _labels.Select(label => (label, values[Array.IndexOf(IpvsOptions.Labels, label)])).ToArray();
        var key = string.Join('|', labels);
        if (!_backends.TryGetValue(key, out var backend)) _backends[key] = backend = new Backend(labels);
        return backend;
    }

    /// <summary>Parses an address and a port in hexadecimal. <c>C0A80016:0CEA</c> is 192.168.0.22 with port 3306. An
    /// IPv6 address is in brackets, as in <c>[2620:0000:…:0001]:0050</c>.</summary>
    private static (string Address, string Port) ParseAddress(ReadOnlySpan<byte> text)
    {
        var colon = text.LastIndexOf((byte)':');
        var host = Encoding.ASCII.GetString(text[..Math.Max(colon, 0)]);
        var port = (int)new TextFields(text[(colon + 1)..]).TakeHexadecimal();
        var isVersion4 = uint.TryParse(host, NumberStyles.HexNumber, CultureInfo.InvariantCulture, out var bits);
        var address = isVersion4 ? new IPAddress(IPAddress.HostToNetworkOrder((int)bits) & 0xFFFFFFFF)
            : IPAddress.TryParse(host, out var parsed) ? parsed
            : throw new InvalidDataException($"\"{host}\" is not a server address");
        return (address.ToString(), port.ToString(CultureInfo.InvariantCulture));
    }

    private sealed class Backend((string, string)[] labels)
    {
        public (string, string)[] Labels => labels;

        public double Weight { get; set; }

        public double Active { get; set; }

        public double Inactive { get; set; }
    }
}
