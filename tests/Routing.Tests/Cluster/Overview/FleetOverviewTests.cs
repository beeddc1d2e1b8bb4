using Weir.Protocol.Cluster;
using Weir.Routing.Cluster.Membership;
using Weir.Routing.Cluster.Overview;
using Weir.Routing.Delivery.Lanes;
using Weir.Routing.Foundation.Faults;
using Weir.Support;
using LaneState = Weir.Protocol.Cluster.LaneState;

namespace Weir.Routing.Tests.Cluster.Overview;

/// <summary>Problems that concern another node than the one that is asked.</summary>
public sealed class FleetOverviewTests
{
    private static readonly DateTimeOffset Now = new(2026, 1, 2, 3, 4, 5, TimeSpan.Zero);

    [Theory]
    [InlineData("0.11.0+cb3b110", MemberCondition.Alive, true)]
    [InlineData("0.9.0", MemberCondition.Late, true)]
    [InlineData("0.11.0", MemberCondition.Left, false)]
    [InlineData("0.12.0+26b70f7", MemberCondition.Alive, false)]
    [InlineData("0.100.0", MemberCondition.Alive, false)]
    [InlineData("1.0.0-rc1", MemberCondition.Alive, false)]
    [InlineData("", MemberCondition.Alive, false)]
    [Provokes("node.upgrade_needed")]
    public void A_running_node_below_the_minimum_version_is_named(
        string version, MemberCondition condition, bool isNamed)
    {
        var other = Node("b") with { Condition = condition };
        other.State.Version = version;

        var problems = Of(Node("a"), other).Problems.Select(problem => (problem.Code, problem.Node));

        Assert.Equal(isNamed ? [("node.upgrade_needed", "b")] : [], problems);
    }

    [Theory]
    [InlineData("a", "correct its arguments, then `weir reload`; `weir nodes a` shows its details")]
    [InlineData("b", "correct its arguments, then `weir reload` (on b); `weir nodes b` shows its details")]
    [Trait("Kind", "Wording")]
    public void A_remedy_names_its_node(string name, string remedy)
    {
        Member[] members = [Node("a"), Node("b")];
        var fault = ReportedFaults.CreateFault("discovery.file.x", FaultLevel.Error);
        members.Single(member => member.Id == name).State.Faults.Add(fault);

        Assert.Equal(remedy, Assert.Single(Of(members).Problems).Remedy);
    }

