using Weir.Routing.Foundation.Memory;

namespace Weir.Node.Deliver.Store.Parts;

/// <summary>Divides the pushes of each tenant into segments, each of which is later merged into one block. A segment is
/// sealed, or closed to further pushes, when a push finds it full or too old. There is no timer, so an idle store does
/// no work. Not thread-safe.</summary>
/// <param name="opened">Called with each new segment.</param>
internal sealed class HeadSegments(StoreLimits limits, Action<HeadSegment> opened)
{
    private readonly Dictionary<string, HeadSegment> _open = new(StringComparer.Ordinal);
    private long _openBytes;

    public HeapRoom Room { get; init; } = HeapRoom.OfProcess;

    /// <summary>How many segments have been sealed since the start.</summary>
    public long SealedCount { get; private set; }

    public HeadSegment Add(StoredPush push)
    {
        if (_open.TryGetValue(push.Tenant, out var last) && !Fits(last, push)) Seal(last);
        if (!_open.TryGetValue(push.Tenant, out var segment))
        {
            _open[push.Tenant] = segment = new HeadSegment
            {
                Tenant = push.Tenant, FirstPush = push.Arrival, BeganAt = push.Newest, IsReserved = push.IsReserved,
            };
            opened(segment);
        }

        segment.Rows.Add(push.Id);
        segment.LastPush = push.Arrival;
        segment.Oldest = Math.Min(segment.Oldest, push.Oldest);
        segment.Newest = Math.Max(segment.Newest, push.Newest);
        segment.Bytes += push.Bytes;
        segment.Unpacked += push.Unpacked;
        _openBytes += push.Bytes;
        if (segment.Unpacked >= limits.BlockBytes || segment.Rows.Count >= StoreLimits.SegmentRowsMax) Seal(segment);
        while (_openBytes > limits.OpenBytesMax) Seal(_open.Values.MinBy(open => open.FirstPush)!);
        return segment;
    }

    public void Seal(HeadSegment segment)
    {
        if (segment.State != SegmentState.Open) return;
        var limit = Room.Fit(StoreLimits.MergedBytesMax, MemoryCosts.MergedByte);
        segment.State = segment.Unpacked > limit.Value ? SegmentState.Unmergeable : SegmentState.Sealed;
        segment.Rows.TrimExcess();
        _open.Remove(segment.Tenant);
        _openBytes -= segment.Bytes;
        SealedCount++;
    }

    /// <summary>Whether a push can join the open segment. A segment spans at most an hour, so that a quiet tenant's
    /// lines are evicted with others of their age.</summary>
    private bool Fits(HeadSegment segment, StoredPush push) =>
        segment.IsReserved == push.IsReserved && segment.Unpacked + push.Unpacked <= limits.BlockBytes
        && push.Newest - segment.BeganAt <= StoreLimits.Hour;
}
