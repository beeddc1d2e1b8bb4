using Weir.Protocol.Time;

namespace Weir.Routing.Foundation.Ports;

/// <summary>The time range and the newest entries of one stream and hour, as far as they are counted. An audit needs
/// this to distinguish the counted entries from entries that are read while the audit runs. Timestamps are Unix
/// nanoseconds.</summary>
/// <param name="Entries">The number of entries that the edge describes. Edges are kept only in memory, so after a
/// restart the hour can have more.</param>
/// <param name="TailEntries">The number of entries in the same ten-second slot as the newest entry.</param>
/// <param name="TailHash">The hash of the entries in that slot, as in <see cref="StreamCount"/>.</param>
/// <param name="Unordered">An upper bound on the entries that were not newer than <paramref name="Newest"/> when they
/// were appended. If one entry of an appended group is that old, the whole group is counted.</param>
/// <seealso href="docs/decisions/0043-accounts-beyond-a-node.md"/>
public readonly record struct StreamEdge(
    long Entries, long Oldest, long Newest, long TailEntries, long TailHash, long Unordered)
{
    internal const long SlotNanoseconds = 10 * UnixNanoseconds.PerSecond;

    /// <summary>Returns the start of a timestamp's slot. Like an hour, a slot includes its end and excludes its
    /// start.</summary>
    internal static long GetSlotStart(long timestamp) => (timestamp - 1) / SlotNanoseconds * SlotNanoseconds;

    /// <param name="later">Entries that were counted after these.</param>
    internal StreamEdge Append(in StreamEdge later)
    {
        if (Entries == 0) return later;
        var tail = later.Newest > Newest ? later : this;
        var sharesSlot = GetSlotStart(later.Newest) == GetSlotStart(Newest);
        return new StreamEdge(
            Entries + later.Entries, Math.Min(Oldest, later.Oldest), tail.Newest,
            sharesSlot ? TailEntries + later.TailEntries : tail.TailEntries,
            sharesSlot ? StreamCount.Add(TailHash, later.TailHash) : tail.TailHash,
            Unordered + (later.Oldest <= Newest ? later.Entries : 0));
    }
}