    [Theory]
    [InlineData(true, "`weir reload` (on each writer): ")]
    [InlineData(false, "`weir reload` (on b): ")]
    [Trait("Kind", "Wording")]
    public void A_wrong_url_is_corrected_on_the_node_that_pushes(bool isWithheld, string remedy)
    {
        var fault = ReportedFaults.Answer(404, "").With(LaneErrors.Withheld, isWithheld);
        var host = Node("b");
        host.State.Lanes.Add(new LaneState
        {
            Destination = "loki.write.default", Endpoint = "eu", State = "misconfigured", BacklogFragments = 1,
            LastError = LaneErrors.GetText(fault), Fault = LaneErrors.Write(fault),
        });

        Assert.Contains(remedy, Assert.Single(Of(Node("a"), host).Problems).Remedy, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(true, 0)]
    [InlineData(false, 1)]
    public void A_lane_whose_first_retry_is_pending_is_no_problem(bool isFirst, int problems)
    {
        var host = Node("b");
        var fault = new FaultState { Code = "endpoint.timeout" };
        if (isFirst) fault.Facts[LaneErrors.FirstFailure] = "true";
        host.State.Lanes.Add(new LaneState
        {
            Destination = "loki.write.default", Endpoint = "eu", State = "retrying", BacklogFragments = 1,
            LastError = "status 408", Fault = fault,
        });

        Assert.Equal(problems, Of(Node("a"), host).Problems.Count);
    }

    [Fact]
    [Trait("Kind", "Wording")]
    public void What_waited_on_a_node_that_went_silent_is_told()
    {
        var gone = Node("b") with { Condition = MemberCondition.Gone };
        gone.State.Lanes.Add(new LaneState { BacklogBytes = 2048 });

        Assert.Matches(
            "; its last reported backlog was 2(.0)? KiB$", Assert.Single(Of(Node("a"), gone).Problems).Cause);
    }

    [Theory]
    [InlineData("retrying")]
    [InlineData("misconfigured")]
    [Trait("Kind", "Wording")]
    public void A_host_that_reaches_no_writer_has_its_own_remedy(string state)
    {
        var fault = LinkFaults.Unreachable.Create();
        var host = Node("a");
        host.State.Lanes.Add(new LaneState
        {
            Destination = "loki.write.default", Endpoint = "@writers", State = state, BacklogFragments = 1,
            LastError = LaneErrors.GetText(fault), Fault = LaneErrors.Write(fault),
        });

        var problem = Assert.Single(Of(host).Problems);

        Assert.Equal(
            ("lane loki.write.default → the writers", fault.Cause, fault.Remedy),
            (problem.Subject, problem.Cause, problem.Remedy));
    }

    [Fact]
    public void A_hint_of_a_source_that_reads_its_files_is_a_warning()
    {
        var node = Node("a");
        node.State.Faults.Add(ReportedFaults.CreateFault("loki.source.file.a", FaultLevel.Warning));

        var overview = Of(node);

        Assert.Equal((ProblemLevel.Warning, "1 component is degraded."), (overview.Level, overview.Sentence));
    }

    [Theory]
    [InlineData(1, "it is so")]
    [InlineData(3, "it is 5 min behind that of n1")]
    [Trait("Kind", "Wording")]
    public void A_wrong_clock_of_a_host_is_named_once(int nodesInView, string cause)
    {
        Member[] members = [.. Enumerable.Range(0, nodesInView).Select(number => Node($"n{number}"))];
        members[0].State.ClockMs -= 300_000;
        members[0].State.Faults.Add(ReportedFaults.CreateFault("cluster.clock", FaultLevel.Warning));

        var problem = Assert.Single(Of(members).Problems);

        Assert.Equal(("clock", cause), (problem.Subject, problem.Cause));
    }

    [Theory]
    [InlineData(1, "")]
    [InlineData(3, "33")]
    [InlineData(50, "10")]
    public void At_the_stream_limit_the_hosts_of_the_tenant_share_the_budget_of_a_label(int hosts, string budget)
    {
        Member[] members = [Node("writer"), Node("other"), .. Enumerable.Range(0, hosts).Select(i => Node($"h{i}"))];
        members[0].State.Roles.Add(NodeSelf.Writer);
        foreach (var member in members)
        {
            member.State.Lanes.Add(new LaneState
            {
                Destination = "loki.write.default", Endpoint = "loki", Tenant = member.Id == "other" ? "ads" : "shop",
            });
        }

        members[^1].State.Lanes[0].RefusedLately = 1;
        members[^1].State.Lanes[0].Fault = new FaultState { Code = "rejected.stream_limit" };

        var problem = Assert.Single(Of(members).Problems);

        Assert.Equal(budget, problem.Fault!["budget"]);
        Assert.Equal(hosts > 1, problem.Remedy.Contains($"max_values_per_label = {budget}", StringComparison.Ordinal));
    }

    [Theory]
    [InlineData("shop", "weir cluster limit shop 0")]
    [InlineData("a b", "weir cluster limit 'a b' 0")]
    public void The_remedy_for_a_limit_of_an_operator_removes_that_limit(string tenant, string command)
    {
        var gate = new TenantGate(new ManualTime(), () => 1) { PushedAs = tenant, Decided = new(1, 10, 0) };
        gate.Enter(10);
        var (_, _, fault) = gate.Enter(10);
        var writer = Node("writer");
        writer.State.Lanes.Add(new LaneState
        {
            Destination = "loki.write.default", Endpoint = "loki", State = "throttled", BacklogFragments = 1,
            OldestAgeMs = 600_000, Fault = LaneErrors.Write(fault!), LastError = LaneErrors.GetText(fault!),
        });

        var problem = Assert.Single(Of(writer).Problems);

        Assert.Contains(command, problem.Commands!);
        Assert.DoesNotContain("tenant_limits", problem.Cause, StringComparison.Ordinal);
    }

    private static ClusterOverview Of(params Member[] members) =>
        ClusterOverview.Of(members[0].Id, members, new LanePauses(new ManualTime()), Now, null);

    private static Member Node(string name) => new(
        name, Now, MemberCondition.Alive, Now, new NodeState { Name = name, ClockMs = Now.ToUnixTimeMilliseconds() });
}
