using Weir.Protocol.Cluster;
using Weir.Routing.Cluster.Membership;
using Weir.Routing.Cluster.Overview;
using Weir.Routing.Cluster.Writers;
using Weir.Routing.Delivery.Lanes;
using Weir.Routing.Foundation.Metrics;

namespace Weir.Routing.Tests.Cluster.Membership;

/// <summary>A writer loses the link to its peer, to which the host "far" reports. "near" reports to itself.</summary>
public sealed class LostWriterTests
{
    private readonly ManualTime _time = new();
    private readonly HostInventory _inventory;
    private readonly KnownWriters _peer;
    private readonly Members _members;

    public LostWriterTests()
    {
        var decisions = new Decisions(_time);
        _inventory = new HostInventory(decisions, _time);
        _peer = new KnownWriters(new() { Id = "peer", Name = "peer", Address = "p:1", IsExpected = true }, decisions);
        _members = new Members(
            new NodeSelf("w", "w", [NodeSelf.Writer], "1", _time.GetUtcNow()),
            new NodeEvents(new RecordingLog(), new MetricRegistry()), _time) { AreLinked = true };
        _inventory.Follow(_members);
        _inventory.NoteReady();
        _peer.Announce(_peer.Self, []);
        foreach (var host in (string[])["near", "far"])
            _inventory.Enrol(new Caller { Id = host, Name = host, Lifetime = HostLifetime.Permanent });
        foreach (var node in (string[])["peer", "near", "far"]) Hear(node);
        foreach (var node in (string[])["peer", "far"]) _members.Leave(Members.LossOf(node, 1, "peer"));
    }

    [Theory]
    [InlineData("nothing", "fleet.host_unknown", MemberCondition.Unknown)]
    [InlineData("the host reports", null, MemberCondition.Alive)]
    [InlineData("the peer returns", "fleet.host_missing", MemberCondition.Gone)]
    [InlineData("the peer is forgotten", "fleet.host_missing", MemberCondition.Gone)]
    [Provokes("fleet.host_unknown")]
    public void Its_hosts_are_unknown_until_there_is_news(string news, string? code, MemberCondition condition)
    {
        Pass(60);
        Assert.Equal("p:1", FindProblem("peer")!.Fault!["address"]);
        Assert.Equal(ProblemLevel.Error, FindProblem("far")!.Level);

        if (news == "the host reports") Hear("far");
        if (news == "the peer returns") Hear("peer");
        if (news == "the peer is forgotten") _peer.Forget(_peer.Self);
        Pass(news == "nothing" ? 7200 : 20);

        Assert.Equal(code, FindProblem("far")?.Code);
        Assert.Equal(condition, _members.Find("far")!.Condition);
    }

    [Theory]
    [InlineData(10, "fleet.host_unknown")]
    [InlineData(60, "fleet.host_missing")]
    public void An_own_host_is_missing_unless_all_nodes_were_lost_together(int secondsLater, string code)
    {
        Pass(secondsLater);
        _members.Leave(Members.LossOf("near", 1));
        Pass(60);

        Assert.Equal(code, FindProblem("near")?.Code);
    }

    private void Hear(string node) => _members.Take(new NodeMessage
    {
        From = node, StartedAtMs = 1,
        State = new NodeState { Name = node, Roles = { node == "peer" ? NodeSelf.Writer : NodeSelf.Agent } },
    }, 100);

    private void Pass(int seconds)
    {
        for (var second = 0; second < seconds; second++)
        {
            _time.Advance(TimeSpan.FromSeconds(1));
            _members.Expire();
        }
    }

    private Problem? FindProblem(string node) => ClusterOverview.Of(
        "w", new ClusterFacts(Roster.Read(_members), new LanePauses(_time), _time.GetUtcNow()))
        .AllProblems.SingleOrDefault(problem => problem.Node == node);
}
