using System.Text.Json.Serialization;
using Weir.Protocol.Batches;
using Weir.Protocol.Time;
using Weir.Routing.Foundation.Compatibility;

namespace Weir.Routing.Foundation.Ports;

/// <summary>Entries of one stream in one hour.</summary>
/// <param name="Hour">The hour of the entries' timestamps, from <see cref="HourOf"/>.</param>
/// <param name="Hash">The sum of <see cref="HashOf"/> over the entries, which is independent of their order.</param>
public readonly record struct StreamCount(LabelSet Labels, int Hour, int Entries, long Hash)
{
    public const long HourNanoseconds = 3600 * UnixNanoseconds.PerSecond;

    /// <summary>A sum of hashes keeps 62 bits, so that two sums can be added in 64 bits without overflow.</summary>
    private const long HashMask = (1L << 62) - 1;

    /// <summary>The encoded size of the entries in a push, in bytes. If a stream's entries in one batch span several
    /// hours, all of their bytes are counted in the hour of the first entry.</summary>
    internal int EncodedBytes { get; init; }

    internal StreamEdge Edge { get; init; }

    /// <summary>The size of the entries' text, in bytes.</summary>
    /// <remarks>With a <c>long</c>, the counts of a fragment with a thousand streams would be a large object, which
    /// only a full garbage collection frees.</remarks>
    public int LineBytes { get; init; }

    /// <summary>Returns the hour of a timestamp, counted from the Unix epoch. An hour includes its end and excludes its
    /// start, like the ranges of Loki's <c>count_over_time</c>.</summary>
    public static int HourOf(long timestamp) => (int)((timestamp - 1) / HourNanoseconds);

    /// <summary>Hashes an entry by the square of its timestamp, which is cheap, and which two entries of a stream
    /// rarely share. The text is not used, because Loki returns invalid UTF-8 changed.</summary>
    public static long HashOf(long timestamp) => unchecked(timestamp * timestamp);

    /// <summary>Adds two hashes, or two sums of them.</summary>
    public static long Add(long hash, long other) => unchecked(hash + other) & HashMask;

    /// <summary>Compares two counts, ignoring <see cref="EncodedBytes"/> and <see cref="Edge"/>, which depend on the
    /// order of the entries.</summary>
    public bool Equals(StreamCount other) =>
        (Labels, Hour, Entries, Hash).Equals((other.Labels, other.Hour, other.Entries, other.Hash));

    public override int GetHashCode() => Hash.GetHashCode();
}

/// <summary>The entries of one stream that a node has sent, as it counted them when it stored them.</summary>
/// <param name="Labels">As Loki writes them: <c>{app="x"}</c>.</param>
public sealed record CountedStream(
    string Destination, string Tenant, string Labels, IReadOnlyList<CountedHour> Hours);

/// <param name="Hour">As <see cref="StreamCount.HourOf"/> gives it.</param>
/// <param name="Hash">As in <see cref="StreamCount"/>.</param>
public readonly record struct CountedHour(int Hour, long Entries, long Hash)
{
    /// <summary>The size of the entries' text. Null if some were counted before the spool recorded sizes.</summary>
    [JsonIgnore]
    public long? LineBytes { get; init; }

    /// <summary>When late lines of this hour were sent. Null if all lines were sent soon after their
    /// timestamps.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public LateDelivery? Late { get; init; }

    /// <summary>Describes the newest of the hour's counted entries, for audits. Null if the hour has had no new entries
    /// lately.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public StreamEdge? Edge { get; init; }
}

/// <summary>Lines that were sent long after their timestamps. Times are Unix milliseconds.</summary>
/// <param name="OldestMs">No timestamp of these lines is older.</param>
/// <param name="SentMs">The minute in which the last of them was sent.</param>
public sealed record LateDelivery(long OldestMs, long SentMs)
{
    internal static LateDelivery? Merge(LateDelivery? first, LateDelivery? second) => first is null || second is null
        ? first ?? second : new(Math.Min(first.OldestMs, second.OldestMs), Math.Max(first.SentMs, second.SentMs));

    /// <returns>The time from which Loki shows all of these lines; null if it does now.</returns>
    internal DateTimeOffset? FindHiddenUntil(DateTimeOffset now)
    {
        var oldest = OldestMs * UnixNanoseconds.PerMillisecond;
        var sentAt = UnixNanoseconds.ToTime(SentMs * UnixNanoseconds.PerMillisecond).AddMinutes(1);
        return LokiVisibility.MayBeHidden(oldest, sentAt, now) ? LokiVisibility.GetVisibleAt(oldest, sentAt) : null;
    }
}

/// <summary>The lines of one stream and hour that are dead letters of an endpoint.</summary>
/// <param name="Endpoint">The endpoint's name in the lane of the dead letters.</param>
/// <param name="Labels">As in <see cref="CountedStream"/>; "" for the streams that were not asked for.</param>
/// <param name="Hour">The hour of the lines' timestamps, from <see cref="StreamCount.HourOf"/>.</param>
public sealed record CountedLetters(
    string Destination, string Endpoint, string Tenant, string Labels, int Hour, long Lines);

/// <summary>The stream counts of one node.</summary>
/// <param name="Others">The entries of streams that were not counted separately, because there were too many
/// streams.</param>
public sealed record StreamCounts(IReadOnlyList<CountedStream> Streams, long Others) : CountFlags
{
    /// <summary><see cref="Others"/> by hour. Null if the node does not report that.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public IReadOnlyList<CountedHour>? OtherHours { get; init; }

    /// <summary>Since when the node has delivered as it does now: alone, through a broker, or as a member of its
    /// cluster. Unix milliseconds.</summary>
    public long TopologySinceMs { get; init; }

    /// <summary>Whether the counts include lines from before <see cref="TopologySinceMs"/>.</summary>
    public bool HasEarlierLines { get; init; }

    /// <summary>The entries that no <see cref="CountedHour.Edge"/> describes were read before this time, in Unix
    /// nanoseconds.</summary>
    public long EdgesSince { get; init; }

    /// <summary>The counts of dead letters by stream and hour. Null if they were not requested.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public IReadOnlyList<CountedLetters>? DeadLetters { get; init; }
}
