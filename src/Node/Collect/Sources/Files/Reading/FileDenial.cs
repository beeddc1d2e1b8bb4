using Weir.Node.OperatingSystem.Linux;
using Weir.Routing.Foundation.Faults;

namespace Weir.Node.Collect.Sources.Files.Reading;

/// <summary>Finds the group that would give Weir access to a denied log or folder, for the remedy.</summary>
internal static class FileDenial
{
    private const int Read = 0b100, Enter = 0b001;
    private const int GroupShift = 3;

    private static readonly Lock Gate = new();
    private static readonly UserNames Groups = new("/etc/group");

    /// <summary>Adds the facts <c>gid</c> and <c>group</c>, if joining a group removes the first obstacle on the path.
    /// It examines the file system, so call it only from a loop that may block.</summary>
    /// <param name="isDenied">Tests replace it, because they may run as root.</param>
    public static Fault AddGroup(Fault fault, string path, Predicate<string>? isDenied = null)
    {
        var group = FindGroup(path, isDenied ?? NativeFile.IsDenied);
        if (group is null) return fault;
        lock (Gate)
        {
            Groups.Refresh();
            return fault.With("group", Groups.Find(group.Value)).With("gid", group.Value);
        }
    }

    private static uint? FindGroup(string path, Predicate<string> isDenied)
    {
        // Find the file or folder that denies the access. Nothing inside a folder without the execute permission can be
        // examined, so walk up the path until a part's owner and mode can be read.
        for (var part = path; part is not null; part = Path.GetDirectoryName(part))
        {
            if (FileOwnership.Find(part) is not { } obstacle) continue;
            var needed = part != path ? Enter : Directory.Exists(part) ? Read | Enter : Read;
            var othersHaveIt = (obstacle.Permissions & needed) == needed;
            var groupHasIt = ((obstacle.Permissions >> GroupShift) & needed) == needed;
            // The root group grants far more than this log, so never advise joining it.
            return groupHasIt && !othersHaveIt && obstacle.Group != 0 && isDenied(part) ? obstacle.Group : null;
        }

        return null;
    }
}
