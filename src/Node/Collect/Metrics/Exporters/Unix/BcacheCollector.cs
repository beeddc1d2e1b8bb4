using Weir.Node.OperatingSystem.Linux;

namespace Weir.Node.Collect.Metrics.Exporters.Unix;

/// <summary>Collects bcache statistics from <c>/sys/fs/bcache</c>.</summary>
internal sealed class BcacheCollector(HostPaths host, BcacheOptions options) : ICollector
{
    private const double Nanosecond = 1e-9;

    private static readonly FileValue[] OfSet =
    [
        CreateGauge("average_key_size", "average_key_size_sectors", "Average data per key in the btree (sectors)."),
        CreateGauge("btree_cache_size", "btree_cache_size_bytes",
            "Amount of memory currently used by the btree cache."),
        CreateGauge("cache_available_percent", "cache_available_percent",
            "Percentage of cache device without dirty data, usable for writeback (may contain clean cached data)."),
        CreateGauge("congested", "congested", "Congestion."),
        CreateGauge("root_usage_percent", "root_usage_percent",
            "Percentage of the root btree node in use (tree depth increases if too high)."),
        CreateGauge("tree_depth", "tree_depth", "Depth of the btree."),
        CreateGauge("internal/active_journal_entries", "active_journal_entries",
            "Number of journal entries that are newer than the index."),
        CreateGauge("internal/btree_nodes", "btree_nodes", "Total nodes in the btree."),
        new("internal/btree_read_average_duration_us", Family.Gauge(
            "node_bcache_btree_read_average_duration_seconds", "Average btree read duration."), Nanosecond),
        CreateCounter("internal/cache_read_races", "cache_read_races_total",
            "Reads whose bucket was used anew before they were done."),
    ];

    private static readonly FileValue[] OfBackingDevice =
    [
        CreateGauge("dirty_data", "dirty_data_bytes",
            "Amount of dirty data for this backing device in the cache."),
        CreateCounter("stats_total/bypassed", "bypassed_bytes_total",
            "Amount of IO (both reads and writes) that has bypassed the cache."),
        CreateCounter("stats_total/cache_hits", "cache_hits_total",
            "Hits counted per individual IO as bcache sees them."),
        CreateCounter("stats_total/cache_misses", "cache_misses_total",
            "Misses counted per individual IO as bcache sees them."),
        CreateCounter("stats_total/cache_bypass_hits", "cache_bypass_hits_total",
            "Hits for IO intended to skip the cache."),
        CreateCounter("stats_total/cache_bypass_misses", "cache_bypass_misses_total",
            "Misses for IO intended to skip the cache."),
        CreateCounter("stats_total/cache_miss_collisions", "cache_miss_collisions_total",
            "Instances where data insertion from cache miss raced with write (data already present)."),
        CreateCounter("stats_total/cache_readaheads", "cache_readaheads_total",
            "Count of times readahead occurred."),
    ];

    private static readonly FileValue[] OfCache =
    [
        CreateGauge("io_errors", "io_errors",
            "Number of errors that have occurred, decayed by io_error_halflife."),
        CreateCounter("metadata_written", "metadata_written_bytes_total",
            "Sum of all non data writes (btree writes and all other metadata)."),
        CreateCounter("written", "written_bytes_total",
            "Sum of all data that has been written to the cache."),
    ];

    private static readonly NamedFamilies Writeback = new(line => line switch
    {
        "target" => Family.Gauge("node_bcache_dirty_target_bytes",
            "Current dirty data target threshold for this backing device in bytes."),
        "rate" => Family.Gauge("node_bcache_writeback_rate",
            "Current writeback rate for this backing device in bytes."),
        "proportional" => Family.Gauge("node_bcache_writeback_rate_proportional_term",
            "Current result of proportional controller, part of writeback rate"),
        "integral" => Family.Gauge("node_bcache_writeback_rate_integral_term",
            "Current result of integral controller, part of writeback rate"),
        "change" => Family.Gauge("node_bcache_writeback_change",
            "Last writeback rate change step for this backing device."),
        _ => null,
    });

