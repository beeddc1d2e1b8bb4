using System.Globalization;
using Weir.Protocol.Batches;

namespace Weir.Node.Collect.Sources.Kafka;

/// <summary>The values that the spool stores beside a partition's offset, to compare that offset with the consumer
/// group's committed offset.</summary>
/// <param name="Committed">The group's offset, as far as it is known.</param>
/// <param name="TimestampMax">The newest timestamp of the messages read, in milliseconds. While the group has no
/// offset, it distinguishes a recreated topic from the old one.</param>
/// <param name="Obsolete">The offset that the group had before the topic was recreated or truncated. A group that still
/// has this offset counts as having none.</param>
/// <seealso href="docs/formats/positions.md"/>
internal readonly record struct PartitionPlace(
    long Committed, long TimestampMax = PartitionPlace.None, long Obsolete = PartitionPlace.None)
{
    /// <summary>Marks an unknown offset.</summary>
    public const long None = -1;

    /// <remarks>The key is unambiguous, because topic names cannot contain a slash.</remarks>
    public static SourceKey KeyOf(string component, string group, string topic, int partition) =>
        new(component, string.Create(CultureInfo.InvariantCulture, $"{group}/{topic}/{partition}"));

    /// <param name="next">The offset of the first unread message.</param>
    public SourcePosition ToPosition(SourceKey key, long next) => new(key, next, Committed == None
        ? string.Create(CultureInfo.InvariantCulture, $"{None} {TimestampMax} {Obsolete}")
        : Committed.ToString(CultureInfo.InvariantCulture));

    /// <summary>Checks whether the spool is ahead of the group's offset, because the process died before it could
    /// commit.</summary>
    /// <remarks>If the group's offset is lower than it was before, it was reset on purpose, or the topic was
    /// recreated.</remarks>
    /// <param name="committed">The group's offset.</param>
    /// <returns>The stored state to resume with, or null if the group's offset applies.</returns>
    public static PartitionPlace? FindAhead(SourcePosition stored, long committed)
    {
        PartitionPlace? parsed = Array.ConvertAll(stored.Context.Split(' '), ParseNumber) switch
        {
            [{ } known] => new PartitionPlace(known),
            [{ } known, { } timestamp, { } obsolete] => new PartitionPlace(known, timestamp, obsolete),
            _ => null,
        };
        if (parsed is not { } place) return null;
        if (committed == place.Obsolete) committed = None;
        return stored.Offset > committed && committed >= place.Committed ? place with { Committed = committed } : null;
    }

    private static long? ParseNumber(string text) =>
        long.TryParse(text, NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture, out var read) ? read : null;
}
