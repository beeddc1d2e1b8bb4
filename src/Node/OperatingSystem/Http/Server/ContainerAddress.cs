using System.Net;
using Weir.Node.OperatingSystem.Linux;

namespace Weir.Node.OperatingSystem.Http.Server;

/// <summary>Tells the CLI commands in a container where its node listens, so that they need no <c>--addr</c> if the
/// node uses another port than the default, such as Promtail's.</summary>
/// <seealso href="docs/formats/local-service.md"/>
internal static class ContainerAddress
{
    /// <summary>The path of the file with the node's address. It includes the mount namespace, because containers can
    /// share both the network and the folder.</summary>
    private static string FilePath =>
        $"{LocalTokenFile.Folder}/weir-{LibC.EffectiveUser()}-{LocalTokenFile.ReadNamespace("mnt")}.address-1";

    /// <summary>Writes the listener's address to the file, which disappears with the container.</summary>
    public static void Publish(Uri listener)
    {
        var isWildcard = listener.Host is "0.0.0.0" or "[::]";
        var address = isWildcard ? new UriBuilder(listener) { Host = $"{IPAddress.Loopback}" }.Uri : listener;
        try
        {
            File.Delete(FilePath);
            LocalTokenFile.CreatePrivate(FilePath, $"{address}");
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            // Ignore the failure. Commands then need --addr, as their error message says.
        }
    }

    /// <returns>Null unless a node of this user and container has published its address.</returns>
    public static Uri? Read() => LocalTokenFile.IsOwnFile(FilePath)
        && Uri.TryCreate(File.ReadAllText(FilePath), UriKind.Absolute, out var address) ? address : null;
}
