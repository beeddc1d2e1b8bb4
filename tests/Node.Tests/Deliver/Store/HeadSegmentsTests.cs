using Weir.Node.Deliver.Store.Parts;
using Weir.Routing.Foundation.Memory;

namespace Weir.Node.Tests.Deliver.Store;

public sealed class HeadSegmentsTests
{
    [Theory]
    [InlineData(84, 9, true)]
    [InlineData(84, 10, false)]
    [InlineData(1024, 16, true)]
    [InlineData(1024, 17, false)]
    public void A_large_push_is_merged_only_if_the_heap_has_room_for_that(
        long heapMebibytes, int pushMebibytes, bool isMerged)
    {
        var head = new HeadSegments(new StoreLimits(1L << 30), _ => { }) { Room = new HeapRoom(heapMebibytes << 20) };

        var segment = head.Add(new StoredPush(1, "tenant", 0, 0, Bytes: 1000, Unpacked: pushMebibytes << 20));

        Assert.Equal(isMerged ? SegmentState.Sealed : SegmentState.Unmergeable, segment.State);
    }
}
