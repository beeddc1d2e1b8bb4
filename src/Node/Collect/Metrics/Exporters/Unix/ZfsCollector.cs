using Weir.Node.OperatingSystem.Linux;

namespace Weir.Node.Collect.Metrics.Exporters.Unix;

/// <summary>Collects ZFS statistics from <c>/proc/spl/kstat/zfs</c>.</summary>
internal sealed class ZfsCollector(HostPaths host) : ICollector
{
    private const string SignedType = "3";
    private const string UnsignedType = "4";

    private static readonly (string File, string Prefix)[] Tables =
    [
        ("abdstats", "abd"), ("arcstats", "arc"), ("dbufstats", "dbuf"), ("dmu_tx", "dmu_tx"),
        ("dnodestats", "dnode"), ("fm", "fm"), ("vdev_cache_stats", "vdev_cache"),
        ("vdev_mirror_stats", "vdev_mirror"), ("xuio_stats", "xuio"), ("zfetchstats", "zfetch"), ("zil", "zil"),
    ];

    private static readonly string[] States =
        ["online", "degraded", "faulted", "offline", "removed", "unavail", "suspended"];

    private static readonly Family State = Family.Gauge("node_zfs_zpool_state", "kstat.zfs.misc.state");

    private readonly NamedFamilies[] _tables = [.. Tables.Select(table => Named(table.Prefix, table.File))];
    private readonly NamedFamilies _pools = Named("zpool", "io");
    private readonly NamedFamilies _datasets = Named("zpool_dataset", "objset");

    public bool Collect(HostFiles files, FamilyPage page)
    {
        var folder = $"{host.Proc}/spl/kstat/zfs";
        if (!Directory.Exists(folder)) return false;
        // Which files exist depends on the ZFS version.
        for (var i = 0; i < Tables.Length; i++)
        {
            if (files.TryReadLines($"{folder}/{Tables[i].File}", out var lines))
                AddTable(lines, _tables[i], files, page);
        }

        foreach (var pool in HostFiles.List(folder))
            if (Directory.Exists($"{folder}/{pool}")) AddPool($"{folder}/{pool}", pool, files, page);

        return true;
    }

    private static NamedFamilies Named(string prefix, string file) => new(field => Family.Untyped(
        $"node_zfs_{prefix}_{field.Replace('-', '_')}", $"kstat.zfs.misc.{file}.{field}"));

    /// <summary>Parses a kstat table: two header lines, then a name, a type and a value on each line.</summary>
    private static void AddTable(
        TextFields lines, NamedFamilies families, HostFiles files, FamilyPage page, string pool = "")
    {
        lines.TryTakeLine(out _);
        lines.TryTakeLine(out _);
        var dataset = "";
        while (lines.TryTakeLine(out var line))
        {
            var name = line.Take();
            var type = files.ToText(line.Take());
            // The name of a dataset can contain spaces.
            if (name.SequenceEqual("dataset_name"u8)) dataset = files.ToText(line.Rest.Trim(" \t"u8));
            if (type is not (SignedType or UnsignedType)) continue;
            if (pool.Length == 0) page.Add(families.Of(name)!, line.TakeNumber());
            else page.Add(families.Of(name)!, line.TakeNumber(), ("zpool", pool), ("dataset", dataset));
        }
    }

    private void AddPool(string folder, string pool, HostFiles files, FamilyPage page)
    {
        if (files.TryReadLines($"{folder}/io", out var lines))
        {
            lines.TryTakeLine(out _);
            lines.TryTakeLine(out var names);
            lines.TryTakeLine(out var values);
            for (var name = names.Take(); !name.IsEmpty; name = names.Take())
                page.Add(_pools.Of(name)!, values.TakeNumber(), ("zpool", pool));
        }

        foreach (var file in HostFiles.List(folder))
        {
            if (file.StartsWith("objset-", StringComparison.Ordinal)
                && files.TryReadLines($"{folder}/{file}", out var table)) AddTable(table, _datasets, files, page, pool);
        }

        if (!files.TryReadText($"{folder}/state", out var current)) return;
        foreach (var state in States)
        {
            var isCurrent = state.Equals(current, StringComparison.OrdinalIgnoreCase);
            page.Add(State, isCurrent ? 1 : 0, ("zpool", pool), ("state", state));
        }
    }
}
