using Weir.Node.Collect.Sources.Files.Identity;
using Weir.Node.OperatingSystem.Linux;

namespace Weir.Node.Collect.Sources.Files.Tailing;

/// <summary>Which names a listing includes. Each name costs a system call.</summary>
internal enum NameScope : byte
{
    /// <summary>Names with a <see cref="Kinship"/>.</summary>
    Related,

    /// <summary>For <c>app.log</c>, names that start with <c>app</c>.</summary>
    SameStem,

    /// <summary>All names, except other targets, their rotated files, and the archives of other logs.</summary>
    All,
}

/// <summary>Finds the rotated files and copies of a log in its folder.</summary>
internal static class Siblings
{
    /// <summary>Whether two listings have the same names and inodes, and agree on which files are empty. A copy starts
    /// out empty.</summary>
    public static bool AreSame(List<Sibling> siblings, List<Sibling> others) =>
        siblings.Select(Identify).ToHashSet().SetEquals(others.Select(Identify));

    /// <summary>Lists the file at a path, and the regular files that may have been rotated from it.</summary>
    /// <param name="target">The path's symlink target, whose folder is searched too. Null if the path is not a
    /// link.</param>
    /// <param name="failed">Called with the errno of each file that cannot be examined.</param>
    /// <param name="sought">An inode that is included under any name.</param>
    /// <exception cref="IOException">The folder cannot be listed now.</exception>
    public static List<Sibling> Of(
        FolderNames folders, string path, string? target, NameScope scope, Action<int> failed,
        FileIdentity? sought = null)
    {
        var siblings = List(folders, path, scope, failed, sought);
        if (target is null) return siblings;
        // Merge the listings of the link's folder and the target's folder, which may be the same. The current file is
        // listed only under the link's path.
        var named = siblings.Find(file => file.Path == path).Facts.Identity;
        return
        [
            .. siblings.Concat(List(folders, target, scope, failed, sought)).OrderByDescending(file => file.Kinship)
                .Where(file => file.Path == path || (file.Path != target && file.Facts.Identity != named))
                .DistinctBy(file => file.Facts.Identity),
        ];
    }

    /// <summary>Orders rotated files by their last write. File times have a granularity of milliseconds, so ties are
    /// broken by the change time: older files were renamed first.</summary>
    public static int CompareAge(in FileFacts a, in FileFacts b) =>
        (a.Modified, a.Changed, a.Born).CompareTo((b.Modified, b.Changed, b.Born));

    private static List<Sibling> List(
        FolderNames folders, string path, NameScope scope, Action<int> failed, FileIdentity? sought)
    {
        var siblings = new List<Sibling>();
        var (folder, stem) = (Path.GetDirectoryName(path) ?? "/", Path.ChangeExtension(path, null));
        try
        {
            var names = folders.List(folder, Path.GetFileNameWithoutExtension(path));
            foreach (var file in scope == NameScope.All ? names.Union(folders.ListUnclaimed(folder)) : names)
                Add(file, isRelatedOnly: scope == NameScope.Related);
            if (sought is { } inode && !siblings.Exists(file => file.Facts.Identity == inode))
                foreach (var file in folders.ListNamesOf(folder, inode)) Add(file, isRelatedOnly: false);
        }
        catch (Exception unlisted) when (unlisted is DirectoryNotFoundException or UnauthorizedAccessException)
        {
            siblings.Clear();
            // List only the log itself, because a folder with mode 0711 can be entered but not listed.
            Add(path, isRelatedOnly: false);
        }

        if (!siblings.Exists(file => file.IsCompressed)) return siblings;
        // Leave out an archive whose uncompressed input still exists. A compressor removes its input last, so the
        // archive may be incomplete.
        var inputs = siblings.Where(file => file.Path != path).ToLookup(file => file.Path, StringComparer.Ordinal);
        siblings.RemoveAll(file => file.IsCompressed
            && inputs[Path.ChangeExtension(file.Path, null)].Any(input => IsInputOf(file.Facts, input.Facts)));
        return siblings;

        void Add(string file, bool isRelatedOnly)
        {
            var kinship = RotatedNames.Classify(Path.GetFileName(file.AsSpan()), Path.GetFileName(path.AsSpan()));
            if (isRelatedOnly && kinship == Kinship.None) return;
            var isCompressed = RotatedNames.IsCompressed(file) && !RotatedNames.IsCompressed(path);
            if (isCompressed && !file.StartsWith(stem, StringComparison.Ordinal)) return;
            if (!folders.FileSystem.TryStat(file, out var facts, out var error)) failed(error);
            else if (facts.Kind == FileKind.Regular)
            {
                siblings.Add(new Sibling(file, facts, kinship, isCompressed)
                {
                    ExtendsName = RotatedNames.ExtendsName(file, path), AddsDate = RotatedNames.AddsDate(file, path),
                });
            }
        }
    }

    /// <summary>Whether a plain file is the input from which an archive is being made, and not newer content under that
    /// name. Equal change times need the modification times too, because shred may overwrite the input in the same
    /// clock tick in which the archive is finished.</summary>
    private static bool IsInputOf(in FileFacts archive, in FileFacts input) =>
        input.Changed == archive.Changed ? input.Modified <= archive.Modified : input.Changed < archive.Changed;

    private static (string Path, FileIdentity Identity, bool IsEmpty) Identify(Sibling sibling) =>
        (sibling.Path, sibling.Facts.Identity, sibling.Facts.Size == 0);
}
