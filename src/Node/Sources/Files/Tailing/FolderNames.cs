using System.Collections.Concurrent;
using Weir.Node.Platform.Linux;
using Weir.Node.Sources.Files.Reading;
using Weir.Protocol.Time;

namespace Weir.Node.Sources.Files.Tailing;

/// <summary>Lists folders for the tails of a component. A large one is listed once for all, as long as it does not
/// change: otherwise ten times the files would take a hundred times as long.</summary>
/// <remarks>Safe from any thread.</remarks>
internal sealed class FolderNames(TimeProvider time, LogFileSystem? fileSystem = null)
{
    /// <summary>A smaller folder is listed for each tail.</summary>
    public const int SharedNamesMin = 200;

    // A change gives a folder another time only when the file system's clock has gone on: in steps of up to 10 ms, or
    // of 2 s where it keeps no fractions.
    private const long FineStep = 50 * UnixNanoseconds.PerMillisecond;
    private const long CoarseStep = 3 * UnixNanoseconds.PerSecond;

    private readonly ConcurrentDictionary<string, (FileFacts Folder, string[] Paths)> _shared = [];

    /// <returns>The paths in the folder whose names begin so.</returns>
    /// <exception cref="IOException">It cannot be read.</exception>
    /// <exception cref="UnauthorizedAccessException">It may not be read.</exception>
    public IEnumerable<string> List(string folder, string beginning)
    {
        var prefix = Path.Join(folder, beginning);
        if (_shared.TryGetValue(folder, out var known) && FileFacts.TryRead(folder, out var now, out _)
            && now == known.Folder) return Find(known.Paths, prefix);

        var began = UnixNanoseconds.Of(time.GetUtcNow());
        var paths = (fileSystem ?? LogFileSystem.Default).List(folder);
        if (paths.Length >= SharedNamesMin && FindSettled(folder, began) is { } settled)
        {
            Array.Sort(paths, StringComparer.Ordinal);
            _shared[folder] = (settled, paths);
        }

        return paths.Where(path => path.StartsWith(prefix, StringComparison.Ordinal));
    }

    /// <summary>Frees the memory of all listings.</summary>
    public void Clear() => _shared.Clear();

    /// <returns>Null: the folder's times may not tell of a change since then.</returns>
    private static FileFacts? FindSettled(string folder, long since)
    {
        using var handle = NativeFile.TryOpen(folder, out _);
        if (handle is null || NativeFile.IsRemote(handle)) return null;
        var facts = FileFacts.Of(handle);
        var step = facts.Changed % UnixNanoseconds.PerSecond == 0 ? CoarseStep : FineStep;
        return facts.Changed < since - step ? facts : null;
    }

    private static IEnumerable<string> Find(string[] sorted, string prefix)
    {
        var at = Array.BinarySearch(sorted, prefix, StringComparer.Ordinal);
        return sorted.Skip(at < 0 ? ~at : at).TakeWhile(path => path.StartsWith(prefix, StringComparison.Ordinal));
    }
}
