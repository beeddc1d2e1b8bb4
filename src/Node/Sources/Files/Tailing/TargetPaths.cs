using Weir.Node.Platform.Linux;
using Weir.Routing.Foundation.Ports;

namespace Weir.Node.Sources.Files.Tailing;

/// <summary>The paths that a component reads now, and which files it knows by their positions.</summary>
/// <remarks>Safe from any thread.</remarks>
internal sealed class TargetPaths(ISourcePositions positions, string component)
{
    private HashSet<string> _paths = new(StringComparer.Ordinal);

    public void Set(HashSet<string> paths) => Volatile.Write(ref _paths, paths);

    public bool Contains(string path) => Volatile.Read(ref _paths).Contains(path);

    /// <summary>Whether there is a position of the file under a path.</summary>
    public bool Knows(string path, FileFacts file) => PartsOf(file).Any(known => known.Path == path);

    /// <summary>Finds what was read of a file under a name that is no target now, or another file's.</summary>
    public IEnumerable<ReadPart> FindMoved(FileFacts file) => PartsOf(file)
        .Where(known => !Contains(known.Path) || !FileFacts.TryRead(known.Path, out var named, out _)
            || named.Identity != file.Identity)
        .Select(known => known.Read);

    private IEnumerable<(string Path, ReadPart Read)> PartsOf(FileFacts file)
    {
        foreach (var position in positions.List(component))
        {
            if (ReadPart.Of(position) is not { } read || !read.IsFrom(file)) continue;
            if (FileKeys.TryParse(position.Source.Key, out var path, out _, out _)) yield return (path, read);
        }
    }
}
