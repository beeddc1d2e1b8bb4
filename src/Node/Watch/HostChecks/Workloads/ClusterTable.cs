using System.Text.Json;
using System.Text.RegularExpressions;
using Weir.Node.Watch.HostChecks.Workloads.Facts;

namespace Weir.Node.Watch.HostChecks.Workloads;

/// <summary>The objects of a cluster, and the workloads that they belong to. It does no I/O, and its owner locks it.
/// </summary>
internal sealed partial class ClusterTable
{
    /// <summary>The limit on warning events. When it is reached, the older half is dropped. The events are still
    /// delivered as lines.</summary>
    private const int WarningsMax = 5000;

    private readonly Dictionary<ObjectKey, PodFacts> _pods = [];
    private readonly Dictionary<ObjectKey, ControllerFacts> _controllers = [];
    private readonly Dictionary<ObjectKey, NodeFacts> _nodes = [];
    private readonly Dictionary<ObjectKey, WarningFacts> _warnings = [];
    private readonly Dictionary<ObjectKey, WorkloadHistory> _histories = [];

    /// <summary>The number of objects, without the warnings, which have their own limit.</summary>
    public int Count => _pods.Count + _controllers.Count + _nodes.Count;

    public IEnumerable<NodeFacts> Nodes => _nodes.Values;

    public IEnumerable<WarningFacts> Warnings => _warnings.Values;

    public ControllerFacts? FindController(ObjectKey? key) =>
        key is null ? null : _controllers.GetValueOrDefault(key.Value);

    public NodeFacts? FindNode(string name) => _nodes.GetValueOrDefault(new ObjectKey(Kinds.Node, "", name));

    /// <returns>False if the update cannot change any finding, as with a node's heartbeat.</returns>
    public bool Put(ObjectKey key, JsonElement json, long now)
    {
        switch (key.Kind)
        {
            case Kinds.Pod:
                _pods[key] = PodFacts.Read(key, json, _pods.GetValueOrDefault(key));
                // Record an eviction at once, because StatefulSets and DaemonSets delete an evicted pod.
                if (_pods[key].EvictedAt > 0) GetHistory(FindTopOwner(_pods[key])).Evictions.Note(_pods[key]);
                return true;
            case Kinds.Node:
                var before = _nodes.GetValueOrDefault(key);
                _nodes[key] = NodeFacts.Read(key, json);
                return _nodes[key] != before;
            case Kinds.Event:
                if (_warnings.Count >= WarningsMax) RemoveOlderWarnings();
                _warnings[key] = WarningFacts.Read(json);
                return _warnings[key].IsEvidence;
            default:
                var controller = ControllerFacts.Read(key, json);
                _controllers[key] = controller;
                // Update the workload's history at once, because a Job can be deleted in the second in which it ends.
                if (key.Kind != Kinds.ReplicaSet) GetHistory(FindTopOwner(key)).Note(controller, now);
                return true;
        }
    }

    public void Remove(ObjectKey key)
    {
        _pods.Remove(key);
        _controllers.Remove(key);
        _nodes.Remove(key);
        _warnings.Remove(key);
    }

    /// <summary>Removes the objects that a new list no longer has.</summary>
    /// <param name="space">"" for all namespaces.</param>
    public void Retain(string kind, string space, HashSet<ObjectKey> listed)
    {
        var known = _pods.Keys.Concat(_controllers.Keys).Concat(_nodes.Keys).Concat(_warnings.Keys)
            .Where(key => key.Kind == kind && (space.Length == 0 || key.Namespace == space));
        foreach (var key in known.Where(key => !listed.Contains(key)).ToList()) Remove(key);
    }

