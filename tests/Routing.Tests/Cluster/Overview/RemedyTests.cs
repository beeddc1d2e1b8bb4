using Weir.Routing.Cluster.Membership;
using Weir.Routing.Delivery.Lanes;
using Weir.Support;
using static Weir.Routing.Tests.Cluster.Overview.ClusterOverviewTests;

namespace Weir.Routing.Tests.Cluster.Overview;

/// <summary>The remedy that the status derives from the text of an error.</summary>
public sealed class RemedyTests
{
    [Theory]
    [InlineData("cannot listen: Address already in use; retrying", "another process uses this port")]
    [InlineData("cannot listen: Address already in use; it is tried again", "another process uses this port")]
    [InlineData("cannot watch the Docker engine at tcp://a; retrying: timed out", "check that Docker is running")]
    [InlineData("logs: broker error; retrying; check the broker's log", "check the broker's log")]
    [Trait("Kind", "Wording")]
    public void A_retry_is_not_shown_as_the_remedy(string message, string remedy)
    {
        var node = NodeNamed("a");
        node.Unhealthy.Add($"loki.source.api.a: {message}");

        Assert.StartsWith(remedy, Assert.Single(Of(node).Problems).Remedy, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(true, "retrying", true)]
    [InlineData(false, "sending", false)]
    [InlineData(null, "sending", true)]
    [InlineData(null, "throttled", true)]
    [InlineData(null, "retrying", false)]
    public void Without_a_verdict_of_its_node_a_side_lane_has_a_storm_unless_it_fails(
        bool? isRise, string state, bool isStorm)
    {
        var storm = new Protocol.Cluster.StormState { Service = "shop", Streams = 1, BacklogBytes = 500 };
        if (isRise is not null) storm.IsRise = isRise.Value;
        var node = NodeNamed("a");
        node.Lanes.Add(Lane(state, "", 500, TimeSpan.Zero));
        node.Lanes[0].Storms.Add(storm);

        var view = new ClusterView(
            [new Member("a", default, MemberCondition.Alive, default, node)], new LanePauses(new ManualTime()));

        Assert.Equal(isStorm, Assert.Single(view.Lanes[0].Storms!).IsStorm);
    }

    [Theory]
    [InlineData("retrying", "password_file: Access to the path '/etc/weir/shop' is denied.", "no_credentials")]
    [InlineData("misconfigured", "status 401: unauthorized", "unauthorized")]
    public void A_credential_failure_names_the_local_fix(string state, string error, string code)
    {
        var node = NodeNamed("a");
        node.Lanes.Add(Lane(state, error, 500, TimeSpan.FromSeconds(2)));

        Assert.Equal($"endpoint.{code}", Assert.Single(Of(node).Problems).Code);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_set_aside_stream_has_its_own_remedy_unless_the_whole_lane_fails(bool isLaneFailing)
    {
        var node = NodeNamed("a");
        var aside = Lane("retrying", "{a=\"b\"} is set aside: status 500", 500, TimeSpan.FromMinutes(9));
        aside.Partition = int.MinValue;
        node.Lanes.Add(aside);
        if (isLaneFailing) node.Lanes.Add(Lane("retrying", "status 503", 500, TimeSpan.FromMinutes(2)));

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
        var lane = Lane("idle", error, 0, TimeSpan.Zero);
        lane.RefusedLately = 7;
        if (remedy == "`weir series`") lane.Destination = "prometheus.remote_write.default";
        node.Lanes.Add(lane);

        var overview = Of(node);

        Assert.Equal("Endpoints rejected 7 entries in the last 5 minutes.", overview.Sentence);
        Assert.Contains(remedy, Assert.Single(overview.Problems).Remedy, StringComparison.Ordinal);
    }
}
