using System.Globalization;
using Weir.Protocol.Batches;

namespace Weir.Node.Sources.Kafka;

/// <summary>What the spool stores beside a partition's offset, to compare that offset with the group's.</summary>
/// <param name="Committed">The group's offset, as far as it is known.</param>
/// <param name="TimestampMax">Of the messages read, in milliseconds. While the group has no offset, it tells a
/// recreated topic from the old one.</param>
/// <param name="Obsolete">The group's offset from before the partition's offsets went back.</param>
/// <seealso href="docs/formats/kafka-positions.md"/>
internal readonly record struct PartitionPlace(
    long Committed, long TimestampMax = PartitionPlace.None, long Obsolete = PartitionPlace.None)
{
    /// <summary>In the place of an offset that is not known.</summary>
    public const long None = -1;

    /// <remarks>No topic has a slash in its name.</remarks>
    public static SourceKey KeyOf(string component, string group, string topic, int partition) =>
        new(component, string.Create(CultureInfo.InvariantCulture, $"{group}/{topic}/{partition}"));

    /// <param name="next">Offset of the first message that is not read.</param>
    public SourcePosition ToPosition(SourceKey key, long next) => new(key, next, Committed == None
        ? string.Create(CultureInfo.InvariantCulture, $"{None} {TimestampMax} {Obsolete}")
        : Committed.ToString(CultureInfo.InvariantCulture));

    /// <summary>Checks whether the spool has lines of which the group was not told, because the process died first.
    /// </summary>
    /// <remarks>A group that is behind what it once had was set back on purpose, or the topic is a new one.</remarks>
    /// <param name="committed">The group's offset.</param>
    /// <returns>The place to continue with; null if the group's offset counts.</returns>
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
