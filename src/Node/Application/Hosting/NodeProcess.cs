using System.Runtime.InteropServices;
using Weir.Node.Application.Checking;
using Weir.Node.Application.Checking.Planning;
using Weir.Node.Application.Checking.Trials;
using Weir.Node.Application.Settings;
using Weir.Node.Application.Switching;
using Weir.Node.Application.Switching.Takeover;
using Weir.Node.Application.Wiring;
using Weir.Node.Collect.Docker;
using Weir.Node.Collect.Sources;
using Weir.Node.Deliver.Spool;
using Weir.Node.Deliver.Store;
using Weir.Node.Features;
using Weir.Node.Fleet.Cluster;
using Weir.Node.Fleet.Cluster.Enrolment;
using Weir.Node.Fleet.Cluster.Hosts;
using Weir.Node.Fleet.RemoteConfig;
using Weir.Node.Operate.Configuration;
using Weir.Node.Operate.Monitoring;
using Weir.Node.Operate.Search;
using Weir.Node.OperatingSystem.Actors;
using Weir.Node.OperatingSystem.Http.Server;
using Weir.Node.OperatingSystem.Linux;
using Weir.Node.OperatingSystem.LocalService;
using Weir.Node.OperatingSystem.Logging;
using Weir.Node.Watch.HostChecks;
using Weir.Protocol.Batches;
using Weir.Routing.Configuration.Diagnostics;
using Weir.Routing.Foundation.Loops;
using Weir.Routing.Foundation.Metrics;
using Weir.Routing.Foundation.Ports;
using Weir.Routing.Pipeline.Components;

namespace Weir.Node.Application.Hosting;

