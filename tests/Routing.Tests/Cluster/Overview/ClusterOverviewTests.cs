using Weir.Protocol.Cluster;
using Weir.Routing.Cluster.Membership;
using Weir.Routing.Cluster.Overview;
using Weir.Routing.Delivery.Lanes;
using Weir.Routing.Delivery.Ledger;
using Weir.Routing.Foundation.Faults;
using Weir.Routing.Foundation.Ports;
using Weir.Support;
using static Weir.Routing.Tests.Cluster.Overview.ReportedFaults;

namespace Weir.Routing.Tests.Cluster.Overview;

/// <summary>From what nodes say of themselves to one sentence and the problems with their remedies.</summary>
public sealed class ClusterOverviewTests
{
    internal static readonly DateTimeOffset Now = new(2026, 1, 2, 3, 4, 5, TimeSpan.Zero);

    [Fact]
    public void A_node_that_has_not_answered_qualifies_the_sentence() =>
        Assert.NotEqual(Of(NodeNamed("a")).Sentence, Of(Lines() with { IsPartial = true }, NodeNamed("a")).Sentence);

    [Fact]
    public void The_worst_kind_makes_the_sentence_and_the_others_are_counted()
    {
        var node = NodeNamed("a");
        node.Lanes.Add(Lane("misconfigured", Answer(401, "who?"), 1 << 30, TimeSpan.FromMinutes(6)));
        node.Lanes.Add(Lane("retrying", Refused, 1 << 28, TimeSpan.FromMinutes(2), "b"));
        node.Faults.Add(CreateFault("discovery.relabel.c", FaultLevel.Warning));

        var overview = Of(node);

        Assert.Equal(
            "Loki rejects Weir's credentials, and other deliveries are delayed too. 1.3 GiB of data is waiting on "
            + "disk, and none is lost; 1 more problem.", overview.Sentence);
        Assert.Equal(
            [ProblemLevel.Error, ProblemLevel.Error, ProblemLevel.Warning],
            overview.Problems.Select(problem => problem.Level));
    }

    [Theory]
    [InlineData("sending", "Endpoints rejected 7 entries in the last 5 minutes.")]
    [InlineData("retrying", "Delivery to Loki is failing. 500 bytes of data is waiting on disk.")]
    public void A_lane_that_refuses_entries_and_takes_others_owes_nothing(string state, string expected)
    {
        var node = NodeNamed("a");
        var fault = state == "sending" ? Rejection("status 400: too long") : Answer(400, "too long");
        var lane = Lane(state, fault, 500, TimeSpan.FromSeconds(2));
        lane.RefusedLately = 7;
        node.Lanes.Add(lane);

        Assert.Equal(expected, Of(node).Sentence);
    }

    [Theory]
    [InlineData(59, 0)]
    [InlineData(60, 1)]
    public void A_tenant_that_is_throttled_for_long_is_named(int seconds, int problems)
    {
        var node = NodeNamed("a");
        node.Lanes.Add(Lane("throttled", Answer(429, "slow down"), 500, TimeSpan.FromSeconds(seconds), "acme"));

        Assert.Equal(problems, Of(node).Problems.Count);
    }

