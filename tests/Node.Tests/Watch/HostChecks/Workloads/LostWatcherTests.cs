using Google.Protobuf;
using Weir.Node.Watch.Alerting.Evaluation;
using Weir.Protocol.Cluster;
using Weir.Routing.Cluster.Membership;
using Weir.Routing.Cluster.Overview;
using Weir.Routing.Cluster.Writers;
using Weir.Routing.Delivery.Lanes;
using Weir.Routing.Foundation.Metrics;
using Weir.Support;

namespace Weir.Node.Tests.Watch.HostChecks.Workloads;

/// <summary>A cluster stays expected when its watcher, an ephemeral host, goes.</summary>
public sealed class LostWatcherTests
{
    private readonly ClusterRig _rig = new(topics: "problems");
    private Decisions _decisions;
    private HostInventory _inventory = null!;
    private Members _members = null!;

    public LostWatcherTests()
    {
        _decisions = new Decisions(_rig.Time);
        RestartWriter();
        Hear("first", "one");
    }

    private List<Problem> Problems =>
    [
        .. ClusterOverview.Of("w", new ClusterFacts(Roster.Read(_members), new LanePauses(_rig.Time), _members.Now))
            .AllProblems.Where(problem => problem.Code == "kubernetes.watcher_missing"),
    ];

    [Theory]
    [InlineData("dies", 50, false)]
    [InlineData("dies", 60, true)]
    [InlineData("dies", 200_000, true)]
    [InlineData("dies with the writer", 60, true)]
    [InlineData("stops", 890, false)]
    [InlineData("stops", 900, true)]
    [InlineData("stops", 87_300, false)]
    [Provokes("kubernetes.watcher_missing")]
    public void The_status_warns_also_after_a_restart_of_the_writer(string end, int seconds, bool isProblem)
    {
        if (end == "dies") Lose();
        if (end == "stops") _members.Leave(new NodeMessage { From = "first", StartedAtMs = 1, Goodbye = new() });
        RestartWriter();

        _rig.Time.Advance(TimeSpan.FromSeconds(seconds));

        Assert.Equal(isProblem, Problems.Count > 0);
    }

    [Theory]
    [InlineData("second", "one", false)]
    [InlineData("second", "two", true)]
    [InlineData("second", null, true)]
    [InlineData("first", "one", false)]
    [InlineData("first", null, false)]
    public void Only_its_return_or_a_successor_for_its_cluster_ends_it(string host, string? cluster, bool stays)
    {
        Lose();
        _rig.Time.Advance(TimeSpan.FromMinutes(2));

        Hear(host, cluster);

        Assert.Equal(stays, Problems.Count > 0);
    }

    [Fact]
    public void The_message_follows_after_ten_minutes_and_forgetting_the_host_ends_the_problem()
    {
        Lose();
        for (var minute = 1; minute <= 10; minute++)
        {
            _rig.Time.Advance(TimeSpan.FromMinutes(1));
            var input = new RoundInput([], Problems, () => Roster.Read(_members));
            _rig.Alerts.Evaluate(new LogDestinations(new Dictionary<string, string>()), input);
            Assert.Equal(minute == 10, _rig.Alerts.List().Active.Any(alert => alert.FiredAt > 0));
        }

        _inventory.Forget("first");

        Assert.Empty(Problems);
    }

    private void RestartWriter()
    {
        var stored = _decisions.All;
        _decisions = new Decisions(_rig.Time);
        _inventory = new HostInventory(_decisions, _rig.Time);
        _members = new Members(
            new NodeSelf("w", "w", [NodeSelf.Writer], "1", _rig.Time.GetUtcNow()),
            new NodeEvents(new RecordingLog(), new MetricRegistry()), _rig.Time) { AreLinked = true };
        _inventory.Follow(_members);
        foreach (var decision in stored) _decisions.Merge(decision);
        _inventory.NoteReady();
    }

    /// <summary>A host connects before it has reached its API server.</summary>
    private void Hear(string id, string? cluster)
    {
        var report = new HostReport { Services = new() };
        if (cluster is not null) report.Clusters.Add(new ClusterReport { Id = cluster });
        _inventory.Enrol(new Caller { Id = id, Name = "events", Lifetime = HostLifetime.Ephemeral });
        foreach (var bytes in new[] { ByteString.Empty, report.ToByteString() })
        {
            var state = new NodeState { Name = "events", Roles = { NodeSelf.Agent }, Alerting = new() };
            state.Alerting.HostReport = bytes;
            _members.Take(new NodeMessage { From = id, StartedAtMs = 1, State = state }, 100);
        }

        _inventory.RecordWatchers();
    }

    private void Lose()
    {
        _members.Leave(Members.LossOf("first", 1));
        for (var second = 0; second <= MembershipLimits.GoneAfter.TotalSeconds; second++)
        {
            _rig.Time.Advance(TimeSpan.FromSeconds(1));
            _members.Expire();
        }
    }
}
