using Weir.Node.Collect.Sources.Files.Reading;
using Weir.Node.OperatingSystem.Linux;
using Weir.Protocol.Batches;
using Weir.Routing.Foundation.Ports;

namespace Weir.Node.Collect.Sources.Files.Tailing;

/// <summary>The paths that a component currently reads, with a lookup of stored positions by file.</summary>
/// <remarks>Thread-safe.</remarks>
internal sealed class TargetPaths(ISourcePositions positions, string component, FileOwners owners)
{
    public const string FileNameLabel = "filename";

    private HashSet<string> _paths = new(StringComparer.Ordinal);
    private volatile RotatedTargets _rotated = new(new Dictionary<(string, int), LabelSet>());
    private volatile InodeIndex? _index;

    /// <summary>Whether the paths come from the component's own globs. If so, a deleted file simply stops being a
    /// target.</summary>
    public bool AreMatched { get; set; }

    public RotatedTargets Rotated => _rotated;

    public void Set(HashSet<string> paths, RotatedTargets rotated)
    {
        _rotated = rotated;
        Volatile.Write(ref _paths, paths);
        _index = null; // frees the inode index, which is rebuilt on demand
    }

    public bool Contains(string path) => Volatile.Read(ref _paths).Contains(path);

    /// <summary>Whether there is a position of the file under a path.</summary>
    public bool Knows(string path, FileFacts file) => FindRead(path, file).Any();

    /// <summary>Finds the stored positions of a file under a path.</summary>
    public IEnumerable<ReadPart> FindRead(string path, FileFacts file) =>
        PartsOf(file, owners.IsRead(file.Identity, path) ? FindAll(file.Identity) : FindLeft(file.Identity))
            .Where(known => known.Path == path).Select(known => known.Read);

    /// <summary>Finds the stored positions of a file under paths that are no longer targets, or that now refer to
    /// another file.</summary>
    public IEnumerable<ReadPart> FindMoved(FileFacts file, LogFileSystem disk) => PartsOf(file, FindLeft(file.Identity))
        .Where(known => !Contains(known.Path) || !disk.TryStat(known.Path, out var named, out _)
            || named.Identity != file.Identity)
        .Select(known => known.Read);

    private IEnumerable<SourcePosition> FindAll(FileIdentity file) =>
        positions.List(component).Where(position => FilePlace.ReadInode(position.Context) == file.Inode);

    /// <summary>Finds the stored positions with a file's inode number. The result is complete for files that no tail
    /// has open, but may lack recent positions of open files. Thousands of new files may ask at once, so they share an
    /// index, which stays valid until a tail closes a file.</summary>
    private IEnumerable<SourcePosition> FindLeft(FileIdentity file)
    {
        var releases = owners.Releases;
        if (_index is not { } index || index.Releases != releases)
        {
            var all = positions.List(component);
            _index = index = new InodeIndex(releases, all, [.. all.Select(one => FilePlace.ReadInode(one.Context))]);
        }

        return index.FindKeys(file.Inode).Select(positions.Find).OfType<SourcePosition>();
    }

    private static IEnumerable<(string Path, ReadPart Read)> PartsOf(FileFacts file, IEnumerable<SourcePosition> known)
    {
        foreach (var position in known)
        {
            if (ReadPart.Of(position) is not { } read || !read.IsFrom(file)) continue;
            if (FileKeys.TryParse(position.Source.Key, out var path, out _, out _)) yield return (path, read);
        }
    }

    /// <summary>The inode number of each stored position. It is a flat array and not a hash table, because a node with
    /// short-lived pods rebuilds it constantly, and scanning 20,000 inodes takes microseconds.</summary>
    private sealed record InodeIndex(long Releases, IReadOnlyList<SourcePosition> Positions, ulong[] Inodes)
    {
        public IEnumerable<SourceKey> FindKeys(ulong inode)
        {
            for (var at = Array.IndexOf(Inodes, inode); at >= 0; at = Array.IndexOf(Inodes, inode, at + 1))
                yield return Positions[at].Source;
        }
    }
}