/// <summary>Runs a node from start to stop. <see cref="NodeBuilder"/> creates its parts.</summary>
/// <param name="early">The configuration as it was at the start; null for the built-in one.</param>
/// <param name="remote">The server that supplies the configuration, or null if it is local.</param>
/// <param name="managed">Null unless the cluster manages this node's configuration.</param>
internal sealed class NodeProcess(
    NodeSettings settings, ConfigurationReader reader, ReadConfiguration? early, RemoteConfiguration? remote,
    ManagedWiring? managed, ProcessLog log)
{
    private const string Part = "node";

    /// <summary>A listener whose address does not resolve in this time no longer delays readiness.</summary>
    private static readonly TimeSpan ListenersWaitMax = TimeSpan.FromSeconds(10);

    private readonly TimeProvider _time = TimeProvider.System;
    private readonly MetricRegistry _metrics = new();
    private readonly LabelSets _labels = new();
    private readonly ServiceManager _manager = new(Environment.GetEnvironmentVariable, TimeProvider.System);
    private readonly UnitFileCheck? _unitFile = UnitFileCheck.Find("/", OwnInstallation.Current, TimeProvider.System);
    private readonly WriterBuildCheck _writerBuild = new(WriterBuild.RequiredProgram, TimeProvider.System);
    private readonly DockerSocketWatch _docker =
        new(Environment.GetEnvironmentVariable, Path.Exists, TimeProvider.System);

    private volatile string _unready = "the configuration is not loaded yet";
    private ConfigurationState? _state;
    private VariableReport? _variables;

    /// <returns>The exit code: 0 after a stop by signal, 1 when the node could not start.</returns>
    public static async Task<int> RunAsync(NodeSettings settings, ProcessLog log, CancellationToken cancel)
    {
        MemoryRelease.EndPhase();
        if (!StorageLocation.TryChooseForAlloy(ref settings, log)) return 1;
        var reader = new ConfigurationReader(
            settings.Stability, settings.Format, new HostInspection(), isRunning: true)
        {
            HostNameForm = settings.FindHostNameForm(),
        };
        using var stop = new StopSignals(cancel);
        if (settings.Server is not null) StorageFolder.CloseWhatIsMade(); // the local copy may hold credentials
        using var remote = settings.Server is { } server
            ? new RemoteConfiguration(server, settings.Path!, log, TimeProvider.System) : null;
        if (remote is not null && !await remote.IsThereAsync(stop.Token)) return 1;
        var early = settings.Configuration is { } path ? reader.ReadPath(path) : null;
        if (remote?.Settle(early!.Plans is not null) == false)
        {
            log.Write(LogSeverity.Error, Part, "the new configuration has errors: the last good one is loaded",
                new LogField("first", early!.Errors[0]));
            early = reader.ReadPath(settings.Path!);
        }

        Predecessor? before = null;
        try
        {
            settings = settings with { Managed = settings.Managed.MergeStored(settings.ClusterPath) };
            var managed = ManagedWiring.Open(settings, reader, log);
            early = managed?.Read() ?? early;
            settings = early?.ReadsInput == true ? settings.BesideService()
                : StorageLocation.ChooseForPromtail(settings, early, log);
            early = ApplyHostName(settings, reader, early, log);
            before = new Predecessor(settings, early, log);
            var process = new NodeProcess(settings, reader, early, remote, managed, log);
            var code = await process.BuildAsync(before, stop);
            HandedSockets.OfProcess.Leave();
            await (code == 0 ? before.PrecedeAsync(process._state?.InForce) : before.PrecedeAfterFailureAsync());
            return code;
        }
        catch (Exception unusable) when (unusable is IOException or UnauthorizedAccessException)
        {
            log.Write(LogSeverity.Error, Part, "cannot start", new LogField("error", unusable.Message));
            if (before is not null) await before.PrecedeAfterFailureAsync();
            return 1;
        }
        catch (OperationCanceledException) when (stop.Token.IsCancellationRequested)
        {
            // Stopped during the start, which may wait to join a fleet.
            if (before is not null) await before.PrecedeAfterFailureAsync();
            return 0;
        }
    }

    private string PathPrefix => settings.PathPrefix.Length > 0 ? settings.PathPrefix : early?.PathPrefix ?? "";

    /// <summary>Chooses between the short and the full host name, and evaluates the configuration again if the choice
    /// has changed. The choice depends on the existing storage folder. A Promtail file determines where that folder is,
    /// so the file may first have been evaluated with the wrong name.</summary>
    private static ReadConfiguration? ApplyHostName(
        NodeSettings settings, ConfigurationReader reader, ReadConfiguration? early, ProcessLog log)
    {
        if (settings.FindHostNameNote() is { } note)
            log.Write(LogSeverity.Info, Part, note.Message, new LogField("code", note.Code));
        var form = settings.FindHostNameForm();
        if (form == reader.HostNameForm) return early;
        reader.HostNameForm = form;
        return early is null ? null : reader.ReadFiles(early.Files);
    }

    /// <param name="before">The collector, such as Promtail or Alloy, that ran here before.</param>
    private async Task<int> BuildAsync(Predecessor before, StopSignals stop)
    {
        if (early is { Plans: null }) return await RefuseAsync(early.Errors, stop.Token);
        var broker = new BrokerWiring(settings.Cluster, early);
        if (broker.Problems.Count > 0) return await RefuseAsync(broker.Problems, stop.Token);
        StorageFolder.CloseWhatIsMade();
        StorageFolder.Prepare(settings.StoragePath, log);
        if (early is null) SystemLogChoice.Record(settings.StoragePath, settings.SpoolPath, SystemLogChoice.IsReadable);
        await before.FollowAsync();
        var member = await MembershipFinder.FindAsync(settings.StoragePath, settings.Fleet, log, _time, stop.Token);
        if (managed is not null && member is not { IsWriter: false }) throw new IOException(ManagedWiring.HostsOnly);
        // Executes the writer binary instead, unless this binary can be a writer.
        if (member is { IsWriter: true }) WriterBuild.HandOver();
        settings = settings with { IsHost = member is { IsWriter: false } };

        MemoryRelease.EndPhase();
        await using var actors = new NodeActors(log, _time);
        MemoryRelease.EndPhase();
        var events = new NodeEvents(log, _metrics) { Supervision = actors };
        // Create the store and the admin server first, so that they stop after the node, which may still push to the
        // store.
        using var store = settings.ServesStore || settings.Retention is not null
            ? new LogStore(Path.Combine(settings.StoragePath, "store.db"), _labels, settings.StoreBytesMax) : null;
        var listener = new AdminListener(settings, early, log);
        var listen = listener.ChooseEndpoint();
        var access = listener.CreateAccess(listen.Address, _metrics, _time);
        await using var server = new AdminServer(listen, access) { PathPrefix = PathPrefix };
        var state = new ConfigurationState(settings.ConfigurationName, _metrics, _time)
        {
            StartWarning = settings.StorageWarning,
        };
        _state = state;
        _variables = new(VariableContext.Create(settings, member, broker.IsConfigured), state, () => server.Address);
        var builder = new NodeBuilder(
            log, events, new SpoolOptions { Directory = settings.SpoolPath, BytesMax = settings.SpoolBytesMax })
        {
            Labels = _labels,
            Store = store,
            Copy = settings.Retention is { } retention
                ? new CopySettings(retention, () => new DriveInfo(settings.StoragePath).AvailableFreeSpace) : null,
            IsFirstRun = !StoppedSpool.Exists(settings.SpoolPath) && !MayFollowCollector(before.Alloy),
            Access = access,
            ExpectsPeers = settings.ExpectsPeers,
            IsPromtail = () => reader.IsPromtail,
            Ties = new()
            {
                Alloy = before.Alloy, Stop = stop.Stop, Broker = broker, IsBuiltIn = IsBuiltIn,
                Machine = HostMachine.Find(settings.SpoolPath), HostNameForm = reader.HostNameForm,
            },
            OpenFleet = (identity, spool) => Fleets.Open(
                member, settings.Fleet,
                broker.IsConfigured ? () => broker.Open(identity, spool, settings.SpoolPath, events, _time) : null,
                identity, spool, actors.System, events, _time),
            Address = () => server.Address,
            Shown = () => state.Shown.Concat(_variables.Shown).Concat(CheckInstallation()).Concat(managed?.Shown ?? []),
            Committed = new GarbagePace(_time).Look,
            ServedPath = Path.Combine(settings.StoragePath, StorageFolder.Served),
        };
        return await RunToEndAsync(builder, node => ServeAsync(node, events, state, server, access, store, stop.Token));
    }

    private IEnumerable<ComponentState> CheckInstallation() => _writerBuild.Check().Concat(_unitFile?.Check() ?? []);

    private async Task<int> RunToEndAsync(NodeBuilder builder, Func<BuiltNode, Task<int>> serve)
    {
        ITimer? drain = null;
        var (code, delivery) = await builder.BuildAsync(async node =>
        {
            var exit = await serve(node);
            if (exit == 0)
                drain = LastDrain.Start(node.Delivery, builder.Events, LastDrain.FindDuration(settings), _time);
            return (exit, node.Delivery);
        });
        drain?.Dispose();
        if (code == 0 && delivery.BytesLeft > 0) BacklogWarning.Write(settings, delivery.BytesLeft, log);
        return code;
    }

    private async Task<int> ServeAsync(
        BuiltNode node, NodeEvents events, ConfigurationState state, AdminServer server, AdminAccess access,
        LogStore? store, CancellationToken stop)
    {
        var configuration = new LiveConfiguration(node, state, remote, access, () => Read(server, access), _time);
        RegisterMetrics(configuration);

        var scratch = new ScratchFolder(settings.SpoolPath);
        scratch.Clear();
        var planner = new HostPlanner(events, state, node.Running)
        {
            Scratch = scratch, StartGate = node.Graph.StartGate,
            FindRoutes = destination => node.Fleet.Route?.GetRoutes(destination) ?? [],
        };
        var plans = CheckingFeature.ServePlans(planner, settings, state, node.Cluster, stop);
        MemoryRelease.EndPhase();
        await server.StartAsync([.. CreateRoutes(node, configuration, state, store), plans], node.Links.Front, stop);
        await node.Delivery.StartAsync(stop);
        MemoryRelease.EndPhase();
        if (managed is not null || remote?.IsAwaited == true) node.Graph.StartGate.Close(StartGate.WholeNode);
        var errors = await configuration.LoadAsync(early, stop);
        if (managed is not null) errors = await managed.FallBackAsync(configuration, errors, stop);
        if (errors.Count > 0) return await RefuseAsync(errors, stop);
        await node.Fleet.StartAsync(node.Cluster, stop);
        using var localToken = LocalTokenFile.Create(server.Address, access, log);
        AdminListener.PublishInContainer(server.Address);
        using var serviceToken = _manager.IsPresent ? ServiceToken.Publish(access.LocalToken) : null;
        await BecomeReadyAsync(node, server.Address, stop);

        var announcements = new StartAnnouncements(settings, log, _metrics, _time);
        announcements.SayWhereToLook(server.Address, access);
        using (HeapSignal.Register(log))
        using (PosixSignalRegistration.Create(PosixSignal.SIGHUP, Reload))
        {
            var running = Task.WhenAll(
                node.WatchAsync("announcements", announcements.FollowAsync(events, stop)),
                node.RunAsync(stop),
                node.WatchAsync("revisions",
                    managed?.RunAsync(node, configuration, events.Ledger, planner, stop) ?? Task.CompletedTask),
                node.WatchAsync("cluster", node.Cluster.Participation.RunAsync(stop)),
                node.SuperviseAsync("watchdog", _manager.KeepAliveAsync, stop),
                node.SuperviseAsync("server", configuration.FollowServerAsync, stop),
                node.SuperviseAsync("config.watch", cancel => WatchConfigurationAsync(configuration, cancel), stop),
                node.SuperviseAsync("memory",
                    cancel => new MemoryRelease(_time).RunAsync(events.FirstDelivery, cancel), stop));
            _variables!.Start(node);
            await running;
            _manager.Stopping();
        }

        log.Write(LogSeverity.Info, Part, "stopping: closing the sources and flushing to the spool");
        _unready = "the node is stopping";
        await LeaveAsync(node.Fleet, configuration);
        return 0;

        void Reload(PosixSignalContext signal)
        {
            signal.Cancel = true;
            _ = node.WatchAsync("reload", configuration.ReloadAsync(stop));
        }
    }

    private async Task BecomeReadyAsync(BuiltNode node, Uri address, CancellationToken stop)
    {
        _unready = "the listeners are not open yet";
        await node.Graph.WaitForListenersAsync(stop).WaitAsync(ListenersWaitMax, _time, stop)
            .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        node.Cluster.Participation.Presence.ListSelf();
        _unready = "";
        _manager.PublishAddress(address);
        _manager.Ready();
    }

    private void RegisterMetrics(LiveConfiguration configuration)
    {
        _metrics.Gauge("weir_build_info", "Always 1; the label has the version.", "version")
            .With(NodeVersion.Text).Set(1);
        MetricAliases.Register(_metrics, reader.IsPromtail);
        NodeGauges.Register(_metrics, configuration.ListAll);
        BrokerWiring.RegisterMetrics(_metrics);
    }

    /// <returns>The exit code.</returns>
    private async Task<int> RefuseAsync(IReadOnlyList<string> errors, CancellationToken stop)
    {
        var code = ReadConfiguration.Refuse(errors);
        await FailedStartReport.SendAsync(settings.StoragePath, errors[0], settings.Fleet.Proxy, _time, stop);
        return code;
    }

    private async Task LeaveAsync(IFleet fleet, LiveConfiguration configuration)
    {
        await fleet.LeaveAsync();

        // Check a local file for errors that would prevent the next start. A managed or remote configuration needs no
        // check, because the node can fall back to another one.
        var hasOwnFile = settings.Configuration is not null && managed is null && remote is null;
        if (fleet is HostFleet host && hasOwnFile) host.StartError = await configuration.FindStartErrorAsync();
    }

    private Task WatchConfigurationAsync(LiveConfiguration configuration, CancellationToken stop)
    {
        if (IsBuiltIn()) return _docker.RunAsync(configuration.ReloadAsync, stop);
        return settings is { WatchesConfiguration: true, Configuration: { } path, Server: null }
            ? new ConfigurationWatch(path, log, _time).RunAsync(early!.Files, configuration.ReloadAsync, stop)
            : Task.CompletedTask;
    }

    private List<IAdminRoutes> CreateRoutes(
        BuiltNode node, LiveConfiguration configuration, ConfigurationState state, LogStore? store) =>
    [
        .. node.Factory.CreateRoutes(new AdminContext(
            log, _metrics, _time, node.Delivery, node.Host, node.Running, configuration.ListAll,
            () => _unready is { Length: > 0 } reason ? reason : node.Fleet.Unready, configuration.ReloadAsync)
        {
            ProbeWords = AdminListener.GetProbeWords(settings.Dialect),
        }),
        .. CheckingFeature.CreateRoutes(settings, reader, state, node.Running, node.Delivery),
        .. MigrationFeature.CreateRoutes(reader, state, node.Running),
        .. node.Cluster.Routes,
        store is null || !settings.ServesStore ? new StoreOffRoutes() : new StoreRoutes(store, _labels, _time),
    ];

    /// <summary>Whether sources may resume where Promtail or Alloy stopped.</summary>
    private bool MayFollowCollector(AlloyStorage alloy) =>
        reader.IsPromtail || early?.Plans?.Any(plan => alloy.TryFind(plan.Id, out _)) == true
        || early?.Sources.Any(source => source.Text.Contains("legacy_position", StringComparison.Ordinal)) == true;

    private bool IsBuiltIn() => managed is null && settings.Configuration is null;

    private ReadConfiguration Read(AdminServer server, AdminAccess access) => managed is not null ? managed.Read()
        : settings.Configuration is { } path ? reader.ReadPath(path)
        : ReadBuiltIn(settings.IsHost ? null : new Uri(server.Address, "/loki/api/v1/push"), access.OwnToken);

    private ReadConfiguration ReadBuiltIn(Uri? store, string? token)
    {
        Func<string, string?> environment = Environment.GetEnvironmentVariable;
        var hasDocker = BuiltInConfiguration.FindDocker(environment, _docker.CheckSocket) is not null;
        var systemLog = SystemLogChoice.Select(
            settings.StoragePath, BuiltInConfiguration.SendsToOwnStore(environment, hasStore: store is not null));
        var container = OwnContainer.ReadIfLogged();
        var text = BuiltInConfiguration.Compose(
            environment, _ => hasDocker, store?.ToString(), token, systemLog, container);
        var export = BuiltInConfiguration.ComposeExport(
            environment, _ => hasDocker, store, needsToken: token is not null, systemLog, container);
        return reader.Read([new SourceFile(BuiltInConfiguration.Name, text)])
            with { Export = new SourceFile(BuiltInConfiguration.Name, export) };
    }
}
