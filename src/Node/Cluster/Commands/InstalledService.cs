using System.Runtime.InteropServices;
using Weir.Node.Cluster.Enrolment;
using Weir.Node.Platform.Linux;
using Weir.Node.Spool;

namespace Weir.Node.Cluster.Commands;

/// <summary>The service of the package. Where it is installed, <c>weir cluster</c> means that node.</summary>
internal static partial class InstalledService
{
    public const string Storage = StorageFolder.OfService;

    private const uint Root = 0;

    public static bool Exists => File.Exists("/lib/systemd/system/weir.service") && Directory.Exists(Storage)
        && Directory.Exists("/run/systemd/system") && File.Exists("/usr/bin/systemctl");

    /// <summary>The folder that a command means.</summary>
    public static string StorageOr(string? given) => given ?? (Exists ? Storage : StorageFolder.Default);

    /// <summary>Works in the service's folder as the user that owns it: what is made there is that user's, and no link
    /// that the user has put there leads root elsewhere.</summary>
    /// <exception cref="EnrolmentException">This is not root.</exception>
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

    /// <exception cref="IOException">systemd refuses.</exception>
    public static async Task ControlAsync(string verb)
    {
        if (await Systemctl.ControlAsync(verb, "weir.service") is { Length: > 0 } problem)
            throw new IOException(problem);
    }

    [LibraryImport("libc", EntryPoint = "seteuid")]
    private static partial int SetUser(uint user);
}
