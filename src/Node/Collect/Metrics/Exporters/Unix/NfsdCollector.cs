using Weir.Node.OperatingSystem.Linux;

namespace Weir.Node.Collect.Metrics.Exporters.Unix;

/// <summary>Collects NFS server statistics from <c>/proc/net/rpc/nfsd</c>.</summary>
internal sealed class NfsdCollector(HostPaths host) : ICollector
{
    private static readonly Family Requests = Create(
        "requests_total", "Total number NFSd Requests by method and protocol.");

    private static readonly Family Packets = Create(
        "packets_total", "Total NFSd network packets (sent+received) by protocol type.");

    private static readonly Family Errors = Create(
        "rpc_errors_total", "Total number of NFSd RPC errors by error type.");

    // The metrics for the leading columns of each line of /proc/net/rpc/nfsd, by the line's first word. A null family
    // marks a column that is not exported.
    private static readonly Dictionary<string, (Family? Family, string Label, string Value)[]> Lines =
        new(StringComparer.Ordinal)
        {
            ["rc"] =
            [
                (Create("reply_cache_hits_total",
                    "Total number of NFSd Reply Cache hits (client lost server response)."), "", ""),
                (Create("reply_cache_misses_total",
                    "Total number of NFSd Reply Cache an operation that requires caching (idempotent)."), "", ""),
                (Create("reply_cache_nocache_total",
                    "Total number of NFSd Reply Cache non-idempotent operations (rename/delete/…)."), "", ""),
            ],
            ["fh"] = [(Create("file_handles_stale_total", "Total number of NFSd stale file handles"), "", "")],
            ["io"] =
            [
                (Create("disk_bytes_read_total", "Total NFSd bytes read."), "", ""),
                (Create("disk_bytes_written_total", "Total NFSd bytes written."), "", ""),
            ],
            ["th"] =
            [
                (Family.Gauge(
                    "node_nfsd_server_threads", "Total number of NFSd kernel threads that are running."), "", ""),
            ],
            ["ra"] =
            [
                (Family.Gauge(
                    "node_nfsd_read_ahead_cache_size_blocks", "How large the read ahead cache is in blocks."), "", ""),
                .. Enumerable.Repeat<(Family?, string, string)>((null, "", ""), 10),
                (Create("read_ahead_cache_not_found_total",
                    "Total number of NFSd read ahead cache not found."), "", ""),
            ],
            ["net"] =
            [
                (null, "", ""), (Packets, "proto", "udp"), (Packets, "proto", "tcp"),
                (Create("connections_total", "Total number of NFSd TCP connections."), "", ""),
            ],
            ["rpc"] =
            [
                (Create("server_rpcs_total", "Total number of NFSd RPCs."), "", ""), (null, "", ""),
                (Errors, "error", "fmt"), (Errors, "error", "auth"), (Errors, "error", "cInt"),
            ],
        };

    public bool Collect(HostFiles files, FamilyPage page)
    {
        if (!files.TryReadLines($"{host.Net}/rpc/nfsd", out var lines)) return false;
        while (lines.TryTakeLine(out var line))
        {
            var kind = files.ToText(line.Take());
            if (NfsProcedures.TryAdd(line, kind, Requests, page, isServer: true)) continue;
            if (!Lines.TryGetValue(kind, out var columns)) continue;
            foreach (var (family, label, value) in columns)
            {
                var number = line.TakeNumber();
                if (family is null) continue;
                if (label.Length == 0) page.Add(family, number);
                else page.Add(family, number, (label, value));
            }
        }

        return true;
    }

    private static Family Create(string name, string help) => Family.Counter($"node_nfsd_{name}", help);
}
