using Weir.Routing.Cluster.Membership;
using Weir.Routing.Delivery.Lanes;
using Weir.Routing.Foundation.Faults;
using Weir.Support;
using static Weir.Routing.Tests.Cluster.Overview.ClusterOverviewTests;
using static Weir.Routing.Tests.Cluster.Overview.ReportedFaults;

namespace Weir.Routing.Tests.Cluster.Overview;

/// <summary>The remedy that the status derives from the fault of a lane.</summary>
public sealed class RemedyTests
{
    [Theory]
    [InlineData(true, "retrying")]
    [InlineData(false, "sending")]
    public void The_node_decides_whether_a_side_lane_has_a_storm(bool isRise, string state)
    {
        var storm = new Protocol.Cluster.StormState
        {
            Service = "shop", Streams = 1, BacklogBytes = 500, IsRise = isRise,
        };
        var node = NodeNamed("a");
        node.Lanes.Add(Lane(state, null, 500, TimeSpan.Zero));
        node.Lanes[0].Storms.Add(storm);

        var view = new ClusterView(
            [new Member("a", default, MemberCondition.Alive, default, node)], new LanePauses(new ManualTime()));

        Assert.Equal(isRise, Assert.Single(view.Lanes[0].Storms!).IsRise);
    }

    [Theory]
    [InlineData("retrying", 0, "no_credentials")]
    [InlineData("misconfigured", 401, "unauthorized")]
    public void A_credential_failure_names_the_local_fix(string state, int status, string code)
    {
        var node = NodeNamed("a");
        var fault = Answer(status, "denied", status == 0 ? EndpointFaults.NoCredentials : null);
        node.Lanes.Add(Lane(state, fault, 500, TimeSpan.FromSeconds(2)));

        Assert.Equal($"endpoint.{code}", Assert.Single(Of(node).Problems).Code);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_set_aside_stream_has_its_own_remedy_unless_the_whole_lane_fails(bool isLaneFailing)
    {
        var node = NodeNamed("a");
        var aside = Lane("retrying", Answer(500, "", partition: int.MinValue), 500, TimeSpan.FromMinutes(9));
        aside.Partition = int.MinValue;
        node.Lanes.Add(aside);
        if (isLaneFailing) node.Lanes.Add(Lane("retrying", Answer(503, ""), 500, TimeSpan.FromMinutes(2)));

        var code = Assert.Single(Of(node).Problems).Code;

        Assert.Equal(isLaneFailing ? "endpoint.server_error" : "endpoint.stream_set_aside", code);
    }

    [Theory]
    [InlineData("status 400: entry for stream '{a=\"b\"}' has timestamp too new: 2027-01-01T00:00:00Z", "is ahead")]
    [InlineData("status 400: entry for stream '{a=\"b\"}' has timestamp too old: 2020-01-01T00:00:00Z", "_max_age")]
    [InlineData("status 400: entry too far behind, oldest acceptable timestamp is: 2027-01-01", "time_sharding")]
    [InlineData("status 400: max entry size 262144 bytes exceeded", "`weir deadletters resend --all`")]
    [InlineData("status 400: per-user series limit of 2600 exceeded", "`weir series`")]
    [InlineData("status 400: tenant ID 'a b' contains unsupported character ' '", "change the tenant id")]
    [Trait("Kind", "Wording")]
    public void Refused_entries_say_what_helps(string error, string remedy)
    {
        var node = NodeNamed("a");
        var lane = Lane("idle", Rejection(error), 0, TimeSpan.Zero);
        lane.RefusedLately = 7;
        if (remedy == "`weir series`") lane.Destination = "prometheus.remote_write.default";
        node.Lanes.Add(lane);

        var overview = Of(node);

        Assert.Equal("Endpoints rejected 7 entries in the last 5 minutes.", overview.Sentence);
        Assert.Contains(remedy, Assert.Single(overview.Problems).Remedy, StringComparison.Ordinal);
    }
}
