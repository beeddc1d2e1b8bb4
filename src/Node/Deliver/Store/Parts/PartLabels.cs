namespace Weir.Node.Deliver.Store.Parts;

/// <summary>The streams of a part. A block has them in the order of its labels section.</summary>
/// <param name="Bytes">Each stream's share of the stored size of the part.</param>
/// <param name="Starts">The time of each stream's oldest line, or for a segment that of the whole part.</param>
internal sealed record PartLabels(StorePart Part, StreamRow[] Streams, int[] Bytes, long[] Starts)
{
    /// <summary>Creates empty labels, for a part that is gone or whose labels are damaged.</summary>
    public static PartLabels CreateEmpty(StorePart part) => new(part, [], [], []);

    public static PartLabels Create(HeadSegment segment, StreamRow[] streams) => new(
        segment, streams, Array.ConvertAll(streams, _ => (int)(segment.Bytes / streams.Length)),
        Array.ConvertAll(streams, _ => segment.Oldest));
}
