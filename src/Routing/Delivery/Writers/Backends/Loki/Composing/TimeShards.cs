using System.Globalization;
using System.Text;
using Weir.Protocol.Time;

namespace Weir.Routing.Delivery.Writers.Backends.Loki.Composing;

/// <summary>Moves entries that are too far behind into one stream for each hour, with the label that Loki's own time
/// sharding uses. Selectors of the original stream also match these streams.</summary>
internal static class TimeShards
{
    private const string Prefix = "{__time_shard__=\"";
    private const int ShardSeconds = 3600;

    public static bool IsShard(string stream) => stream.StartsWith(Prefix, StringComparison.Ordinal);

    /// <param name="entries">One run for each entry.</param>
    public static void AddLabel(List<EntryRun> entries)
    {
        var original = ReadOnlyMemory<byte>.Empty;
        var sharded = ReadOnlyMemory<byte>.Empty;
        var start = 0L;
        foreach (var entry in entries)
        {
            var hour = entry.Oldest / UnixNanoseconds.PerSecond / ShardSeconds * ShardSeconds;
            if (hour != start || !entry.Labels.Equals(original))
            {
                start = hour;
                original = entry.Labels;
                var label = string.Create(CultureInfo.InvariantCulture, $"{Prefix}{start}_{start + ShardSeconds}\", ");
                sharded = (byte[])[.. Encoding.UTF8.GetBytes(label), .. original.Span[1..]];
            }

            entry.Labels = sharded;
        }
    }

    /// <summary>Restores the original labels, for a dead letter.</summary>
    public static void RemoveLabel(List<EntryRun> runs)
    {
        foreach (var run in runs)
        {
            var labels = run.Labels.Span;
            if (!IsShard(Encoding.UTF8.GetString(labels))) continue;
            run.Labels = (byte[])[(byte)'{', .. labels[(labels.IndexOf((byte)' ') + 1)..]];
        }
    }
}
