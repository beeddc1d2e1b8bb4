using Weir.Node.Collect.Kubernetes.Api;
using Weir.Node.Collect.Sources;
using Weir.Node.Collect.Sources.Files.Reading;
using Weir.Node.OperatingSystem.Linux;
using Weir.Routing.Foundation.Ports;
using Weir.Routing.Pipeline.Components;

namespace Weir.Node.Collect.Kubernetes.Targets;

/// <summary>Finds the pods that have logs on this node, but that Prometheus' rules would not make targets: pods without
/// an address, and deleted pods. The kubelet keeps a deleted pod's logs for up to a minute.</summary>
internal sealed class PodLogFolders(
    PodLogFolderOptions options, ISourcePositions positions, SourceGaps gaps, EarlyPodLogs early, LogFileSystem files,
    TimeProvider time)
{
    /// <summary>How often the pod log folders are checked, and how long the API may take to list the pod of a new
    /// folder.</summary>
    public static readonly TimeSpan Period = TimeSpan.FromSeconds(5);

    /// <summary>How long a new pod may take to show up fully in the API. The kubelet starts a pod before it reports its
    /// address, and a static pod before it reports it at all.</summary>
    private static readonly TimeSpan StartDelayMax = TimeSpan.FromMinutes(1);

    private const string HashAnnotation = "kubernetes.io/config.hash";

    private readonly Dictionary<string, Folder> _folders = [];
    private Dictionary<string, Pod> _listed = [];
    private bool _hasScanned;
    private long _scannedChange;
    private volatile bool _isSettled;

    /// <summary>Whether <see cref="Review"/> may find a change although the API's pod list is unchanged.
    /// Thread-safe.</summary>
    public bool IsReviewDue() => !_isSettled || ReadChangeTime() != Volatile.Read(ref _scannedChange);

    /// <param name="pods">The pods that the Kubernetes API lists.</param>
    /// <param name="isCurrent">Whether <paramref name="pods"/> is complete and up to date.</param>
    /// <returns>The targets to export besides those of the listed pods that have an address.</returns>
    public List<MetaLabels> Review(IEnumerable<Pod> pods, ObjectTargets targets, bool isCurrent)
    {
        var before = _listed;
        _listed = pods.DistinctBy(GetFolderUid).ToDictionary(GetFolderUid);
        Scan();
        var found = new List<MetaLabels>();
        foreach (var folder in _folders.Values)
        {
            var listed = _listed.GetValueOrDefault(folder.Logs.Uid);
            folder.Pod = listed ?? folder.Pod ?? before.GetValueOrDefault(folder.Logs.Uid);
            if (folder.Pod is null) found.AddRange(ReviewUnknown(folder, isCurrent));
            else if (listed is null || (!ObjectTargets.HasAddress(listed) && !MayGetAddress(listed, folder)))
                found.AddRange(targets.OfPod(folder.Pod));
        }

        var undecided = _folders.Values.Where(folder => IsUndecided(folder, isCurrent)).ToList();
        // While the API is unreachable, there is no telling whether a pod that it never listed will become a target.
        // That may last indefinitely, so the log files of such a pod are not kept open.
        var awaited = undecided.Where(folder => folder.Pod is not null || isCurrent);
        early.Follow(options.Directory, [.. awaited.Select(folder => folder.Logs)]);
        // Keep reviewing while logs are held open, because a deleted folder stays in the listing until they are
        // released.
        _isSettled = undecided.Count == 0 && files.Kept.IsEmpty;
        return found;
    }

    /// <summary>Whether the pod is not a target yet, but may still become one.</summary>
    private bool IsUndecided(Folder folder, bool isCurrent) => folder.Pod is null
        ? folder.Targets is null && (!isCurrent || IsNew(folder))
        : _listed.ContainsKey(folder.Logs.Uid) && !ObjectTargets.HasAddress(folder.Pod)
            && MayGetAddress(folder.Pod, folder);

    /// <summary>Returns the UID in the name of a pod's log folder. For a static pod, that is the hash of its
    /// manifest.</summary>
    private static string GetFolderUid(Pod pod) =>
        pod.Metadata.Annotations?.GetValueOrDefault(HashAnnotation) ?? pod.Metadata.Uid;

    /// <summary>Whether a starting pod may still get an IP address. Reading waits for the address, because relabel
    /// rules may copy it to a label.</summary>
    private bool MayGetAddress(Pod pod, Folder folder) =>
        pod.Status?.Phase is not ("Succeeded" or "Failed") && IsNew(folder);

    private bool IsNew(Folder folder) => time.GetElapsedTime(folder.FoundAt) < StartDelayMax;

    private long ReadChangeTime() => FileFacts.TryRead(options.Directory, out var facts, out _) ? facts.Changed : 0;

    private void Scan()
    {
        Volatile.Write(ref _scannedChange, ReadChangeTime());
        var paths = PodFolder.TryList(files, options.Directory)?.ToHashSet();
        if (paths is null) return;
        foreach (var (path, folder) in _folders.Where(known => !paths.Contains(known.Key)).ToList())
        {
            // The pod was created and deleted while the API was unreachable.
            if (folder.Pod is null && folder.Targets is null && folder.Unread.Count > 0) ReportGap(folder);
            _folders.Remove(path);
        }

        foreach (var path in paths.Where(path => !_folders.ContainsKey(path)))
        {
            if (PodFolder.Parse(path) is not { } logs) continue;
            // A folder that the first scan finds needs no time for its pod to appear in the API. The pods are listed
            // after Weir starts, so the list already includes that pod if it still exists.
            var wait = _hasScanned ? Period : TimeSpan.Zero;
            _folders[path] = new Folder(logs, time.GetTimestamp(), logs.IsStatic ? StartDelayMax : wait);
        }

        _hasScanned = true;
    }

    private List<MetaLabels> ReviewUnknown(Folder folder, bool isCurrent)
    {
        if (folder.Targets is not null) return folder.Targets;
        if (options.ExcludeNamespaces.Contains(folder.Logs.Namespace)) return [];
        // Only log files without a stored position need a target. A source that has begun to read a file finishes it
        // with the labels that the file had.
        var unread = folder.Logs.ListUnread(files, positions);
        if (unread.Count > 0) folder.Unread = unread;
        if (folder.Unread.Count == 0 || !isCurrent || time.GetElapsedTime(folder.FoundAt) < folder.Wait) return [];

        var isRead = options.ReadUnknown && unread.Count > 0;
        if (!isRead) ReportGap(folder);
        var node = _listed.Values.FirstOrDefault(pod => _folders.Values.Any(own => own.Logs.Uid == GetFolderUid(pod)));
        folder.Targets = isRead ? folder.Logs.CreateTargets(unread, node?.Spec?.NodeName) : [];
        return folder.Targets;
    }

    private void ReportGap(Folder folder)
    {
        // Report no gap for Weir's own pods. Helm deletes the chart's hook pods just before it starts the agents.
        var pod = folder.Logs.Name;
        if (folder.Unread.TrueForAll(log => KubeletLog.IsWeirContainer(pod, log.Container, KubeletLog.OwnPodName)))
            return;
        gaps.Add($"pod {folder.Logs.Namespace}/{pod}", folder.Unread.Min(log => log.CreatedAt), time.GetUtcNow());
    }

    /// <param name="Wait">How long after <paramref name="FoundAt"/> the API may take to list the folder's pod. After
    /// that, an unlisted pod counts as deleted.</param>
    private sealed record Folder(PodFolder Logs, long FoundAt, TimeSpan Wait)
    {
        /// <summary>The pod as the API last listed it, or null if it was never listed.</summary>
        public Pod? Pod { get; set; }

        /// <summary>For a pod that the API never listed: its logs that had no position when they were last
        /// checked.</summary>
        public List<UnreadLog> Unread { get; set; } = [];

        /// <summary>The targets of a pod that the API never listed. Null until its logs are selected for reading or
        /// reported as a gap.</summary>
        public List<MetaLabels>? Targets { get; set; }
    }
}
