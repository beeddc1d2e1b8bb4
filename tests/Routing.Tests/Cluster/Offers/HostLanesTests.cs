using Weir.Protocol.Cluster;
using Weir.Routing.Cluster.Writers;

namespace Weir.Routing.Tests.Cluster.Offers;

public sealed class HostLanesTests
{
    [Theory]
    [InlineData(12, 14, true)] // regrouped after a restart
    [InlineData(1, 2, false)] // moved into the lane
    [InlineData(13, 14, false)]
    [InlineData(16, 17, false)]
    public void Only_fragments_that_this_writer_finished_skip_another_writer_s_lease(int first, int second, bool skips)
    {
        using var lane = new HostLanes().Open("host", Propose(10, 12));

        lane.Remember(Propose(10, 12), new Outcome { Finished = { "", "" } });
        lane.Remember(Propose(14, 16), new Outcome { Finished = { "", "" } });

        Assert.Equal(skips, lane.HasFinished(Propose(first, second)));
    }

    private static Proposal Propose(long first, long second) =>
        new() { Fragments = { new ProposedFragment { Id = first }, new ProposedFragment { Id = second } } };
}
