using System.Net;
using Weir.Node.Deliver.Spool;
using Weir.Node.Operate.Configuration;
using Weir.Node.OperatingSystem.Http.Server;
using Weir.Node.OperatingSystem.Linux;
using Weir.Node.OperatingSystem.Logging;
using Weir.Routing.Configuration.Binding;
using Weir.Routing.Foundation.Ports;
using Weir.Routing.Rollouts;

namespace Weir.Node.Fleet.RemoteConfig.Server;

/// <summary>The command-line settings of <c>weir serve-config</c>.</summary>
/// <param name="Folder">Holds the configurations.</param>
/// <param name="StoragePath">Where the state of rollouts is kept.</param>
/// <param name="TokenFile">The file with the bearer token for nodes and operators. If null, the token may come from the
/// environment.</param>
/// <param name="Tls">Null to serve plain HTTP.</param>
/// <param name="Settles">How long a node must stay healthy with a new version before the next node gets it.</param>
/// <param name="Together">How many nodes may be on trial at the same time.</param>
/// <param name="SkipsUnsupported">Whether to also serve files with components that only Alloy supports.</param>
internal sealed record FleetServerSettings(
    string Folder, IPEndPoint Address, string StoragePath, string? TokenFile, HttpTlsOptions? Tls, TimeSpan Settles,
    int Together, Stability Stability, bool SkipsUnsupported);

/// <summary><c>weir serve-config</c> from start to stop.</summary>
internal static class FleetServerProcess
{
    private const string Part = "server";

    // The longest request line. Alloy puts its whole configuration into the URL. The request buffer has the same size.
    private const int LineMax = 1 << 20;

    /// <returns>The exit code: 0 after a stop by signal, 1 when it could not start.</returns>
    public static async Task<int> RunAsync(FleetServerSettings settings, ProcessLog log, CancellationToken cancel)
    {
        var time = TimeProvider.System;
        using var stop = new StopSignals(cancel);
        StorageFolder.CloseWhatIsMade(); // make new files private, because configurations may hold credentials
        try
        {
            if (!Directory.Exists(settings.Folder))
                throw new IOException(
                    $"the folder {settings.Folder} does not exist: create it and add a default.alloy");
            var isPublic = !IPAddress.IsLoopback(settings.Address.Address);
            var token = AdminToken.Read(settings.TokenFile, Environment.GetEnvironmentVariable(AdminToken.Variable));
            if (isPublic && !token.IsSet)
                throw new IOException($"{settings.Address} is reachable from other hosts: set --server.http.token-file "
                    + $"or {AdminToken.Variable}");
            var versions = new VersionFolder(settings.StoragePath);
            var access = new AdminAccess(new HttpBlockOptions { Tls = settings.Tls }, token, isPublic, time)
            {
                StoredToken = token.IsSet ? null : StoredToken.Open(settings.StoragePath, OwnContainerId.Read(), log),
            };
            var fleet = new FleetService(
                new Rollout(versions.ReadState(), settings.Settles, settings.Together), versions, time);
            var reader = new ConfigurationReader(
                settings.Stability, new ConfigurationFormat(false, false, false, settings.SkipsUnsupported),
                new HostInspection());
            var watch = new FolderWatch(settings.Folder, reader, fleet, log, time);
            watch.Look(); // so that the first requests already find the files
            await using var server = new AdminServer(settings.Address, access, LineMax);
            await server.StartAsync([new CollectorRoutes(fleet), new RolloutRoutes(fleet)], stop.Token);
            using var localToken = LocalTokenFile.Create(server.Address, access, log);
            log.Write(LogSeverity.Info, Part, "listening",
                new LogField("address", server.Address), new LogField("folder", settings.Folder));
            await watch.RunAsync(stop.Token);
            return 0;
        }
        catch (Exception unusable) when (unusable is IOException or UnauthorizedAccessException)
        {
            log.Write(LogSeverity.Error, Part, "cannot start", new LogField("error", unusable.Message));
            return 1;
        }
    }
}
