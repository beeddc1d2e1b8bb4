using Weir.Node.OperatingSystem.Linux;
using Weir.Node.OperatingSystem.Terminal;
using Weir.Routing.Foundation.Faults;
using Weir.Routing.Foundation.Text;

namespace Weir.Node.Application.Switching.Finishing;

/// <summary>Names the access that <c>weir.service</c> lacks, and the commands that grant it.</summary>
/// <remarks>None of the commands restarts <c>weir.service</c>, because it would run with its own configuration beside
/// the old unit.</remarks>
internal static class MissingAccess
{
    private const int ShownMax = 10;
    private const int GroupRead = 0b100_000, GroupEnter = 0b001_000, OthersRead = 0b100, OthersEnter = 0b001;

    public static string DescribeFiles(IEnumerable<string> paths)
    {
        var groups = new UserNames("/etc/group"); // /etc/group has name and id in the same columns as /etc/passwd
        groups.Refresh();
        return string.Join('\n', paths.GroupBy(path => ChooseGrant(path, groups)).Select(
            alike => $"weir.service cannot read:\n{List([.. alike])}\nTo grant access: {alike.Key}"));
    }

    public static string Describe(ReportedFault fault)
    {
        var isDenied = fault.Code == FileFaults.Denied.Code || fault.Code == FileFaults.Skipped.Code
            || fault.Code == FileFaults.FolderUnreadable.Code;
        if (isDenied) return DescribeFiles([fault.Subject]);
        var privilege = FaultCatalogue.Find(fault.Code)?.Privilege;
        var grant = fault.Code == DockerFaults.SocketDenied.Code ? JoinGroups(["docker"])
            : fault.Code == JournalFaults.Denied.Code ? JoinGroups(["systemd-journal"])
            : privilege is not null ? Grant(privilege) : fault.Remedy;
        return $"{Readable.Line($"{fault.Component}: {fault.Cause}")}\nTo grant access: {Readable.Line(grant)}";
    }

    public static string List(IReadOnlyList<string> lines) =>
        string.Join('\n', lines.Take(ShownMax).Select(line => $"  {Readable.Line(line)}"))
        + (lines.Count > ShownMax ? $"\n  and {lines.Count - ShownMax} more" : "");

    /// <summary>Chooses how to grant access to a file. It prefers group membership, which grants the least and survives
    /// log rotation.</summary>
    private static string ChooseGrant(string path, UserNames names)
    {
        var real = FileOwnership.Find(path)?.RealPath ?? path;
        var isHidden = PathMap.IsWithin(real, "/tmp") || PathMap.IsWithin(real, "/var/tmp");
        List<string> steps = isHidden ? [Grant(Privilege.HostTmp)] : [];
        var groups = FindGroups(real, names);
        if (groups is null) steps.Add(Grant(Privilege.ReadAll));
        else if (groups.Count > 0) steps.Add(JoinGroups(groups));
        return steps.Count > 0 ? string.Join("; ", steps) : "check its ACL, and the sandbox in `systemctl cat weir`";
    }

    /// <returns>The groups that the file and its folders require; null if no group is enough.</returns>
    private static SortedSet<string>? FindGroups(string path, UserNames names)
    {
        var groups = new SortedSet<string>(StringComparer.Ordinal);
        for (var part = path; part is not null; part = Path.GetDirectoryName(part))
        {
            if (FileOwnership.Find(part) is not { } file) continue;
            if ((file.Permissions & (part == path ? OthersRead : OthersEnter)) != 0) continue;
            var group = names.Find(file.Group);
            // No group can be suggested if it is root, or belongs to the old package and is deleted with it.
            if (group is null or "root" or "promtail" or "alloy") return null;
            if ((file.Permissions & (part == path ? GroupRead : GroupEnter)) == 0) return null;
            groups.Add(group);
        }

        return groups;
    }

    private static string Grant(Privilege privilege) =>
        $"run `{InstallationSteps.GetInstallCommand(Installation.Package, privilege)}`";

    private static string JoinGroups(IEnumerable<string> groups) =>
        $"run `sudo usermod -aG {ShellWord.Quote(string.Join(',', groups))} weir`";
}
