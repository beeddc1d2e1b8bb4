using System.Collections.Concurrent;
using Google.Protobuf;
using Weir.Protocol.Cluster;
using Weir.Routing.Cluster.Membership;
using ClusterWatch = Weir.Protocol.Cluster.ClusterDecision.Types.ClusterWatch;
using HostRecord = Weir.Protocol.Cluster.ClusterDecision.Types.HostEnrolled;

namespace Weir.Routing.Cluster.Writers;

/// <summary>Remembers which hosts watch a Kubernetes cluster. The Helm chart's watcher is an ephemeral host, which
/// retires when it departs, but its cluster is still expected to be watched. Thread-safe.</summary>
/// <seealso href="docs/formats/fleet-protocol.md"/>
internal sealed class ClusterWatchers
{
    private const int ClustersMax = 16, IdLengthMax = 64;

    private readonly Decisions _decisions;

    /// <summary>Ids of the hosts whose record lists a watched Kubernetes cluster.</summary>
    private readonly ConcurrentDictionary<string, bool> _hosts = new(StringComparer.Ordinal);

    public ClusterWatchers(Decisions decisions)
    {
        _decisions = decisions;
        decisions.Expired += record => _hosts.TryRemove(record.Enrolled.Id, out _);
        decisions.Changed += decision =>
        {
            var id = decision.Enrolled?.Id ?? decision.Revoked?.Id;
            if (id is null) return;
            if (decisions.Find($"host/{id}")?.Enrolled?.Watch is null) _hosts.TryRemove(id, out _);
            else _hosts[id] = true;
        };
    }

    private List<ClusterDecision> Records =>
    [
        .. _hosts.Keys.Select(id => _decisions.Find($"host/{id}")).OfType<ClusterDecision>()
            .Where(record => record.Enrolled?.Watch is not null),
    ];

    /// <returns>The Kubernetes clusters to store in the host's record; null if it watches none.</returns>
    public static ClusterWatch? Update(ClusterWatch? before, Member host)
    {
        var report = ReadReport(host);
        var ids = report.Clusters.Where(cluster => cluster.HasId && cluster.Id.Length <= IdLengthMax)
            .Select(cluster => cluster.Id).Take(ClustersMax).ToList();
        // A host that runs with another configuration has given the cluster up on purpose.
        if (host.IsLive && report.Services is not null && report.Clusters.Count == 0) return null;
        // Keep the former cluster ids: a watcher reports none until it has reached its API server.
        if (ids.Count == 0) ids.AddRange(before?.Clusters ?? []);
        if (ids.Count == 0) return null;
        var isLost = !host.IsLive && host.Condition != MemberCondition.Left;
        var lostRunMs = isLost ? host.StartedAt.ToUnixTimeMilliseconds() : 0;
        return new ClusterWatch { Clusters = { ids }, LostRunMs = lostRunMs };
    }

    public bool Contains(string host) => _hosts.ContainsKey(host);

    /// <summary>Records which clusters the running hosts watch, and clears that for departed hosts that have a
    /// successor. The caller must hold the inventory's lock.</summary>
    public void Record(List<Member> running)
    {
        foreach (var host in running)
        {
            var stored = _decisions.Find($"host/{host.Id}");
            if (stored?.Enrolled?.Status == HostStatus.Alive) Replace(stored, Update(stored.Enrolled.Watch, host));
        }

        var departed = Records.Where(record => !running.Exists(host => host.Id == record.Enrolled.Id));
        foreach (var record in departed.Where(record => HasSuccessor(record.Enrolled, running))) Replace(record, null);
    }

    /// <returns>The watchers that are gone. One with a successor is listed until the next <see cref="Record"/>.
    /// </returns>
    public IEnumerable<LostWatcher> ListLost(Func<ClusterDecision, InventoryHost> describe)
    {
        foreach (var decision in Records)
        {
            var host = describe(decision);
            if (host.Status is HostStatus.Alive or HostStatus.Unknown) continue;
            var record = decision.Enrolled;
            var hasDied = record.Status == HostStatus.Alive || record.Watch.LostRunMs == record.StartedAtMs;
            yield return new LostWatcher(host.Id, host.Name, host.LastSeen ?? default, hasDied);
        }
    }

    private static HostReport ReadReport(Member node)
    {
        try
        {
            return HostReport.Parser.ParseFrom(node.State.Alerting?.HostReport ?? ByteString.Empty);
        }
        catch (InvalidProtocolBufferException)
        {
            return new HostReport();
        }
    }

    private bool HasSuccessor(HostRecord former, List<Member> running)
    {
        var later = Records.Select(record => record.Enrolled).Where(other => other.LastSeenMs > former.LastSeenMs)
            .Select(other => (other.Name, Watch: (ClusterWatch?)other.Watch));
        var current = running.Where(node => node.IsWriter || Contains(node.Id))
            .Select(node => (node.State.Name, Watch: Update(null, node)));
        var watched = later.Concat(current)
            .SelectMany(other => other.Watch?.Clusters ?? [], (other, id) => (other.Name, Id: id)).ToList();
        // If a cluster id is empty, match by host name. A watcher may lack the permission to read the id, and an
        // upgrade of the chart can change that.
        return former.Watch.Clusters.All(id => watched.Exists(other =>
            other.Id == id || (other.Name == former.Name && (id.Length == 0 || other.Id.Length == 0))));
    }

    /// <summary>Replaces the watched clusters in a host's record. The change is dated only 1 ms after the stored
    /// record, so that any change by another writer wins.</summary>
    private void Replace(ClusterDecision stored, ClusterWatch? watch)
    {
        if (Equals(watch, stored.Enrolled.Watch)) return;
        var record = new HostRecord(stored.Enrolled) { Watch = watch };
        _decisions.Merge(new ClusterDecision { AtMs = stored.AtMs + 1, Enrolled = record });
    }
}
