using Weir.Node.OperatingSystem.Linux;

namespace Weir.Node.Collect.Metrics.Exporters.Unix;

/// <summary>Collects the size and statistics of the netfilter connection tracking table.</summary>
internal sealed class ConntrackCollector(HostPaths host) : ICollector
{
    private const int ColumnsMax = 32; // the stat/nf_conntrack file has 17 columns in Linux 6

    private static readonly Family Entries = Family.Gauge(
        "node_nf_conntrack_entries", "Number of currently allocated flow entries for connection tracking.");

    private static readonly Family Limit = Family.Gauge(
        "node_nf_conntrack_entries_limit", "Maximum size of connection tracking table.");

    private static readonly NamedFamilies Columns = new(column => column switch
    {
        "found" => Create(column, "Number of searched entries which were successful."),
        "invalid" => Create(column, "Number of packets seen which can not be tracked."),
        "ignore" => Create(column, "Number of packets seen which are already connected to a conntrack entry."),
        "insert" => Create(column, "Number of entries inserted into the list."),
        "insert_failed" => Create(column, "Number of entries for which list insertion was attempted but failed."),
        "drop" => Create(column, "Number of packets dropped due to conntrack failure."),
        "early_drop" => Create(column,
            "Number of dropped conntrack entries to make room for new ones, if maximum table size was reached."),
        "search_restart" => Create(column,
            "Number of conntrack table lookups which had to be restarted due to hashtable resizes."),
        _ => null,
    });

    private readonly double[] _sums = new double[ColumnsMax];

    public bool Collect(HostFiles files, FamilyPage page)
    {
        // The files exist only if the conntrack module is loaded.
        var folder = $"{host.Proc}/sys/net/netfilter";
        if (!files.TryReadNumber($"{folder}/nf_conntrack_count", out var entries)) return false;
        page.Add(Entries, entries);
        if (files.TryReadNumber($"{folder}/nf_conntrack_max", out var limit)) page.Add(Limit, limit);
        if (!files.TryReadLines($"{host.Net}/stat/nf_conntrack", out var lines)) return true;
        lines.TryTakeLine(out var names);
        Array.Clear(_sums);
        while (lines.TryTakeLine(out var cpu))
            for (var i = 0; i < ColumnsMax && !cpu.Rest.Trim((byte)' ').IsEmpty; i++) _sums[i] += cpu.TakeHexadecimal();
        var column = 0;
        for (var name = names.Take(); !name.IsEmpty && column < ColumnsMax; name = names.Take(), column++)
            if (Columns.Of(name) is { } family) page.Add(family, _sums[column]);
        return true;
    }

    private static Family Create(string column, string help) =>
        Family.Gauge($"node_nf_conntrack_stat_{column}", help);
}
