using Weir.Node.OperatingSystem.Linux;

namespace Weir.Node.OperatingSystem.Polling;

/// <summary>Reports when files are changed or replaced, through inotify where that is available.</summary>
internal sealed class PathWatch(FileWatches watches, Action changed) : IDisposable
{
    private List<IDisposable> _watched = [];

    /// <summary>Replaces the watched paths with these files and folders.</summary>
    public void Follow(IEnumerable<string> files, IEnumerable<string> folders)
    {
        var before = _watched;
        var now = new List<IDisposable>();
        Func<FileChange, bool> told = _ =>
        {
            changed();
            return true;
        };
        foreach (var folder in folders.Distinct(StringComparer.Ordinal))
            if (watches.TryWatch(folder, null, _ => changed()) is { } watch) now.Add(watch);
        foreach (var file in files)
        {
            // The watch continues after this handle is closed.
            using var handle = NativeFile.TryOpen(file, out _);
            if (handle is not null && watches.TryWatch(handle, told) is { } watch) now.Add(watch);
        }

        _watched = now;
        foreach (var watch in before) watch.Dispose();
    }

    /// <summary>Watches a file, and its folder for any new name, because a mounted Secret is updated by replacing an
    /// intermediate link.</summary>
    public void FollowFile(string path) =>
        Follow([path], [Path.GetDirectoryName(Path.GetFullPath(path)) ?? "/"]);

    public void Dispose() => Follow([], []);
}
