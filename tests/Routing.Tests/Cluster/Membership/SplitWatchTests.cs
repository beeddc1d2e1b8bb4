using Weir.Routing.Cluster.Writers;

namespace Weir.Routing.Tests.Cluster.Membership;

public sealed class SplitWatchTests
{
    private const string Split = "fleet.writers_split";

    private readonly ManualTime _time = new();
    private readonly SplitWatch _watch;

    public SplitWatchTests() => _watch = new SplitWatch(12348, _time);

    [Fact]
    [Provokes("fleet.writers_split")]
    public void Writers_that_stay_apart_are_split_until_they_have_been_together_for_ten_seconds()
    {
        Assert.Null(Pass(115, "a:a", "b:b"));
        Assert.Equal(Split, Pass(10, "a:a", "b:b"));
        Assert.Equal("b", _watch.FindFault()!.Subject);

        Assert.Equal(Split, Pass(5, "a:a,b", "b:a,b"));
        Assert.Null(Pass(5, "a:a,b", "b:a,b"));
        Assert.Equal(Split, Pass(5, "a:a", "b:b"));
        Assert.Null(Pass(65, "a:a,b", "b:a,b"));
        Assert.Empty(_watch.ListUnsettled());
    }

    [Fact]
    public void Writers_that_are_downed_and_rejoin_again_and_again_are_split()
    {
        for (var round = 0; round < 5; round++)
        {
            Assert.Null(Pass(10, "a:", "b:b"));
            Assert.Null(Pass(10, "a:b,a", "b:b,a"));
            Assert.Equal(["b"], _watch.ListUnsettled());
        }

        Pass(20, "a:b,a", "b:b,a");
        Assert.Equal(Split, Pass(5, "a:", "b:b"));
    }

    [Fact]
    public void A_member_that_the_other_writer_cannot_reach_is_still_split()
    {
        Pass(125, "a:a", "b:b");
        var peer = ClusterJoinTests.Read("b:a,b");
        peer.Incarnation = 1;
        peer.Unreachable.Add("a");

        for (var step = 0; step < 6; step++)
        {
            _watch.NoteIntroduction(ClusterJoinTests.Read("a:a,b"), peer);
            _time.Advance(TimeSpan.FromSeconds(5));
            Assert.Equal(Split, _watch.FindFault()?.Code);
        }
    }

    [Fact]
    public void A_writer_that_only_one_of_the_two_counts_is_apart() => Assert.Equal(Split, Pass(125, "a:a,b", "b:b"));

    [Fact]
    public void A_slow_recovery_raises_nothing()
    {
        Assert.Null(Pass(90, "a:a", "b:b"));
        for (var step = 0; step < 20; step++) Assert.Null(Pass(5, "a:a,b", "b:a,b"));
    }

    [Fact]
    public void A_partition_begins_the_count_anew_and_ends_the_problem()
    {
        Pass(100, "a:a", "b:b");
        _time.Advance(SplitWatch.BreakAfter);
        Assert.Null(Pass(100, "a:a", "b:b"));

        Assert.Equal(Split, Pass(30, "a:a", "b:b"));
        _time.Advance(SplitWatch.BreakAfter);
        Assert.Null(_watch.FindFault());
        Assert.Empty(_watch.ListUnsettled());
    }

    [Fact]
    public void Restarts_of_the_other_writer_raise_nothing()
    {
        for (var life = 1UL; life < 10; life++)
        {
            Assert.Null(Pass(10, "a:a", "b:", life));
            Assert.Null(Pass(20, "a:a,b", "b:a,b", life));
        }
    }

    [Theory]
    [InlineData("a:", "b:b", "fleet.writer_isolated")]
    [InlineData("a:a", "b:", null)]
    [InlineData("a:a", "a:a", null)] // a copy has a problem of its own
    public void An_isolated_writer_is_reported_once(string self, string other, string? code) =>
        Assert.Equal(code, Pass(300, self, other));

    [Fact]
    public void Only_the_first_introduction_of_each_process_asks_for_another_look()
    {
        var self = ClusterJoinTests.Read("a:a");
        var original = ClusterJoinTests.Read("b:b");
        var copy = original.Clone();
        copy.Incarnation++;

        Assert.Equal(
            [true, true, false, false],
            new[] { original, copy, original, copy }.Select(other => _watch.NoteIntroduction(self, other)));
    }

    /// <summary>The two introduce themselves every 5 s.</summary>
    private string? Pass(int seconds, string self, string other, ulong incarnation = 1)
    {
        var own = ClusterJoinTests.Read(self);
        var peer = ClusterJoinTests.Read(other);
        peer.Incarnation = incarnation;
        _watch.NoteMembers(own.Members.Count);
        for (var passed = 0; passed < seconds; passed += 5)
        {
            _watch.NoteIntroduction(own, peer);
            _time.Advance(TimeSpan.FromSeconds(5));
        }

        return _watch.FindFault()?.Code;
    }
}
