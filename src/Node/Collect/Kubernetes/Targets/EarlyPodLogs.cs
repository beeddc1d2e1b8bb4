using Weir.Node.Collect.Sources.Files.Reading;
using Weir.Node.OperatingSystem.Linux;

namespace Weir.Node.Collect.Kubernetes.Targets;

/// <summary>Opens the log files of pods that are not targets yet, as soon as the files appear, so that they stay
/// readable if they are deleted. After a forced deletion of a pod, the kubelet removes its logs within one to three
/// seconds, which can be before a file source has received the pod as a target.</summary>
/// <param name="changed">Called from any thread when a name appears in a watched folder.</param>
internal sealed class EarlyPodLogs(LogFileSystem files, FileWatches? watches, Action changed, TimeProvider time)
    : IDisposable
{
    private Dictionary<string, IDisposable?> _watched = [];

    /// <param name="root">The folder in which new pods appear.</param>
    /// <param name="pods">The folders of pods that may still become targets.</param>
    public void Follow(string root, List<PodFolder> pods)
    {
        var before = _watched;
        _watched = [];
        Watch(root);
        foreach (var pod in pods)
        {
            // Watch each folder before listing it, so that a file created in between is not missed.
            Watch(pod.FullName);
            foreach (var container in PodFolder.TryList(files, pod.FullName) ?? [])
            {
                Watch(container);
                foreach (var log in PodFolder.ListLogs(files, container)) files.Kept.Keep(log, time);
            }
        }

        foreach (var watch in before.Values) watch?.Dispose();

        void Watch(string folder)
        {
            before.Remove(folder, out var watch);
            _watched[folder] = watch ?? watches?.TryWatch(folder, name: null, _ => changed());
        }
    }

    public void Dispose()
    {
        foreach (var watch in _watched.Values) watch?.Dispose();
    }
}
