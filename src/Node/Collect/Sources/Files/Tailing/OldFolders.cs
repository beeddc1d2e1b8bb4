using Weir.Node.Collect.Sources.Files.Identity;

namespace Weir.Node.Collect.Sources.Files.Tailing;

/// <summary>Finds rotated files in the folders below a log, where logrotate's <c>olddir</c> puts them.</summary>
internal static class OldFolders
{
    /// <summary>Maximum number of subfolders that one search examines. On each level, the most recently changed ones go
    /// first.</summary>
    public const int FoldersMax = 64;

    /// <summary>How many levels of subfolders are searched: enough for <c>archive/YEAR/MONTH</c>.</summary>
    public const int DepthMax = 3;

    /// <param name="failed">Called with the errno of each file or folder that cannot be examined.</param>
    public static IEnumerable<string> ListBelow(FolderNames folders, string folder, Action<int> failed)
    {
        List<string> level = [folder];
        for (var (depth, left) = (0, FoldersMax); depth < DepthMax && left > 0; depth++)
        {
            level = [.. level.SelectMany(one => ListOrSkip(() => folders.ListSubfolders(one), failed)).Take(left)];
            left -= level.Count;
            foreach (var below in level) yield return below;
        }
    }

    /// <summary>Lists the files in a folder that are named as rotations of a log. A folder that has a file with the
    /// log's own name belongs to another log, and has none.</summary>
    /// <inheritdoc cref="ListBelow" path="/param"/>
    public static List<Sibling> ListRotated(FolderNames folders, string folder, string log, Action<int> failed)
    {
        var twin = Path.Join(folder, Path.GetFileName(log));
        var files = ListOrSkip(() => Siblings.Of(folders, twin, target: null, NameScope.Related, failed), failed);
        return files.Exists(file => file.Kinship == Kinship.Self) ? [] : files;
    }

    /// <summary>Returns an empty list on an error, because an unreadable folder must not block the log.</summary>
    private static List<T> ListOrSkip<T>(Func<IEnumerable<T>> list, Action<int> failed)
    {
        try
        {
            return [.. list()];
        }
        catch (Exception unlisted) when (unlisted is UnauthorizedAccessException or IOException)
        {
            failed(unlisted.HResult);
            return [];
        }
    }
}
