using System.Runtime.InteropServices;
using Weir.Node.Deliver.Spool;
using Weir.Node.Fleet.Cluster.Enrolment;
using Weir.Node.OperatingSystem.Linux;

namespace Weir.Node.Fleet.Cluster.Commands;

/// <summary>The systemd service that the package installs. If it exists, <c>weir cluster</c> commands apply to that
/// node by default.</summary>
internal static partial class InstalledService
{
    public const string Storage = StorageFolder.OfService;

    private const uint Root = 0;

    public static bool Exists => File.Exists("/lib/systemd/system/weir.service") && Directory.Exists(Storage)
        && Directory.Exists("/run/systemd/system") && File.Exists("/usr/bin/systemctl");

    /// <summary>Returns the given storage folder, or else the service's folder or the default one.</summary>
    public static string StorageOr(string? given) => given ?? (Exists ? Storage : StorageFolder.Default);

    /// <summary>Runs <paramref name="work"/> as the user that owns the service's folder. New files then belong to that
    /// user, and a symlink planted there cannot redirect root's access.</summary>
    /// <exception cref="EnrolmentException">The process does not run as root.</exception>
    public static async Task<T> AsOwnerAsync<T>(Func<Task<T>> work)
    {
        if (!Environment.IsPrivilegedProcess || SetUser(StorageFolder.OwnerOf(Storage)) != 0)
        {
            throw new EnrolmentException(
                "Weir's service is installed here: run this with sudo, or set --storage.path for a separate node");
        }

        try
        {
            return await work();
        }
        finally
        {
            _ = SetUser(Root);
        }
    }

    /// <exception cref="IOException">systemctl fails.</exception>
    public static async Task ControlAsync(string verb)
    {
        if (await Systemctl.ControlAsync(verb, "weir.service") is { Length: > 0 } problem)
            throw new IOException(problem);
    }

    [LibraryImport("libc", EntryPoint = "seteuid")]
    private static partial int SetUser(uint user);
}
