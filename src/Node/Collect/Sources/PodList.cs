namespace Weir.Node.Collect.Sources;

/// <summary>A component that can discover pods.</summary>
internal interface IPodDiscovery
{
    /// <summary>The discovered pods, or null if the component discovers other kinds of object.</summary>
    PodList? Pods { get; }
}

/// <summary>The current and recently deleted pods of a discovery, by the UIDs in the names of their log folders. It
/// distinguishes a deleted pod from one that a relabeling rule drops. Thread-safe.</summary>
internal sealed class PodList(TimeProvider time)
{
    /// <summary>How long a deleted pod's containers may still be running: twice Kubernetes' default grace period. A pod
    /// that only stops matching a selector looks deleted too.</summary>
    public static readonly TimeSpan TerminationTime = TimeSpan.FromMinutes(1);

    // For a static pod, this annotation's hash names the log folder, instead of the UID of its mirror pod.
    private const string HashLabel = "__meta_kubernetes_pod_annotation_kubernetes_io_config_hash";
    private const string UidLabel = "__meta_kubernetes_pod_uid";

    private readonly Lock _gate = new();
    private readonly Dictionary<string, long> _deletedAt = new(StringComparer.Ordinal);
    private HashSet<string> _listed = [];
    private volatile bool _isComplete;

    /// <summary>Whether the pods of all namespaces have been listed.</summary>
    public bool IsComplete => _isComplete;

    public void Update(IEnumerable<IReadOnlyDictionary<string, string>> targets, bool isComplete)
    {
        var listed = targets.Select(target => target.GetValueOrDefault(HashLabel) ?? target.GetValueOrDefault(UidLabel))
            .OfType<string>().ToHashSet(StringComparer.Ordinal);
        lock (_gate)
        {
            foreach (var (uid, at) in _deletedAt)
                if (listed.Contains(uid) || time.GetElapsedTime(at) >= TerminationTime) _deletedAt.Remove(uid);
            foreach (var uid in _listed.Where(uid => !listed.Contains(uid))) _deletedAt[uid] = time.GetTimestamp();
            _listed = listed;
            _isComplete = isComplete;
        }
    }

    public bool Contains(string uid)
    {
        lock (_gate) return _listed.Contains(uid);
    }

    /// <summary>Whether the pod was deleted so recently that its containers may still be running.</summary>
    public bool IsTerminating(string uid)
    {
        lock (_gate) return _deletedAt.TryGetValue(uid, out var at) && time.GetElapsedTime(at) < TerminationTime;
    }
}
