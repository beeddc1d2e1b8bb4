using Weir.Protocol.Cluster;
using Weir.Routing.Cluster;
using Weir.Routing.Cluster.Membership;
using Weir.Routing.Delivery.Lanes;
using Weir.Routing.Delivery.Tailing;
using Weir.Routing.Foundation.Metrics;

namespace Weir.Routing.Tests.Cluster.Membership;

/// <summary>Nodes that know each other, in virtual time.</summary>
internal sealed class MembershipRig(int seed = 1)
{
    public ManualTime Time { get; } = new();

    public NodeNetwork Network { get; } = new();

    public MetricRegistry Metrics { get; } = new();

    public RecordingLog Log { get; } = new();

    /// <summary>The nodes that start from now on are hosts and writers of a fleet.</summary>
    public bool IsLinked { get; set; }

    public NodeEvents Events => field ??= new NodeEvents(Log, Metrics);

    public void Run(Func<Task> body)
    {
        var ended = new Schedule(seed).Run(Time, TimeSpan.FromHours(6), body);
        Assert.True(ended, "not done within six hours of virtual time");
    }

    public RigNode Start(string id, params string[] roles) => new(this, id, roles, isAlone: false);

    /// <summary>A node that is no member of a cluster.</summary>
    public RigNode StartAlone(string id) => new(this, id, ["agent", "writer"], isAlone: true);

    public Task WaitAsync(double seconds) => Task.Delay(TimeSpan.FromSeconds(seconds), Time);

    public double Skipped(string reason) => Metrics.Counter("weir_cluster_messages_skipped_total", "", "reason")
        .Series.Where(series => series.LabelValues.Contains(reason)).Sum(series => series.Value);
}

/// <summary>A node that does nothing but take part.</summary>
internal sealed class RigNode : INodeService
{
    private readonly CancellationTokenSource _stop = new();
    private readonly Task _run;

    public RigNode(MembershipRig rig, string id, string[] roles, bool isAlone)
    {
        Wire = rig.Network.Join(id);
        Pauses = new LanePauses(rig.Time);
        Taps = new LineTaps(rig.Time);
        Part = new Participation(
            new ParticipationParts(
                new NodeSelf(id, $"host-{id}", roles, "1.2.3", rig.Time.GetUtcNow()),
                isAlone ? null : Wire, () => Describe(), this, Pauses, Taps) { IsLinked = rig.IsLinked },
            rig.Events, rig.Time, new Random(1));
        _run = Part.RunAsync(_stop.Token);
    }

    public NodeNetwork.Wire Wire { get; }

    public Participation Part { get; }

    public LanePauses Pauses { get; }

    public LineTaps Taps { get; }

    public Func<NodeState> Describe { get; set; } = () => new NodeState();

    public Func<Request, CancellationToken, ValueTask<NodeAnswer>> Answer { get; set; } =
        (request, _) => ValueTask.FromResult(
            new NodeAnswer("", System.Text.Encoding.UTF8.GetBytes($"{request.WhatCase}")));

    /// <summary>Each node that it knows, with how that one is.</summary>
    public string Seen => string.Join(' ', Part.Members.All.Select(member => $"{member.Id}:{member.Condition}"));

    public string Writers => string.Join(' ', Part.Members.Writers);

    public ValueTask<NodeAnswer> AnswerAsync(Request request, CancellationToken cancel) => Answer(request, cancel);

    public async Task StopAsync()
    {
        _stop.Cancel();
        await _run;
    }

    /// <summary>It says nothing more, not even goodbye.</summary>
    public Task CrashAsync()
    {
        Wire.IsCut = true;
        return StopAsync();
    }
}
