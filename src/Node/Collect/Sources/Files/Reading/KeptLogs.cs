using System.Globalization;
using Microsoft.Win32.SafeHandles;
using Weir.Node.OperatingSystem.Linux;

namespace Weir.Node.Collect.Sources.Files.Reading;

/// <summary>Logs that are held open before they become targets. If such a log is deleted, globs and tails still find it
/// at its path, so relabeling rules decide as usual whether it is read. Thread-safe.</summary>
internal sealed class KeptLogs
{
    /// <summary>How long a log is held open: twice as long as discovery waits for a pod's IP address.</summary>
    public static readonly TimeSpan KeepTime = TimeSpan.FromMinutes(2);

    /// <summary>Maximum number of logs held open. This allows several containers for each of the 110 pods that a
    /// Kubernetes node runs at most by default.</summary>
    private const int FilesMax = 1024;

    private readonly Lock _gate = new();
    private readonly Dictionary<string, Kept> _files = new(StringComparer.Ordinal);
    private volatile bool _isEmpty = true;

    public bool IsEmpty => _isEmpty;

    /// <summary>Keeps the file that a path names now, for <see cref="KeepTime"/> or until a source has opened it.
    /// </summary>
    public void Keep(string path, TimeProvider time)
    {
        if (!FileFacts.TryRead(path, out var facts, out _)) return;
        lock (_gate)
        {
            if (_files.GetValueOrDefault(path)?.Identity == facts.Identity || _files.Count >= FilesMax) return;
            // Ignore a failure to open the log. The source that reads it will report the reason.
            if (NativeFile.TryOpen(path, out _) is not { } handle) return;
            Release(path);
            var timer = time.CreateTimer(_ => Release(path), null, KeepTime, Timeout.InfiniteTimeSpan);
            _files[path] = new Kept(handle, facts.Identity, timer);
            _isEmpty = false;
        }
    }

    public void Release(string path)
    {
        if (_isEmpty) return;
        lock (_gate)
        {
            if (!_files.Remove(path, out var kept)) return;
            kept.Timer.Dispose();
            kept.Handle.Dispose();
            _isEmpty = _files.Count == 0;
        }
    }

    /// <summary>Lists the entries of a folder that are deleted logs held open here, or subfolders that contain such
    /// logs. The folder itself may be deleted too.</summary>
    public List<(string Name, bool IsFolder)> List(string folder)
    {
        if (_isEmpty) return [];
        var prefix = folder.TrimEnd('/') + "/";
        lock (_gate)
        {
            var below = _files.Keys
                .Where(path => path.StartsWith(prefix, StringComparison.Ordinal) && FindDeleted(path) is not null)
                .Select(path => path[prefix.Length..].Split('/', 2));
            return [.. below.Select(parts => (parts[0], parts.Length > 1)).Distinct()];
        }
    }

    /// <summary>Describes a deleted log, or a deleted folder above one.</summary>
    public bool TryStat(string path, out FileFacts facts)
    {
        facts = default;
        if (_isEmpty) return false;
        lock (_gate)
        {
            if (FindDeleted(path) is { } handle) facts = FileFacts.Of(handle);
            else if (List(path).Count == 0) return false;
            // Make up an inode number that differs from those of the parent folders, or the glob walker would suspect a
            // symlink loop.
            else facts = facts with { Kind = FileKind.Directory, Identity = new(0, (ulong)path.Length) };
            return true;
        }
    }

    /// <returns>A new descriptor for the deleted log, or null if no deleted log is kept for the path.</returns>
    public SafeFileHandle? TryOpen(string path)
    {
        if (_isEmpty) return null;
        lock (_gate)
        {
            var descriptor = FindDeleted(path)?.DangerousGetHandle().ToString(CultureInfo.InvariantCulture);
            return descriptor is null ? null : NativeFile.TryOpen($"/proc/self/fd/{descriptor}", out _);
        }
    }

    /// <summary>Returns a kept file only if it was deleted. A renamed file is found as a rotated file
    /// instead.</summary>
    private SafeFileHandle? FindDeleted(string path) =>
        _files.TryGetValue(path, out var kept) && FileFacts.Of(kept.Handle).Links == 0 ? kept.Handle : null;

    private sealed record Kept(SafeFileHandle Handle, FileIdentity Identity, ITimer Timer);
}
