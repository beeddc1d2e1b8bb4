using Weir.Node.OperatingSystem.Linux;

namespace Weir.Node.Collect.Metrics.Exporters.Unix;

/// <summary>Collects NFS client statistics from <c>/proc/net/rpc/nfs</c>.</summary>
internal sealed class NfsCollector(HostPaths host) : ICollector
{
    private static readonly Family Packets = Family.Counter(
        "node_nfs_packets_total", "Total NFSd network packets (sent+received) by protocol type.");

    private static readonly Family Connections = Family.Counter(
        "node_nfs_connections_total", "Total number of NFSd TCP connections.");

    private static readonly Family Calls = Family.Counter("node_nfs_rpcs_total", "Total number of RPCs performed.");

    private static readonly Family Retransmissions = Family.Counter(
        "node_nfs_rpc_retransmissions_total", "Number of RPC transmissions performed.");

    private static readonly Family Refreshes = Family.Counter(
        "node_nfs_rpc_authentication_refreshes_total", "Number of RPC authentication refreshes performed.");

    private static readonly Family Requests = Family.Counter(
        "node_nfs_requests_total", "Number of NFS procedures invoked.");

    public bool Collect(HostFiles files, FamilyPage page)
    {
        if (!files.TryReadLines($"{host.Net}/rpc/nfs", out var lines)) return false;
        while (lines.TryTakeLine(out var line))
        {
            var kind = files.ToText(line.Take());
            if (NfsProcedures.TryAdd(line, kind, Requests, page, isServer: false)) continue;
            if (kind == "net")
            {
                line.Skip(1);
                page.Add(Packets, line.TakeNumber(), ("protocol", "udp"));
                page.Add(Packets, line.TakeNumber(), ("protocol", "tcp"));
                page.Add(Connections, line.TakeNumber());
            }
            else if (kind == "rpc")
            {
                page.Add(Calls, line.TakeNumber());
                page.Add(Retransmissions, line.TakeNumber());
                page.Add(Refreshes, line.TakeNumber());
            }
        }

        return true;
    }
}
