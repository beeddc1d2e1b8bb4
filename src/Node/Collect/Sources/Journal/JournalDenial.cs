using System.Globalization;
using Weir.Node.OperatingSystem.Linux;
using Weir.Routing.Foundation.Faults;

namespace Weir.Node.Collect.Sources.Journal;

/// <summary>Finds the remedy for a journal that Weir may not read. Joining systemd-journal does not help if the files
/// have another group, as they do after a plain <c>mkdir /var/log/journal</c>.</summary>
internal static class JournalDenial
{
    /// <param name="refused">A file or folder of the journal that denies access.</param>
    public static unsafe Fault Describe(string journal, string refused)
    {
        var fault = OwnInstallation.Fit(JournalFaults.Denied.Create(journal)).With("user", Environment.UserName);
        StatxBuffer status;
        if (LibC.Statx(LibC.AtCurrentDirectory, refused, 0, LibC.StatxBasicAndBirth, &status) != 0) return fault;

        var groups = new UserNames("/etc/group");
        groups.Refresh();
        var id = status.Group.ToString(CultureInfo.InvariantCulture);
        var group = groups.Find(status.Group) ?? id;
        // The root group grants far more than journal access, so never advise joining it.
        if (status.Group != 0 && ((UnixFileMode)status.Mode).HasFlag(UnixFileMode.GroupRead))
            return fault.With("group", group).With("gid", id);
        var folder = Directory.Exists(refused) ? refused : Path.GetDirectoryName(refused)!;
        return fault.With("owner", group).With("folder", folder);
    }
}
