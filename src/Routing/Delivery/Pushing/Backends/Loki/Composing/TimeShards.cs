using System.Text;
using Weir.Protocol.Time;
using Weir.Routing.Delivery.Fragments;
using Weir.Routing.Delivery.Pushing.Bodies;
using Weir.Routing.Foundation.Ports;

namespace Weir.Routing.Delivery.Pushing.Backends.Loki.Composing;

/// <summary>Moves entries that are too far behind into a stream for their hour or day, with the label that Loki's own
/// time sharding uses. Selectors of the original stream also match these streams.</summary>
/// <remarks>An hour's shard accepts its entries in any order. A day's shard can reject them like the original stream,
/// but takes far less of the tenant's stream limit.</remarks>
/// <param name="ownOffset">A random number of seconds that <see cref="MoveUnsent"/> subtracts from the start time in
/// the label, so that this lane does not share those shards with other senders.</param>
internal sealed class TimeShards(EndpointKnowledge knowledge, SnappyEncoders encoders, int ownOffset)
{
    public const int Hour = 3600;

    /// <summary>A stream with old timestamps counts as heavy if it has this many bytes in one push. Some nodes that
    /// send as much would together make Loki shard it because of its rate.</summary>
    public const int HeavyBytes = LokiLimits.PieceBytes / 2;

    private const int Day = 24 * Hour;

    /// <summary>The most hours of one stream that get hourly shards. After that, daily shards are tried
    /// first.</summary>
    private const int FirstHoursMax = 4;

    private const string Prefix = "{__time_shard__=\"";

    public static bool IsShard(string stream) => stream.StartsWith(Prefix, StringComparison.Ordinal);

    /// <summary>Whether a stream is an hour's shard, after which there is nothing left to try.</summary>
    public static bool IsFinal(string stream) => IsShard(stream)
        && stream[Prefix.Length..].Split('_', '"') is [var start, var end, ..]
        && !(long.TryParse(start, out var from) && long.TryParse(end, out var to) && to - from > Hour);

    /// <summary>Whether a stream is a shard of <see cref="MoveUnsent"/>, whose lines Loki has not rejected under their
    /// own labels.</summary>
    public static bool IsMadeInAdvance(string stream) => IsShard(stream)
        && long.TryParse(stream[Prefix.Length..].Split('_')[0], out var start) && start % Hour != 0;

    /// <summary>Returns a copy of rejected entries with a time shard label.</summary>
    public ComposedFragment MoveRejected(Fragment rejected)
    {
        using var cutter = new FragmentCutter(encoders);
        var entries = cutter.ReadEntries([rejected]);
        foreach (var stream in entries.GroupBy(entry => entry.Stream))
        {
            var hours = stream.Select(entry => GetStart(entry, Hour)).Distinct().Count();
            var isDaily = !IsShard(stream.First()) && knowledge.AddShardedHours(stream.Key, hours) > FirstHoursMax;
            AddLabel(stream, isDaily ? Day : Hour, offset: 0);
        }

        return cutter.Write(entries, isKept: true);
    }

    /// <summary>Moves old entries to daily time shards that only this lane writes, before they are first sent. It is
    /// for a stream that Loki has recently rejected. If Loki shards that stream because of its rate, it can hide
    /// further rejections, and never says which entries it has rejected.</summary>
    public ComposedFragment MoveUnsent(Fragment fragment, long before)
    {
        using var cutter = new FragmentCutter(encoders);
        var entries = cutter.ReadEntries([fragment]);
        AddLabel(entries.Where(entry => entry.Oldest < before && !IsShard(entry)), Day, ownOffset);
        return cutter.Write(entries, isKept: true);
    }

    /// <summary>Returns a copy of entries with their original labels.</summary>
    public ComposedFragment RemoveLabel(Fragment entries)
    {
        using var cutter = new FragmentCutter(encoders);
        var runs = cutter.ReadRuns(entries);
        foreach (var run in runs) run.Labels = (byte[])[(byte)'{', .. GetOwnLabels(run)];
        return cutter.Write(runs, isKept: true);
    }

    private static bool IsShard(EntryRun run) => run.Labels.Span.StartsWith("{__time_shard__=\""u8);

    /// <summary>The text after the opening brace, without the label of a shard.</summary>
    private static ReadOnlySpan<byte> GetOwnLabels(EntryRun run) =>
        run.Labels.Span[(run.Labels.Span.IndexOf(IsShard(run) ? (byte)' ' : (byte)'{') + 1)..];

    private static long GetStart(EntryRun entry, int seconds) =>
        entry.Oldest / UnixNanoseconds.PerSecond / seconds * seconds;

    /// <param name="entries">One run for each entry.</param>
    private static void AddLabel(IEnumerable<EntryRun> entries, int seconds, int offset)
    {
        var original = ReadOnlyMemory<byte>.Empty;
        var sharded = ReadOnlyMemory<byte>.Empty;
        var start = 0L;
        foreach (var entry in entries)
        {
            if (GetStart(entry, seconds) != start || !entry.Labels.Equals(original))
            {
                start = GetStart(entry, seconds);
                original = entry.Labels;
                var label = FormattableString.Invariant($"{Prefix}{start - offset}_{start + seconds}\", ");
                sharded = (byte[])[.. Encoding.UTF8.GetBytes(label), .. GetOwnLabels(entry)];
            }

            entry.Labels = sharded;
        }
    }
}
