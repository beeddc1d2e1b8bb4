using System.IO.Enumeration;
using Weir.Node.Collect.Sources.Files.Reading;
using Weir.Node.OperatingSystem.Linux;
using Weir.Routing.Foundation.Faults;

namespace Weir.Node.Collect.Sources.Files.Globbing;

/// <summary>Finds the regular files that a glob matches. Follows symbolic links, but never into an ancestor
/// folder.</summary>
internal sealed class GlobWalker(GlobPattern? excluded, LogFileSystem fileSystem)
{
    /// <summary>Deeper folders are not entered: a chain of links may be endless without being a loop.</summary>
    public const int DepthMax = 64;

    private static readonly EnumerationOptions Listing = new()
    {
        AttributesToSkip = 0,
        IgnoreInaccessible = false,
        ReturnSpecialDirectories = false,
        RecurseSubdirectories = false,
    };

    private readonly SortedSet<string> _found = new(StringComparer.Ordinal);
    private readonly List<FileIdentity> _above = [];

    /// <summary>The scanned folders, which should be watched for new names.</summary>
    public HashSet<string> Folders { get; } = new(StringComparer.Ordinal);

    /// <summary>The unreadable folders. If a wildcard found the folder and access is denied, its fault is only a
    /// note.</summary>
    public SortedDictionary<string, Fault> Unreadable { get; } = new(StringComparer.Ordinal);

    /// <summary>The first matching symbolic link whose target does not exist, or null if there is none.</summary>
    public string? BrokenLink { get; private set; }

    /// <param name="excluded">Files to skip. A folder that is excluded completely is not entered, so it need not be
    /// readable.</param>
    /// <returns>The sorted files, and the walker with the folders and faults that it found.</returns>
    public static (IReadOnlyCollection<string> Files, GlobWalker Walk) Find(
        GlobPattern pattern, GlobPattern? excluded = null, LogFileSystem? fileSystem = null)
    {
        var walker = new GlobWalker(excluded, fileSystem ?? LogFileSystem.Default);
        foreach (var segments in pattern.Alternatives) walker.Enter("", segments);
        if (excluded is not null) walker._found.RemoveWhere(excluded.Matches);
        return (walker._found, walker);
    }

    private void Enter(string folder, ReadOnlySpan<GlobSegment> segments)
    {
        // Append the leading segments that have no wildcard without listing their folders, which therefore need no read
        // permission.
        while (segments.Length > 1 && segments[0].Literal is { } literal)
        {
            folder = $"{folder}/{literal}";
            segments = segments[1..];
        }

        if (segments is [{ Literal: { } name }])
        {
            var path = $"{folder}/{name}";
            if (!TryAdd(path)) Folders.Add(folder.Length == 0 ? "/" : folder);
            return;
        }

        var listed = folder.Length == 0 ? "/" : folder;
        if (segments.IsEmpty || _above.Count == DepthMax || excluded?.MatchesAllBelow(listed) == true) return;
        if (!fileSystem.TryStat(listed, out var here, out var error)) NoteFailure(listed, error);
        if (here.Kind != FileKind.Directory || _above.Contains(here.Identity)) return;
        _above.Add(here.Identity);
        foreach (var (entry, isFolder) in List(listed, isNamed: _above.Count == 1))
        {
            var path = $"{folder}/{entry}";
            if (segments[0].IsAnyDepth)
            {
                // At "**", descend into each subfolder with the same segments. The case in which "**" matches no
                // further folder is tried once, after the loop.
                if (isFolder) Enter(path, segments);
                else if (segments.Length == 1) TryAdd(path);
            }
            else if (segments[0].Matches(entry))
            {
                if (isFolder) Enter(path, segments[1..]);
                else if (segments.Length == 1) TryAdd(path);
            }
        }

        _above.RemoveAt(_above.Count - 1);
        if (segments[0].IsAnyDepth && segments.Length > 1) Enter(folder, segments[1..]);
    }

    private bool TryAdd(string path)
    {
        if (fileSystem.TryStat(path, out var facts, out var error))
        {
            if (facts.Kind == FileKind.Regular) _found.Add(path);
            return facts.Kind == FileKind.Regular;
        }

        if (excluded?.Matches(path) == true) return false;
        if (error == LibC.ErrorNotFound && BrokenLink is null && new FileInfo(path).LinkTarget is not null)
            BrokenLink = path;
        NoteFailure(path, error);
        return false;
    }

    /// <summary>Records a failed <c>stat</c> of a path. If access was denied, finds and reports the folder that denies
    /// it.</summary>
    private void NoteFailure(string path, int error)
    {
        var isNamed = _above.Count == 0;
        if (FileErrors.IsDeviceError(error)
            || (isNamed && error is not (LibC.ErrorAccess or LibC.ErrorNotFound or LibC.ErrorNotDirectory)))
            Unreadable[path] = FileErrors.ToFault(error, path);
        // A listing has U+FFFD in the place of invalid bytes, and no file has that name.
        if (!isNamed && error == LibC.ErrorNotFound && path.Contains('\uFFFD', StringComparison.Ordinal))
            Unreadable[path] = FileFaults.NameInvalid.Create(path);
        if (error != LibC.ErrorAccess) return;
        var folder = path;
        while (Path.GetDirectoryName(folder) is { } parent && !fileSystem.TryStat(folder, out _, out _))
            folder = parent;
        // Report the deepest folder that is visible. If that folder can be entered, a symbolic link leads to the denied
        // place, so report the path itself.
        NoteDenied(fileSystem.TryStat($"{folder}/.", out _, out _) ? path : folder, isNamed);
    }

    private void NoteDenied(string folder, bool isNamed)
    {
        if (!isNamed && Unreadable.ContainsKey(folder)) return;
        var kind = isNamed ? FileFaults.FolderUnreadable : FileFaults.Skipped;
        Unreadable[folder] = FileDenial.AddGroup(kind.Create(folder), folder);
    }

    private List<(string Name, bool IsFolder)> List(string folder, bool isNamed)
    {
        Folders.Add(folder);
        var entries = new List<(string, bool)>();
        try
        {
            var listing = new FileSystemEnumerable<(string, bool)>(
                folder, static (ref FileSystemEntry entry) => (entry.FileName.ToString(), entry.IsDirectory), Listing);
            entries.AddRange(listing);
        }
        catch (UnauthorizedAccessException)
        {
            NoteDenied(folder, isNamed);
        }
        catch (DirectoryNotFoundException)
        {
            // The folder was deleted during the scan.
        }
        catch (IOException failed)
        {
            Unreadable[folder] = FileErrors.ToFault(failed, folder);
        }

        entries.AddRange([.. fileSystem.Kept.List(folder).Where(kept => !entries.Contains(kept))]);
        return entries;
    }
}
