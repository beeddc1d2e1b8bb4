using Weir.Node.Collect.Sources.Files.Reading;
using Weir.Node.Collect.Sources.Files.Tailing;
using Weir.Routing.Foundation.Ports;
using Weir.Routing.Pipeline.Components;

namespace Weir.Node.Collect.Sources.Files;

/// <summary>Finds logs that lost their target because their pod left the Kubernetes API. After a forced deletion, that
/// happens before the containers write their last lines.</summary>
internal sealed class DeletedPods(IComponentHost host, ISourcePositions positions, LogFileSystem fileSystem)
{
    private bool _isDowntimeChecked;

    /// <summary>Whether a log that is no longer a target should still be tailed, because its pod is still
    /// terminating.</summary>
    public bool MayStillWrite(string path)
    {
        var uid = KubeletLog.FindPodUid(path);
        return uid is not null && FindLists().Exists(pods => pods.IsTerminating(uid)) && !fileSystem.IsMissing(path);
    }

    /// <summary>Returns, once, the remaining logs of pods that were deleted while Weir was stopped.</summary>
    public List<FormerTarget> TakeUnfinished()
    {
        if (_isDowntimeChecked) return [];
        var lists = FindLists();
        _isDowntimeChecked = lists.TrueForAll(pods => pods.IsComplete);
        if (!_isDowntimeChecked || lists.Count == 0) return [];

        var unfinished = new List<FormerTarget>();
        foreach (var record in positions.List(PathRecord.GetComponent(host.Id)))
        {
            var reader = FileKeys.GetReader(record);
            var uid = KubeletLog.FindPodUid(reader.Path);
            if (uid is null || lists.Exists(pods => pods.Contains(uid))) continue;
            if (record.Source != PathRecord.GetKey(host.Id, reader.Path, reader.Slot)) continue;
            var stored = PathRecord.Parse(record);
            if (stored is not null && !fileSystem.IsMissing(reader.Path))
                unfinished.Add(new FormerTarget(reader, stored.Labels));
        }

        return unfinished;
    }

    private List<PodList> FindLists() =>
        [.. (host.ListConfigured() ?? []).Select(other => (other.Component as IPodDiscovery)?.Pods).OfType<PodList>()];
}
