using System.Net.Sockets;
using Weir.Node.Collect.Docker;
using Weir.Node.Collect.Metrics.Exporters.Unix;
using Weir.Node.Collect.Sources.Files;
using Weir.Node.Collect.Sources.Files.Globbing;
using Weir.Node.Collect.Sources.Journal;
using Weir.Node.OperatingSystem.Linux;
using Weir.Routing.Foundation.Faults;
using Weir.Routing.Foundation.Ports;

namespace Weir.Node.Operate.Configuration;

/// <summary>Inspects this machine's files, sockets and variables for the configuration checks.</summary>
internal sealed class HostInspection : IHostInspection
{
    public string? SocketProblem(string path) => FindSocketFault(path)?.Cause;

    public string? JournalProblem(string folder) => FindJournalFault(folder)?.Cause;

    public Fault? FindSocketFault(string path)
    {
        using var socket = new Socket(AddressFamily.Unix, SocketType.Stream, ProtocolType.Unspecified);
        try
        {
            socket.Connect(new UnixDomainSocketEndPoint(path));
            return null;
        }
        catch (Exception failed) when (failed is SocketException or ArgumentException)
        {
            return failed is SocketException refused && DockerHost.Classify(refused) is { } kind
                ? DockerHost.CreateFault(kind, path)
                : DockerFaults.Unreachable.Create(path).With("error", failed.Message);
        }
    }

    public Fault? FindJournalFault(string folder) => JournalAccess.Of(folder).Fault;

    public Fault? FindPathFault(IReadOnlyDictionary<string, string> target)
    {
        var matches = FileMatcher.Match([target], youngerThan: 0);
        if (matches.Globs is not [var (glob, _)]) return null;
        var faults = GlobHealth.FindFaults(matches, [target], PrivateTmp.OfProcess, expectsFiles: false);
        if (faults.Find(fault => fault.Level == FaultLevel.Error) is { } error) return error;
        var paths = matches.Targets.ConvertAll(file => file[FileMatcher.PathLabel]);
        var denied = paths.TrueForAll(IsDenied) ? paths : paths.Where(glob.Names).Where(IsDenied);
        return denied.Select(FileFaults.Denied.Create).FirstOrDefault();

        static bool IsDenied(string path)
        {
            using var handle = NativeFile.TryOpen(path, out var number);
            return number == LibC.ErrorAccess;
        }
    }

    public bool HasVariable(string name) => Environment.GetEnvironmentVariable(name) is not null;

    public bool HasCollector(string name) => CollectorCatalog.IsBuilt(name);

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
