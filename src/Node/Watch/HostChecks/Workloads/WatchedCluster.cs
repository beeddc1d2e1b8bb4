using System.Text.Json;
using Weir.Node.Watch.HostChecks.Model;
using Weir.Node.Watch.HostChecks.Workloads.Facts;
using Weir.Protocol.Cluster;
using Weir.Routing.Foundation.Faults;

namespace Weir.Node.Watch.HostChecks.Workloads;

/// <summary>The cluster has more objects than the watcher keeps.</summary>
internal sealed class ClusterTooLargeException : Exception;

/// <summary>The immutable result of one review of the cluster.</summary>
internal sealed record ClusterSnapshot(
    List<WorkloadState> States, ClusterReport Report, List<Deploy> Rollouts, List<Fault> AgentFaults,
    DateTimeOffset? NextAlertAt);

/// <summary>Owns the known state of a cluster, which many watches write and other threads read. Thread-safe.</summary>
internal sealed class WatchedCluster
{
    /// <summary>A review is reused for this long, so that the reads for one report or one request share it.</summary>
    private const long ReviewAgeMsMax = 1000;

    private readonly Lock _gate = new();
    private readonly ClusterTable _table = new();
    private readonly PlatformContext _context;
    private readonly ClusterReview _review;
    private readonly AgentRules? _agents;
    private readonly int _objectsMax;
    private ClusterSnapshot _snapshot = new([], new ClusterReport(), [], [], null);
    private long _reviewedAt;

    /// <param name="agents">The agents' DaemonSet; null disables the check of the agents.</param>
    public WatchedCluster(PlatformContext context, ObjectKey? agents, int objectsMax)
    {
        _context = context;
        _objectsMax = objectsMax;
        // Round the start time down, because Kubernetes' timestamps have whole seconds.
        _review = new ClusterReview(_table, context.StartedAt.ToUnixTimeSeconds() * TimeSpan.MillisecondsPerSecond);
        _agents = agents is null ? null : new AgentRules(agents.Value);
    }

    /// <summary>The result of the last review.</summary>
    public ClusterSnapshot Snapshot => Volatile.Read(ref _snapshot);

    private long Now => _context.Time.GetUtcNow().ToUnixTimeMilliseconds();

    /// <exception cref="ClusterTooLargeException">The limit is reached.</exception>
    public void Put(ObjectKey key, JsonElement json)
    {
        lock (_gate)
        {
            if (!_table.Put(key, json, Now)) return;
            if (_table.Count > _objectsMax) throw new ClusterTooLargeException();
        }

        NoteChange();
    }

    public void Remove(ObjectKey key)
    {
        lock (_gate) _table.Remove(key);
        if (key.Kind != Kinds.Event) NoteChange();
    }

    /// <inheritdoc cref="ClusterTable.Retain"/>
    public void Retain(string kind, string space, HashSet<ObjectKey> listed)
    {
        lock (_gate) _table.Retain(kind, space, listed);
    }

    public void NoteChange()
    {
        lock (_gate) _reviewedAt = 0;
        _context.Changed.Set();
    }

    /// <summary>Whether the watch has received that generation of the object, or a later one.</summary>
    public bool Knows(ControllerFacts fresh)
    {
        lock (_gate)
        {
            var known = _table.FindController(fresh.Key);
            return known?.Uid == fresh.Uid && known.Generation >= fresh.Generation;
        }
    }

    public List<ServiceEvent> ListWarnings()
    {
        lock (_gate) return [.. WorkloadInstances.ListWarnings(_table)];
    }

    /// <param name="watches">The watches that feed this cluster.</param>
    public ClusterSnapshot Review(IReadOnlyList<ResourceWatch> watches)
    {
        lock (_gate)
        {
            var now = Now;
            if (Math.Abs(now - _reviewedAt) < ReviewAgeMsMax) return _snapshot;
            _reviewedAt = now;
            var coverage = watches.Where(watch => watch.Kind != Kinds.Node).GroupBy(watch => watch.Namespace)
                .ToDictionary(same => same.Key, same => GetCoverage([.. same]));
            _review.Update(coverage, now);
            var knowsNodes = watches.Any(watch => watch.Kind == Kinds.Node && watch.IsCurrent);
            var faults = (knowsNodes ? ReviewAgents(coverage, now) : null) ?? _snapshot.AgentFaults;
            var rollouts = _review.States.SelectMany(state => state.Workload.History.Rollouts).ToList();
            _snapshot = new ClusterSnapshot(_review.States, _review.Report, rollouts, faults, _review.NextAlertAt);
            return _snapshot;
        }
    }

    private static Coverage GetCoverage(List<ResourceWatch> watches)
    {
        // Treat the namespace as not up to date until the lists of its pods and their owners have succeeded or failed.
        // Before that, a pod could be assigned to the wrong workload.
        if (watches.Exists(watch => watch is { IsListed: false, Fault: null, Kind: not Kinds.Event }))
            return Coverage.None;
        var coverage = Coverage.All;
        foreach (var watch in watches.Where(watch => !watch.IsCurrent))
        {
            if (watch.Kind == Kinds.Pod) coverage &= ~Coverage.Pods;
            if (Kinds.Apps.Contains(watch.Kind)) coverage &= ~Coverage.Apps;
            if (Kinds.Batch.Contains(watch.Kind)) coverage &= ~Coverage.Batch;
        }

        return coverage;
    }

    /// <returns>Null if the agents' state is unknown.</returns>
    private List<Fault>? ReviewAgents(Dictionary<string, Coverage> coverage, long now)
    {
        if (_agents is null) return null;
        var covered = ClusterReview.FindCoverage(coverage, _agents.DaemonSet.Namespace);
        if (!covered.HasFlag(Coverage.Pods | Coverage.Apps)) return null;
        var state = _review.States.Find(state => state.Workload.Key == _agents.DaemonSet);
        return _agents.Review(state?.Workload, _table.Nodes, now);
    }
}
