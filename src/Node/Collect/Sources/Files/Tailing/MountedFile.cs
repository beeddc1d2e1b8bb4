using Weir.Node.OperatingSystem.Linux;
using Weir.Routing.Foundation.Faults;

namespace Weir.Node.Collect.Sources.Files.Tailing;

/// <summary>Notices when a path is a mount of a single file that the host has rotated. The mount stays with the old
/// file, so the path looks like a quiet log.</summary>
internal sealed class MountedFile(TailedPath path)
{
    private FileIdentity? _examined;
    private string? _firstRoot; // the file's first path on the host; null unless bind-mounted

    /// <param name="file">The file that the path names, read to its end.</param>
    public Fault? FindFault(Generation? file)
    {
        if (file is null || file.IsGone || path.IsArchive) return null;
        if (file.Identity != _examined)
        {
            _examined = file.Identity;
            _firstRoot = path.FileSystem.FindMountRoot(path.Name);
        }

        // Report a rotation only once the file has gone quiet, because an application keeps writing to the old file
        // until it reopens its log.
        if (_firstRoot is null || !path.IsOver(path.Setting.Timings.MountQuiet, file.ChangedAt)) return null;
        var root = path.FileSystem.FindMountRoot(path.Name);
        return root is not null && IsRotated(path.Name, _firstRoot, root) ? FileFaults.MountRotated.Create() : null;
    }

    /// <param name="first">The file's name on the host when Weir opened it.</param>
    /// <param name="current">The file's current name on the host.</param>
    internal static bool IsRotated(string path, string first, string current)
    {
        if (current != first || current.EndsWith(MountTable.DeletedMark, StringComparison.Ordinal)) return true;
        // The host file may have been rotated before Weir started. Detect that by a name like app.log.1 or
        // app.log-20260301.
        var name = Path.GetFileName(path);
        var hostName = Path.GetFileName(current);
        return Path.HasExtension(name) && hostName.StartsWith(name, StringComparison.Ordinal)
            && hostName[name.Length..] is ['.' or '-', >= '0' and <= '9', ..];
    }
}
