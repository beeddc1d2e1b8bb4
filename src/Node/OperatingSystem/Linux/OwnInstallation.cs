using System.Globalization;
using Weir.Routing.Foundation.Faults;

namespace Weir.Node.OperatingSystem.Linux;

/// <summary>Detects how this process is installed: as a systemd service, in a pod, in a container, or started by
/// hand.</summary>
internal static class OwnInstallation
{
    private const string Suffix = ".service";

    public static Installation Current { get; } = Find("/", Environment.GetEnvironmentVariable);

    /// <inheritdoc cref="Installation.Fit"/>
    public static Fault Fit(Fault fault) => Current.Fit(fault);

    /// <param name="root">The root of the file system.</param>
    /// <param name="variable">Reads the environment.</param>
    internal static Installation Find(string root, Func<string, string?> variable)
    {
        // A container that has booted systemd counts as a host.
        var hasSystemd = Directory.Exists(Path.Join(root, "run/systemd/system"));
        var service = hasSystemd ? FindService(root, variable) : null;
        if (service is not null) return service with { User = FindUser(), DropIns = FindDropIns() };

        // The kubelet sets this variable even for a pod without a token or service links.
        if (!string.IsNullOrEmpty(variable("KUBERNETES_SERVICE_HOST"))) return new(InstallationKind.Pod);
        var isPodman = File.Exists(Path.Join(root, "run/.containerenv"));
        var isContainer = !hasSystemd && (isPodman || File.Exists(Path.Join(root, ".dockerenv")));
        return isContainer ? new(InstallationKind.Container) { IsPodman = isPodman } : new(InstallationKind.Manual);
    }

    /// <param name="process">The process's folder below <c>/proc</c>.</param>
    /// <returns>The name of the system service that contains the process, without <c>.service</c>; null if there is
    /// none.</returns>
    public static string? FindUnit(string process)
    {
        if (!new HostFiles().TryReadText($"{process}/cgroup", out var text)) return null;
        // The services of a user's own manager are out of the reach of `sudo systemctl`.
        if (text.Contains("/user@", StringComparison.Ordinal)) return null;
        var paths = text.Split('\n').Select(line => line.Split(':', 3))
            .Where(fields => fields is [_, "" or "name=systemd", _]).Select(fields => fields[2]);
        var unit = paths.Select(Path.GetFileName)
            .FirstOrDefault(name => name!.EndsWith(Suffix, StringComparison.Ordinal));
        return unit?[..^Suffix.Length];
    }

    private static Installation? FindService(string root, Func<string, string?> variable)
    {
        var unit = FindUnit(Path.Join(root, "proc/self"));
        if (unit is null) return null;
        if (unit == Installation.Package.Unit) return Installation.Package;

        var taken = new Installation(InstallationKind.TakenOver) { Unit = unit };
        var dropIn = Path.Join(root, taken.DropInFolder, Installation.TakeoverDropIn);
        if (File.Exists(dropIn))
        {
            var readsFile = new HostFiles().TryReadText($"{dropIn}", out var text)
                && text.Split('\n').Any(NamesPackagedVariables);
            return readsFile ? taken with { EnvironmentFile = Installation.PackagedEnvironmentFile } : taken;
        }

        // Use the unit only if Weir is its main process. A cron job or an SSH session runs in the unit of cron or sshd,
        // which a remedy must not tell the user to restart.
        var isMain = variable("SYSTEMD_EXEC_PID") == Environment.ProcessId.ToString(CultureInfo.InvariantCulture);
        return isMain ? new Installation(InstallationKind.OtherUnit) { Unit = unit } : null;
    }

    /// <summary>Whether a line of a systemd drop-in loads the package's environment file, or the file into which
    /// <c>weir takeover</c> has copied some of its variables.</summary>
    private static bool NamesPackagedVariables(string line) =>
        line.StartsWith("EnvironmentFile=", StringComparison.Ordinal)
        && (line.EndsWith(Installation.PackagedEnvironmentFile, StringComparison.Ordinal)
            || line.EndsWith($"/{Installation.TakeoverVariables}", StringComparison.Ordinal));

    /// <returns>"" for a user that <c>usermod</c> cannot change, such as that of <c>DynamicUser</c>.</returns>
    private static string FindUser()
    {
        var users = new UserNames();
        users.Refresh();
        return users.Find(LibC.EffectiveUser()) ?? "";
    }

    private static string FindDropIns()
    {
        var ofTarball = Path.GetFullPath(Path.Join(AppContext.BaseDirectory, "../../share/weir/systemd"));
        return Directory.Exists(ofTarball) ? ofTarball : Installation.PackagedDropIns;
    }
}
