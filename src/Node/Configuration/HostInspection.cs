using System.Net.Sockets;
using Weir.Node.Metrics.Exporters.Unix;
using Weir.Node.Platform.Linux;
using Weir.Node.Sources.Files.Globbing;
using Weir.Node.Sources.Journal;
using Weir.Routing.Foundation.Ports;

namespace Weir.Node.Configuration;

/// <summary>Looks at this host for the config doctor.</summary>
internal sealed class HostInspection : IHostInspection
{
    public string? SocketProblem(string path)
    {
        if (!Path.Exists(path)) return $"{path} does not exist";
        using var socket = new Socket(AddressFamily.Unix, SocketType.Stream, ProtocolType.Unspecified);
        try
        {
            socket.Connect(new UnixDomainSocketEndPoint(path));
            return null;
        }
        catch (SocketException refused) when (refused.SocketErrorCode == SocketError.AccessDenied)
        {
            return $"user {Environment.UserName} has no permission to open {path}";
        }
        catch (SocketException refused)
        {
            return $"{path}: {refused.Message}";
        }
        catch (ArgumentException tooLong)
        {
            return $"{path}: {tooLong.Message}";
        }
    }

    public string? JournalProblem(string folder) =>
        JournalAccess.Of(folder).Fault?.Cause;

    public bool HasVariable(string name) => Environment.GetEnvironmentVariable(name) is not null;

    public bool HasCollector(string name) => CollectorCatalog.IsBuilt(name);

    /// <summary>Whether the configuration will run in this network namespace. Otherwise its addresses are irrelevant.
    /// </summary>
    public bool ChecksNetwork { get; init; }

    public bool IsDualStack => ChecksNetwork && HostAddresses.OfProcess.IsDualStack;

    public bool HasFolder(string path) => Directory.Exists(path);

    public int? CountFiles(string glob)
    {
        try
        {
            return GlobWalker.Find(GlobPattern.Parse(glob)).Files.Count;
        }
        catch (GlobException)
        {
            return null;
        }
    }
}
