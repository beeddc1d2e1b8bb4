using Weir.Node.OperatingSystem.Linux;

namespace Weir.Node.Collect.Sources.Files.Tailing;

/// <summary>Keeps the positions of finished files that the path may name again, as it does when a rollback points a
/// <c>current</c> link at an earlier release.</summary>
internal sealed class FormerFiles(TailedPath path)
{
    /// <summary>How many positions are kept for the logs of earlier releases. Deploy tools create a folder for each
    /// release, and keep five to ten of them, so a log that is older than the path's present folder belongs to an
    /// earlier release.</summary>
    /// <remarks>If the path contains a symbolic link, as many positions are also kept for the newest files. The two
    /// limits are separate, so that rotations of the present log do not displace the earlier releases.</remarks>
    public const int FilesMax = 16;

    private readonly SortedList<long, ReadPart> _files = [];

    public IEnumerable<ReadPart> PartsOf(FileFacts file) => _files.Values.Where(read => read.IsFrom(file));

    /// <summary>Receives the position of a finished file that is too old to be mistaken for an unread rotated file. The
    /// position is kept if a rollback may bring the file back to the path, and is deleted otherwise.</summary>
    public void Add(in ReadPart read, long sequence)
    {
        var positions = path.Setting.Positions;
        // Keep only a position that identifies its file. Without a creation time, a new file that reuses the inode
        // would be taken for the old one.
        var isRecognisable = read.Offset > 0 && read.Place.Born != 0;
        if (!isRecognisable || path.IsArchive || positions.Find(read.Position.Source) is null)
        {
            positions.Forget(read.Position.Source);
            return;
        }

        _files[sequence] = read;
        Prune();
        if (_files.ContainsKey(sequence) && !read.Place.IsDone) read.MarkDone(positions);
    }

    /// <summary>Removes a file that is being read again. Its stored position is kept.</summary>
    public void Remove(long sequence) => _files.Remove(sequence);

    private static bool HasLink(string? name) =>
        name is not null && (SymbolicLink.FindTarget(name) is not null || HasLink(Path.GetDirectoryName(name)));

    private void Prune()
    {
        // If the folder is missing, as in the middle of a deploy, treat all files as belonging to earlier releases.
        var hasFolder = path.FileSystem.TryStat(Path.GetDirectoryName(path.Name) ?? "/", out var folder, out _);
        var kept = _files.Keys.Where(sequence => !hasFolder || _files[sequence].Place.Born < folder.Born)
            .TakeLast(FilesMax).ToHashSet();
        if (hasFolder && HasLink(path.Name)) kept.UnionWith(_files.Keys.TakeLast(FilesMax));
        foreach (var sequence in _files.Keys.Except(kept).ToList())
        {
            path.Setting.Positions.Forget(_files[sequence].Position.Source);
            _files.Remove(sequence);
        }
    }
}
