using Weir.Routing.Foundation.Faults;

namespace Weir.Node.OperatingSystem.Linux;

/// <summary>Tells which paths systemd's <c>PrivateTmp</c> has replaced with an empty folder.</summary>
/// <param name="mountInfo">The lines of <c>/proc/self/mountinfo</c>.</param>
internal sealed class PrivateTmp(IEnumerable<string> mountInfo)
{
    private readonly List<(string Point, bool IsPrivate)> _mounts =
    [
        .. mountInfo.Select(line => line.Split(' ')).Where(fields => fields.Length > 4)
            .Select(fields =>
                (Point: fields[4] + "/", fields[3].Contains("/systemd-private-", StringComparison.Ordinal)))
            .Where(mount => mount.Point.StartsWith("/tmp/", StringComparison.Ordinal)
                || mount.Point.StartsWith("/var/tmp/", StringComparison.Ordinal))
            .OrderBy(mount => mount.Point.Length),
    ];

    /// <summary>The instance for this process. It is read once, because the sandbox of a process does not
    /// change.</summary>
    public static PrivateTmp OfProcess { get; } = new(MountTable.ReadLines());

    public static string Remedy => InstallationSteps.Grant(OwnInstallation.Current, Privilege.HostTmp);

    /// <summary>Whether the host's file at this path or glob is invisible. The innermost mount decides.</summary>
    public bool Hides(string path) =>
        _mounts.FindLast(mount => path.StartsWith(mount.Point, StringComparison.Ordinal)).IsPrivate
        && !File.Exists(path);
}
