using Weir.Routing.Delivery.Lanes;
using Weir.Routing.Foundation.Ports;

namespace Weir.Routing.Tests.Delivery.Lanes;

public sealed class BacklogCountsTests
{
    private static readonly LaneKey Lane = new("loki.write.default", "a", "", 0);

    private readonly BacklogCounts _counts = new();

    [Fact]
    public void A_restored_fragment_does_not_take_away_the_line_bytes_of_a_new_one()
    {
        Restore(firstId: 1, lastId: 1);
        _counts.Add(Create(2));

        _counts.Remove(Create(1));

        Assert.Equal((1, 10, 3, 100), Read());
    }

    [Fact]
    public void A_fragment_that_the_spool_no_longer_listed_is_not_subtracted()
    {
        _counts.Add(Create(1));
        Restore(firstId: 2, lastId: 2);

        _counts.Remove(Create(1));

        Assert.Equal((1, 10, 3, 10), Read());
    }

    [Fact]
    public void Cleared_counts_stay_at_zero_and_begin_again_with_the_next_fragment()
    {
        _counts.Add(Create(1));
        _counts.Clear();

        _counts.Remove(Create(1));
        Assert.Equal((0, 0, 0, 0), Read());

        _counts.Add(Create(2));
        _counts.Remove(Create(1));
        Assert.Equal((1, 10, 3, 100), Read());
    }

    private static Fragment Create(long id) =>
        new(new FragmentKey(Lane.Destination, "", 0), ["a"], new FragmentFacts(120, 3, 100, 0, 0), new byte[10])
        {
            Id = id,
        };

    private void Restore(long firstId, long lastId) =>
        _counts.Restore(new LaneBacklog(Lane, 1, 10, firstId, lastId, default) { Entries = 3 });

    private (long Fragments, long Bytes, long Entries, long LineBytes) Read() =>
        (_counts.Fragments, _counts.Bytes, _counts.Entries, _counts.LineBytes);
}