    /// <summary>Groups all objects, and forgets the history of the workloads that are gone.</summary>
    public List<Workload> GroupWorkloads()
    {
        AddProbeKills();
        var workloads = new Dictionary<ObjectKey, Workload>();
        foreach (var controller in _controllers.Values.Where(controller => !controller.IsDeleted))
        {
            var workload = GetWorkload(FindTopOwner(controller.Key));
            if (workload.Key != controller.Key) workload.Children.Add(controller);
        }

        foreach (var pod in _pods.Values) GetWorkload(FindTopOwner(pod)).Pods.Add(pod);
        foreach (var warning in _warnings.Values.Where(warning => warning.IsEvidence))
        {
            if (_pods.TryGetValue(warning.About, out var pod)) GetWorkload(FindTopOwner(pod)).Warnings.Add(warning);
            else workloads.GetValueOrDefault(FindTopOwner(warning.About))?.Warnings.Add(warning);
        }

        foreach (var key in _histories.Keys.Where(key => !workloads.ContainsKey(key)).ToList()) _histories.Remove(key);
        return [.. workloads.Values.Where(workload => !workload.IsGone)];

        Workload GetWorkload(ObjectKey key)
        {
            if (workloads.TryGetValue(key, out var known)) return known;
            return workloads[key] = new Workload(key, FindController(key), GetHistory(key), FindNode);
        }
    }

    /// <summary>Finds the workload that an event is about. An event outlives its pod or Job, so the owner may be
    /// derived from the prefix of the name.</summary>
    /// <returns>Null if the event is not about a workload.</returns>
    public ObjectKey? FindWorkload(WarningFacts warning)
    {
        var about = warning.About;
        if (_pods.TryGetValue(about, out var pod)) return FindTopOwner(pod);
        if (_controllers.ContainsKey(about) || _histories.ContainsKey(about)) return FindTopOwner(about);
        var end = about.Name.LastIndexOf('-');
        if (end < 0 || about.Kind is not (Kinds.Pod or Kinds.Job)) return null;
        string[] kinds = about.Kind == Kinds.Job
            ? [Kinds.CronJob] : [Kinds.ReplicaSet, Kinds.StatefulSet, Kinds.DaemonSet, Kinds.Job];
        foreach (var kind in kinds)
        {
            var owner = FindTopOwner(new ObjectKey(kind, about.Namespace, about.Name[..end]));
            if (_histories.ContainsKey(owner)) return owner;
        }

        return null;
    }

    /// <summary>Matches the suffix that a CronJob adds to the name of each Job: its scheduled time, in minutes since
    /// the epoch.</summary>
    [GeneratedRegex("-[0-9]{8}$")]
    private static partial Regex ScheduleSuffix();

    private ObjectKey FindTopOwner(PodFacts pod)
    {
        if (pod.Owner is not { } owner) return pod.Key;
        if (owner.Kind != Kinds.ReplicaSet || _controllers.ContainsKey(owner)) return FindTopOwner(owner);
        var hash = $"-{pod.Revision}";
        return owner.Name.EndsWith(hash, StringComparison.Ordinal)
            ? new ObjectKey(Kinds.Deployment, owner.Namespace, owner.Name[..^hash.Length]) : owner;
    }

    /// <summary>Follows a ReplicaSet or Job to its owner. A Deployment, StatefulSet, DaemonSet or CronJob is the
    /// workload even if an operator owns it.</summary>
    private ObjectKey FindTopOwner(ObjectKey key)
    {
        if (key.Kind is not (Kinds.ReplicaSet or Kinds.Job)) return key;
        if (_controllers.TryGetValue(key, out var controller)) return controller.Owner ?? key;
        var suffix = ScheduleSuffix().Match(key.Name);
        return key.Kind == Kinds.Job && suffix.Success
            ? new ObjectKey(Kinds.CronJob, key.Namespace, key.Name[..suffix.Index]) : key;
    }

    /// <summary>Matches probe failure events with container exits. They come from two watches, in any order.</summary>
    private void AddProbeKills()
    {
        foreach (var same in _warnings.Values.GroupBy(warning => warning.About))
        {
            if (!_pods.TryGetValue(same.Key, out var pod) || !pod.IsLive || pod.LastExitAt == 0) continue;
            _pods[pod.Key] = pod.AddProbeKills([.. same.Where(warning => warning.IsAbout(pod.Key, pod.Uid))]);
        }
    }

    private WorkloadHistory GetHistory(ObjectKey key) =>
        _histories.TryGetValue(key, out var history) ? history : _histories[key] = new WorkloadHistory();

    private void RemoveOlderWarnings()
    {
        foreach (var (key, _) in _warnings.OrderBy(warning => warning.Value.At).Take(WarningsMax / 2).ToList())
            _warnings.Remove(key);
    }
}