    private static readonly NamedFamilies Priorities = new(line => line switch
    {
        "Unused" => Family.Gauge("node_bcache_priority_stats_unused_percent",
            "The percentage of the cache that doesn't contain any data."),
        "Metadata" => Family.Gauge("node_bcache_priority_stats_metadata_percent", "Bcache's metadata overhead."),
        _ => null,
    });

    public bool Collect(HostFiles files, FamilyPage page)
    {
        foreach (var set in HostFiles.List($"{host.Sys}/fs/bcache"))
        {
            // Cache sets are named by their UUID. The other entries are control files.
            if (!set.Contains('-', StringComparison.Ordinal)) continue;
            var folder = $"{host.Sys}/fs/bcache/{set}";
            AddAll(OfSet, folder, files, page, ("uuid", set));
            foreach (var device in HostFiles.List(folder))
            {
                if (device.StartsWith("bdev", StringComparison.Ordinal))
                {
                    ReadOnlySpan<(string, string)> labels = [("uuid", set), ("backing_device", device)];
                    AddAll(OfBackingDevice, $"{folder}/{device}", files, page, labels);
                    AddLines($"{folder}/{device}/writeback_rate_debug", Writeback, files, page, labels);
                }
                else if (device.StartsWith("cache", StringComparison.Ordinal)
                    && char.IsAsciiDigit(device[^1]))
                {
                    ReadOnlySpan<(string, string)> labels = [("uuid", set), ("cache_device", device)];
                    AddAll(OfCache, $"{folder}/{device}", files, page, labels);
                    if (options.PriorityStats)
                        AddLines($"{folder}/{device}/priority_stats", Priorities, files, page, labels);
                }
            }
        }

        return true;
    }

    private static void AddAll(
        FileValue[] values, string folder, HostFiles files, FamilyPage page,
        params ReadOnlySpan<(string Name, string Value)> labels)
    {
        foreach (var value in values)
        {
            if (files.TryRead($"{folder}/{value.File}", out var text))
                page.Add(value.Family, Parse(text.Trim(" \n"u8)) * value.Scale, labels);
        }
    }

    /// <summary>Reads lines such as <c>rate: 1.1M/sec</c>.</summary>
    private static void AddLines(
        string file, NamedFamilies families, HostFiles files, FamilyPage page,
        params ReadOnlySpan<(string Name, string Value)> labels)
    {
        if (!files.TryReadLines($"{file}", out var lines)) return;
        while (lines.TryTakeLine(out var line))
        {
            if (families.Of(line.TakeUntil((byte)':')) is not { } family) continue;
            var number = new TextFields(line.Take()).TakeUntil((byte)'/').TrimEnd((byte)'%');
            page.Add(family, Parse(number), labels);
        }
    }

    /// <summary>Parses a bcache size such as <c>1.1M</c> into bytes. The digits after the point are not a decimal
    /// fraction: they count steps of 100/1024 of the unit, so <c>1.10M</c> is more than <c>1.9M</c>.</summary>
    private static double Parse(ReadOnlySpan<byte> text)
    {
        var unit = text.IsEmpty ? -1 : "kMGTPEZY"u8.IndexOf(text[^1]);
        if (unit < 0) return TextFields.Parse(text);
        var number = new TextFields(text[..^1]);
        var whole = number.TakeUntil((byte)'.');
        var part = number.Rest.IsEmpty ? 0 : TextFields.Parse(number.Rest) / 10.24;
        var value = Math.Abs(TextFields.Parse(whole)) + part;
        return Math.Truncate(value * Math.Pow(1024, unit + 1)) * (whole[0] == '-' ? -1 : 1);
    }

    private static FileValue CreateGauge(string file, string name, string help) =>
        new(file, Family.Gauge($"node_bcache_{name}", help));

    private static FileValue CreateCounter(string file, string name, string help) =>
        new(file, Family.Counter($"node_bcache_{name}", help));
}