    [Theory]
    [InlineData(401, "unauthorized", null, "misconfigured", "user, password or token")]
    [InlineData(404, "page not found", null, "misconfigured", "/loki/api/v1/push")]
    [InlineData(0, "Connection refused (loki:3100)", "refused", "retrying", "that the server is running")]
    [InlineData(429, "Maximum active stream limit exceeded", null, "throttled", "cardinality_guard")]
    [InlineData(503, "ingester is down", null, "retrying", "server's log")]
    [InlineData(404, "no queries here", "lookup", "retrying", "without checking for duplicates")]
    [Trait("Kind", "Wording")]
    public void A_lane_says_what_the_endpoint_answered_and_what_helps(
        int status, string detail, string? failure, string state, string remedy)
    {
        var kind = failure switch
        {
            "refused" => EndpointFaults.ConnectionRefused,
            "lookup" => EndpointFaults.LookupFailed,
            _ => null,
        };
        var node = NodeNamed("a");
        node.Lanes.Add(Lane(state, Answer(status, detail, kind), 100, TimeSpan.FromMinutes(2), "acme"));

        var problem = Assert.Single(Of(node).Problems);

        Assert.Equal(("a", "lane loki.write.default → loki:3100 (tenant acme)"), (problem.Node, problem.Subject));
        Assert.Contains(status > 0 ? $"status {status}: {detail}" : detail, problem.Cause, StringComparison.Ordinal);
        Assert.Contains(remedy, problem.Remedy, StringComparison.Ordinal);
        Assert.Equal($"lanes/{LanePauses.IdOf("loki.write.default", "loki:3100#acme", "acme")}", problem.Link);
        Assert.Equal(Now - TimeSpan.FromMinutes(2), problem.Since);
    }

    [Fact]
    public void A_fault_that_follows_from_another_problem_is_left_out()
    {
        var node = NodeNamed("a");
        node.Faults.Add(CreateFault("loki.source.file.app", FaultLevel.Error));
        node.Faults.Add(FaultMessages.Write(ComponentFaults.Blocked.Create(), "loki.source.journal.j"));
        node.Lanes.Add(Lane("retrying", Refused, 10, TimeSpan.FromSeconds(2)));
        node.Faults.Add(FaultMessages.Write(DestinationFaults.LaneFailing.Create("loki:3100"), "loki.write.default"));

        var overview = Of(node);

        Assert.Equal("1 component is unhealthy; 1 more problem.", overview.Sentence);
        Assert.Equal(Now, overview.Problems[0].Since);
    }

    [Fact]
    public void A_file_that_is_gone_is_less_urgent_than_a_node_that_is()
    {
        var node = NodeNamed("a");
        node.Faults.Add(CreateFault("loki.source.file.app", FaultLevel.Warning));
        Member[] members =
        [
            new("a", Now, MemberCondition.Alive, Now, node), new("b", Now, MemberCondition.Gone, Now, NodeNamed("b")),
        ];

        Assert.Equal(
            "1 node went silent; 1 more problem.",
            ClusterOverview.Of("a", members, new LanePauses(new ManualTime()), Now, null).Sentence);
    }

    [Fact]
    [Trait("Kind", "Wording")]
    public void A_full_spool_stands_before_all_else()
    {
        var node = NodeNamed("a");
        var full = new FaultState
        {
            Code = "test.full", Level = (int)FaultLevel.Error,
            Cause = "its disk is full, 0 MiB are free: sources are blocked", Remedy = "free space on the disk",
        };
        node.Spool = new SpoolState { Faults = { full } };
        node.Faults.Add(CreateFault("loki.source.file.app", FaultLevel.Error));

        var overview = Of(node);

        Assert.Equal(
            "The spool of 1 node is unhealthy: its disk is full, 0 MiB are free: sources are blocked; 1 more problem.",
            overview.Sentence);
        Assert.Equal(("spool", "free space on the disk"), (overview.Problems[0].Link, overview.Problems[0].Remedy));
    }

    [Fact]
    [Provokes("broker.no_writer", "broker.shards_unowned")]
    public void Shards_without_an_owner_name_what_is_missing()
    {
        var agent = NodeNamed("a");
        agent.ShardCount = 4;
        agent.Destinations.Add(new DestinationState { Id = "loki.write.default" });

        var overview = Of(agent);

        Assert.Equal("4 shards have no owner.", overview.Sentence);
        Assert.Equal("broker.no_writer", Assert.Single(overview.Problems).Code);
        agent.Roles.Add(NodeSelf.Writer);
        agent.Destinations[0].Endpoints.Add("loki");
        Assert.Equal("broker.shards_unowned", Assert.Single(Of(agent).Problems).Code);
    }

    [Fact]
    public void Without_the_broker_no_owner_is_heard_of_and_the_broker_alone_is_named()
    {
        var writer = NodeNamed("a");
        writer.ShardCount = 4;
        writer.Destinations.Add(new DestinationState { Id = "loki.write.default" });
        LoseBroker(writer);

        var problem = Assert.Single(Of(writer).Problems);

        Assert.Equal("broker.unreachable", problem.Code);
    }

    /// <summary>It becomes the broker's problem when it lasts.</summary>
    [Fact]
    [Trait("Kind", "Wording")]
    public void A_node_that_has_just_lost_its_broker_does_not_judge_shards_and_says_what_helps()
    {
        var agent = NodeNamed("a");
        agent.ShardCount = 4;
        agent.Destinations.Add(new DestinationState { Id = "loki.write.default" });
        agent.Broker = new BrokerState { LastError = "wrong password; check it", TroubledSinceMs = 1 };
        var fault = BrokerFaults.CredentialsRejected.Create();
        var lane = Lane("retrying", fault, 500, TimeSpan.FromSeconds(2));
        lane.Endpoint = LaneKey.Broker;
        agent.Lanes.Add(lane);

        var problem = Assert.Single(Of(agent).Problems);

        Assert.Equal((fault.Code, fault.Remedy), (problem.Code, problem.Remedy));
    }

    [Fact]
    [Trait("Kind", "Wording")]
    public void The_same_trouble_of_many_nodes_is_one_problem()
    {
        NodeState[] nodes = [.. Enumerable.Range(0, 5).Select(i =>
        {
            var node = NodeNamed($"n{i}");
            LoseBroker(node);
            return node;
        })];

        var overview = Of(nodes);

        Assert.Equal("5 nodes cannot publish to the broker: new data stays in the spools.", overview.Sentence);
        var problem = Assert.Single(overview.Problems);
        Assert.Equal(("n0", 4), (problem.Node, problem.MoreNodes));
    }

    [Fact]
    [Provokes("clock.differs")]
    public void A_clock_that_differs_from_the_others_is_named()
    {
        NodeState[] nodes = [NodeNamed("a"), NodeNamed("b"), NodeNamed("c")];
        nodes[1].ClockMs -= (long)TimeSpan.FromMinutes(5).TotalMilliseconds;

        var problem = Assert.Single(Of(nodes).Problems);

        Assert.Equal(("b", "clock.differs", "300"), (problem.Node, problem.Code, problem.Fault!["behind"]));
    }

    [Fact]
    [Provokes("node.silent")]
    public void A_node_that_went_silent_is_a_problem_and_one_that_left_is_none()
    {
        MemberCondition[] conditions = [MemberCondition.Alive, MemberCondition.Gone, MemberCondition.Left];
        var members = conditions.Select((condition, i) =>
            new Member($"n{i}", Now, condition, Now, NodeNamed($"n{i}"))).ToList();

        var overview = ClusterOverview.Of("n0", members, new LanePauses(new ManualTime()), Now, null);

        Assert.Equal("1 node went silent.", overview.Sentence);
        Assert.Equal([("node.silent", "nodes/n1")], overview.Problems.Select(one => (one.Code, one.Link)));
    }

    [Theory]
    [InlineData(0, "abc")]
    [InlineData(1, "abc", "abc")]
    [InlineData(2, "a", "ab", "b")]
    public void A_node_counts_once_however_many_of_its_lanes_have_the_problem(int more, params string[] lanesByNode)
    {
        NodeState[] nodes = [.. lanesByNode.Select((lanes, i) =>
        {
            var node = NodeNamed($"n{i}");
            foreach (var suffix in lanes)
            {
                node.Lanes.Add(Lane("retrying", Refused, 5, TimeSpan.FromMinutes(2)));
                node.Lanes[^1].Endpoint += $"#{suffix}";
            }

            return node;
        })];

        Assert.Equal(more, Assert.Single(Of(nodes).Problems).MoreNodes);
    }

    [Fact]
    public void One_outage_is_one_problem_that_lists_its_tenants()
    {
        var node = NodeNamed("a");
        foreach (var tenant in (string[])["shop", "acme"])
            node.Lanes.Add(Lane("retrying", Refused, 5, TimeSpan.FromMinutes(2), tenant));
        node.Lanes.Add(Lane("misconfigured", Answer(401, "no such user"), 5, TimeSpan.FromMinutes(2), "other"));

        var overview = Of(node);

        var outage = Assert.Single(overview.Problems, problem => problem.Code == "endpoint.connection_refused");
        Assert.Equal(["acme", "shop"], outage.Tenants);
        Assert.EndsWith("loki:3100 (tenants acme, shop)", outage.Subject, StringComparison.Ordinal);
        Assert.Equal((2, 3), (overview.Problems.Count, overview.AllProblems.Count));
    }

    internal static ClusterOverview Of(params NodeState[] nodes) => Of(null, nodes);

    internal static ClusterOverview Of(RecentLines? lines, params NodeState[] nodes) => ClusterOverview.Of(
        nodes[0].Name, [.. nodes.Select(node => new Member(node.Name, Now, MemberCondition.Alive, Now, node))],
        new LanePauses(new ManualTime()), Now, lines);

    internal static RecentLines Lines(params LedgerBalance[] sources) => new(Now.AddMinutes(-74), Now, sources);

    private static Fault Refused => Answer(0, "Connection refused (x:1)", EndpointFaults.ConnectionRefused);

    private static void LoseBroker(NodeState node)
    {
        node.Broker = new BrokerState { LastError = "refused", TroubledSinceMs = 1 };
        node.Faults.Add(FaultMessages.Write(BrokerFaults.Unreachable.Create(), "cluster.broker"));
    }

    internal static NodeState NodeNamed(string name) => new()
    {
        Name = name,
        ClockMs = Now.ToUnixTimeMilliseconds(),
        Spool = new SpoolState { IsHealthy = true, BytesMax = 1000 },
    };

    internal static Protocol.Cluster.LaneState Lane(
        string state, Fault? fault, long waiting, TimeSpan age, string tenant = "") => new()
    {
        Destination = "loki.write.default",
        Endpoint = tenant.Length > 0 ? $"loki:3100#{tenant}" : "loki:3100",
        Tenant = tenant,
        PushedAs = tenant,
        State = state,
        LastError = fault is null ? "" : LaneErrors.GetText(fault),
        Fault = fault is null ? null : LaneErrors.Write(fault),
        BacklogFragments = 1,
        BacklogBytes = waiting,
        OldestAgeMs = (long)age.TotalMilliseconds,
    };
}
