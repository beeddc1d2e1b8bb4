using System.Collections.Concurrent;
using Weir.Node.Collect.Sources.Files.Identity;
using Weir.Node.Collect.Sources.Files.Reading;
using Weir.Node.OperatingSystem.Linux;
using Weir.Protocol.Time;

namespace Weir.Node.Collect.Sources.Files.Tailing;

/// <summary>Lists folders for the tails of a component. The listing of a large folder is shared until the folder
/// changes. Otherwise the cost would grow quadratically with the number of files.</summary>
/// <remarks>Thread-safe.</remarks>
/// <param name="isTarget">Whether the component reads a path. Call <see cref="Clear"/> when that changes.</param>
internal sealed class FolderNames(
    TimeProvider time, LogFileSystem? fileSystem = null, Predicate<string>? isTarget = null)
{
    /// <summary>Listings with fewer names than this are not shared.</summary>
    public const int SharedNamesMin = 200;

    // How old a folder's change time must be before its listing is cached. A change updates that time only if the file
    // system's clock has ticked, which takes up to 10 ms, or 2 s without fractional seconds.
    private const long FineStep = 50 * UnixNanoseconds.PerMillisecond;
    private const long CoarseStep = 3 * UnixNanoseconds.PerSecond;

    private readonly ConcurrentDictionary<string, (FileFacts Folder, Listing Listing)> _shared = [];

    public LogFileSystem FileSystem { get; } = fileSystem ?? LogFileSystem.Default;

    /// <returns>The paths in the folder whose names start with <paramref name="beginning"/>.</returns>
    /// <exception cref="IOException">The folder cannot be read.</exception>
    /// <exception cref="UnauthorizedAccessException">Permission is denied.</exception>
    public IEnumerable<string> List(string folder, string beginning)
    {
        var (listing, prefix) = (GetListing(folder), Path.Join(folder, beginning));
        return listing.IsSorted ? Find(listing.Paths, prefix)
            : listing.Paths.Where(path => path.StartsWith(prefix, StringComparison.Ordinal));
    }

    /// <summary>Lists the paths that are neither a target nor named as the rotated file of one.</summary>
    /// <inheritdoc cref="List" path="/exception"/>
    public IEnumerable<string> ListUnclaimed(string folder) => GetListing(folder).Unclaimed.Value;

    /// <summary>Lists the names of an inode in the folder.</summary>
    /// <inheritdoc cref="List" path="/exception"/>
    public IEnumerable<string> ListNamesOf(string folder, FileIdentity file) => GetListing(folder).ByInode.Value[file];

    /// <summary>Lists the folders in a folder, the most recently changed first.</summary>
    /// <inheritdoc cref="List" path="/exception"/>
    public IEnumerable<string> ListSubfolders(string folder) => GetListing(folder).Subfolders.Value;

    /// <summary>Frees the memory of all listings.</summary>
    public void Clear() => _shared.Clear();

    private Listing GetListing(string folder)
    {
        if (_shared.TryGetValue(folder, out var known) && FileSystem.TryStat(folder, out var now, out _)
            && now == known.Folder) return known.Listing;

        var began = UnixNanoseconds.Of(time.GetUtcNow());
        var paths = FileSystem.List(folder);
        var settled = paths.Length >= SharedNamesMin ? FindSettled(folder, began) : null;
        if (settled is not null) Array.Sort(paths, StringComparer.Ordinal);
        var listing = new Listing(
            paths, IsSorted: settled is not null,
            new(() => Array.FindAll(paths, path => !IsClaimed(path))),
            new(() => paths.ToLookup(path => FileSystem.TryStat(path, out var file, out _) ? file.Identity : default)),
            new(() => FindSubfolders(paths)));
        if (settled is not null) _shared[folder] = (settled.Value, listing);
        return listing;
    }

    private string[] FindSubfolders(string[] paths) =>
    [
        .. paths.Where(path => !IsClaimed(path))
            .Select(path => (Path: path, Facts: FileSystem.TryStat(path, out var facts, out _) ? facts : default))
            // Include entries whose stat failed, because they may be folders.
            .Where(one => one.Facts.Kind == FileKind.Directory || one.Facts == default)
            .OrderByDescending(one => one.Facts.Modified).Select(one => one.Path),
    ];

    private bool IsClaimed(string path)
    {
        if (isTarget is null) return false;
        var start = path.LastIndexOf('/') + 1;
        for (var end = path.Length; end > start; end--)
        {
            if ((end == path.Length || path[end] is '.' or '-' or '_') && isTarget(path[..end])
                && RotatedNames.Classify(path.AsSpan(start), path.AsSpan(start..end)) >= Kinship.Rotated) return true;
        }

        return false;
    }

    /// <returns>The folder's metadata, or null if its times might not reveal a change after
    /// <paramref name="since"/>.</returns>
    private FileFacts? FindSettled(string folder, long since)
    {
        using var handle = FileSystem.TryOpen(folder, isRotation: true, out _);
        if (handle is null || NativeFile.IsRemote(handle)) return null;
        var facts = FileSystem.Stat(handle);
        var step = facts.Changed % UnixNanoseconds.PerSecond == 0 ? CoarseStep : FineStep;
        return facts.Changed < since - step ? facts : null;
    }

    /// <summary>Finds the paths with a prefix in an ordinally sorted list.</summary>
    public static IEnumerable<string> Find(string[] sorted, string prefix)
    {
        var at = Array.BinarySearch(sorted, prefix, StringComparer.Ordinal);
        return sorted.Skip(at < 0 ? ~at : at).TakeWhile(path => path.StartsWith(prefix, StringComparison.Ordinal));
    }

    private sealed record Listing(
        string[] Paths, bool IsSorted, Lazy<string[]> Unclaimed, Lazy<ILookup<FileIdentity, string>> ByInode,
        Lazy<string[]> Subfolders);
}
