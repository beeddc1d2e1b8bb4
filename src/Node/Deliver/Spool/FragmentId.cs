namespace Weir.Node.Deliver.Spool;

/// <summary>Encodes a fragment's location in its id: the high 32 bits are the segment's number, and the low 32 bits are
/// the record's offset.</summary>
/// <remarks>Ids grow in the order of commits, and the index needs no columns for the location.</remarks>
internal static class FragmentId
{
    public static long Of(long segment, long offset) => segment << 32 | checked((uint)offset);

    public static long SegmentOf(long id) => id >> 32;

    public static long OffsetOf(long id) => (uint)id;
}
