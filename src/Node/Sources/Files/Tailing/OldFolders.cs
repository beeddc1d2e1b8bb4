using Weir.Node.Platform.Linux;
using Weir.Node.Sources.Files.Identity;

namespace Weir.Node.Sources.Files.Tailing;

/// <summary>Finds rotated files in the folders below a log, where logrotate's <c>olddir</c> puts them.</summary>
internal static class OldFolders
{
    /// <summary>The folders that one search lists. The most recently changed ones of each level go first.</summary>
    public const int FoldersMax = 64;

    /// <summary>Enough for <c>archive/YEAR/MONTH</c>.</summary>
    public const int DepthMax = 3;

    /// <exception cref="IOException">The process is short of descriptors or memory.</exception>
    public static IEnumerable<string> ListBelow(FolderNames folders, string folder)
    {
        List<string> level = [folder];
        for (var (depth, left) = (0, FoldersMax); depth < DepthMax && left > 0; depth++)
        {
            level = [.. level.SelectMany(one => ListOrSkip(() => folders.ListSubfolders(one))).Take(left)];
            left -= level.Count;
            foreach (var below in level) yield return below;
        }
    }

    /// <summary>Lists the files in a folder that are named as rotations of a log. A folder that has a file with the
    /// log's own name belongs to another log, and has none.</summary>
    /// <inheritdoc cref="ListBelow" path="/exception"/>
    public static List<Sibling> ListRotated(FolderNames folders, string folder, string log)
    {
        var twin = Path.Join(folder, Path.GetFileName(log));
        var files = ListOrSkip(() => Siblings.Of(folders, twin, target: null, NameScope.Related));
        return files.Exists(file => file.Kinship == Kinship.Self) ? [] : files;
    }

    /// <summary>A folder that cannot be read must not hold up the log.</summary>
    private static List<T> ListOrSkip<T>(Func<IEnumerable<T>> list)
    {
        try
        {
            return [.. list()];
        }
        catch (Exception failed) when (failed is UnauthorizedAccessException
            || (failed is IOException && !FileErrors.IsShortage(failed.HResult)))
        {
            return [];
        }
    }
}
