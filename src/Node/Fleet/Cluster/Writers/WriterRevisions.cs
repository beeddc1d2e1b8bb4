using Weir.Node.Fleet.Cluster.Hosts;
using Weir.Protocol.Cluster;
using Weir.Routing.Cluster;
using Weir.Routing.Cluster.Membership;
using Weir.Routing.Cluster.Writers;
using Weir.Routing.Foundation.Faults;
using Weir.Routing.Foundation.Ports;
using Weir.Routing.Rollouts;

namespace Weir.Node.Fleet.Cluster.Writers;

/// <summary>Assembles the parts with which a writer stores revisions and rolls them out.</summary>
internal sealed class WriterRevisions
{
    /// <summary>How long <c>weir status</c> mentions an automatic rollback.</summary>
    private static readonly TimeSpan RollbackShownFor = TimeSpan.FromHours(1);

    private readonly RolloutLog _log;
    private readonly RevisionStore _store;
    private readonly RevisionSync _sync;
    private readonly RolloutCoordinator _coordinator;
    private readonly WriterCluster _cluster;
    private readonly Task _ready;
    private readonly TimeProvider _time;
    private readonly DateTimeOffset _startedAt;
    private volatile Members? _members;

    /// <param name="folder">The folder of the writer's membership.</param>
    public WriterRevisions(
        string folder, Decisions decisions, DecisionSync sync, JournalHealth journal, KnownWriters writers,
        WriterCluster cluster, WriterCalls calls, IProcessLog log, TimeProvider time)
    {
        (_cluster, _ready, _time, _startedAt) = (cluster, sync.Ready, time, time.GetUtcNow());
        _log = new RolloutLog(decisions, time);
        _store = new RevisionStore(Path.Combine(folder, "revisions"), time);
        _sync = new RevisionSync(_store, _log, journal, writers, calls, time);
        _coordinator = new RolloutCoordinator(_log, sync, journal, _store, _sync, log, time);
        cluster.Starting += system =>
            system.ActorOf(RolloutSingleton.CreateManagerProps(system, _coordinator), RolloutSingleton.Role);
        writers.Changed += _sync.Wake;
        _log.Changed += _sync.Wake;
        _log.Changed += _coordinator.Wake;
        journal.Recovered += _coordinator.Wake;
    }

    /// <summary>Why the writer is not ready, or "". It needs the revisions first, because an operator may remove the
    /// other writers as soon as it is ready.</summary>
    public string Unready => _sync.IsReady ? "" : "the writer is fetching the configuration revisions";

    public Revision? FindCurrent() => _store.Find(RolloutLog.GetStable(_log.Latest).Revision);

    public RevisionService CreateService(WriterDoor door) => new(door, _store, _sync, _coordinator);

    public ConfigRoutes CreateRoutes(Directories directories) =>
        new(_log, _store, _sync, _cluster, directories, () => _members, _time);

    /// <param name="start">Starts a supervised loop with a name.</param>
    public void Start(Participation cluster, Action<string, Func<CancellationToken, Task>> start)
    {
        _members = cluster.Members;
        cluster.Members.ManagedHostChanged += _coordinator.Wake;
        start("revisions", async cancel =>
        {
            await _ready.WaitAsync(cancel);
            await _sync.RunAsync(cancel);
        });
        start("rollouts", async cancel =>
        {
            await _ready.WaitAsync(cancel);
            await _coordinator.RunAsync(cluster, cancel);
        });
    }

    /// <returns>The problem for <c>weir status</c>; null if there is none.</returns>
    public Fault? FindProblem()
    {
        if (_coordinator is { IsActive: true, HostAhead: { } host } && _log.Latest?.State != RolloutState.Running)
            return RolloutFaults.UnknownRollout.Create(host) with { Since = _startedAt };

        if (_log.Latest is not { } latest) return null;
        var since = DateTimeOffset.FromUnixTimeMilliseconds(latest.Id);
        var needed = latest.State == RolloutState.RolledBack ? latest.PreviousRevision : latest.Revision;
        if (_sync.Missing.Contains(needed))
            return RolloutFaults.FilesMissing.Create(Revision.Shorten(needed)) with { Since = since };

        var hasFailed = latest is { State: RolloutState.RolledBack, IsCancelled: false }
            && _time.GetUtcNow() - since < RollbackShownFor;
        var kind = hasFailed ? RolloutFaults.RolledBack : RolloutPolicy.IsPaused(latest) ? RolloutFaults.Paused : null;
        return _coordinator.IsActive && kind is not null ? kind.Create($"{latest.Number}") with { Since = since }
            : null;
    }
}
