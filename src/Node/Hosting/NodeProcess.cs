using System.Net;
using System.Runtime.InteropServices;
using Weir.Node.Checking.Doctor;
using Weir.Node.Checking.XRay;
using Weir.Node.Cluster;
using Weir.Node.Cluster.Enrolment;
using Weir.Node.Configuration;
using Weir.Node.Metrics.Exporters;
using Weir.Node.Migration.Promtail;
using Weir.Node.Migration.Takeover;
using Weir.Node.Operations.Monitoring;
using Weir.Node.Operations.Nodes;
using Weir.Node.Operations.Page;
using Weir.Node.Operations.Status;
using Weir.Node.Platform.Actors;
using Weir.Node.Platform.Http.Server;
using Weir.Node.Platform.Linux;
using Weir.Node.Platform.Logging;
using Weir.Node.RabbitMq;
using Weir.Node.RemoteConfig;
using Weir.Node.Settings;
using Weir.Node.Spool;
using Weir.Node.Store;
using Weir.Node.Wiring;
using Weir.Protocol.Batches;
using Weir.Routing.Cluster;
using Weir.Routing.Cluster.Membership;
using Weir.Routing.Configuration.Binding;
using Weir.Routing.Configuration.Diagnostics;
using Weir.Routing.Configuration.Loading;
using Weir.Routing.Configuration.Syntax;
using Weir.Routing.Delivery;
using Weir.Routing.Foundation.Actors;
using Weir.Routing.Foundation.Metrics;
using Weir.Routing.Foundation.Ports;
using Weir.Routing.Pipeline.Components;

namespace Weir.Node.Hosting;

/// <summary>The node from start to stop: what it is made of, top to bottom.</summary>
/// <param name="before">Whoever collected here before.</param>
internal sealed class NodeProcess(
    NodeSettings settings, ConfigurationReader reader, Predecessor before, ProcessLog log) : IDisposable
{
    private const string Part = "node";

    private readonly TimeProvider _time = TimeProvider.System;
    private readonly MetricRegistry _metrics = new();
    private readonly LabelSets _labels = new();
    private readonly SemaphoreSlim _loading = new(1, 1);
    private readonly ServiceManager _manager = new(Environment.GetEnvironmentVariable, TimeProvider.System);
    private RemoteConfiguration? _remote;
    private ConfigurationState? _configuration;
    private volatile string _unready = "the configuration is not in force yet";
    private volatile Presence? _presence;
    private volatile IReadOnlyList<ComponentState> _disabled = [];

    /// <returns>The exit code: 0 after a stop by signal, 1 when the node could not start.</returns>
    public static async Task<int> RunAsync(NodeSettings settings, ProcessLog log, CancellationToken cancel)
    {
        var reader = new ConfigurationReader(
            settings.Stability, settings.Format, new HostInspection(), isRunning: true);
        using var stop = new StopSignals(cancel);
        if (settings.Server is not null) StorageFolder.CloseWhatIsMade(); // the copy may hold credentials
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

        settings = early?.ReadsInput == true ? settings.BesideService() : settings.StoredBeside(early?.PositionsFile);
        var before = new Predecessor(settings, early?.PositionsFile, log);
        using var node = new NodeProcess(settings, reader, before, log) { _remote = remote };
        try
        {
            var code = await node.RunAsync(early, stop);
            HandedSockets.OfProcess.Leave();
            if (code == 0) await before.PrecedeAsync();
            return code;
        }
        catch (Exception unusable) when (unusable is IOException or UnauthorizedAccessException)
        {
            log.Write(LogSeverity.Error, Part, "cannot start", new LogField("error", unusable.Message));
            return 1;
        }
        catch (OperationCanceledException) when (stop.Token.IsCancellationRequested)
        {
            return 0; // while it waited to join
        }
    }

    public void Dispose() => _loading.Dispose();

    /// <param name="early">The configuration as it was at the start; null for the built-in one.</param>
    private async Task<int> RunAsync(ReadConfiguration? early, StopSignals stopping)
    {
        var stop = stopping.Token;
        if (early?.Plans is null && early is not null) return ReadConfiguration.Refuse(early.Errors);
        var block = BlockOf<ClusterBlockOptions>(early, "cluster");
        var clustering = settings.Cluster.Apply(block, out var problems);
        if (problems.Count > 0) return ReadConfiguration.Refuse(problems);
        await PrepareStorageAsync();
        var member = await FindMembershipAsync(stop);
        await using var actors = new NodeActors(log, _time);
        var events = new NodeEvents(log, _metrics) { Supervision = actors };
        // Disposed from the bottom up: sources first, the listener last, because it may be a destination (the store).
        using var store = OpenStore();
        var listen = settings.Address ?? PromtailEndpoint(early) ?? ListenEndpoint.Default;
        var access = CreateAccess(listen.Address, early);
        await using var server = new AdminServer(listen, access);
        await using var spool = OpenSpool();
        var identity = NodeIdentity.ReadOrMake(settings.SpoolPath);
        // The one place where a node alone, a member of a cluster and a node with a broker differ.
        await using var fleet = Fleets.Open(
            member, settings.Fleet, clustering is null ? null : () => OpenBroker(clustering, identity, spool, events),
            actors.System, events, _time);
        await using var delivery = new NodeDelivery(spool, _labels, events, _time, Random.Shared, fleet.Route);
        var ties = fleet.Attach(delivery);
        var own = new OwnLogSource(log, _labels, _time, _metrics);
        using var factory = new ComponentFactory(
            log, own, access, delivery, _time, writers: ties.Writers, cluster: block ?? new ClusterBlockOptions(),
            isUndefined: ties.IsUndefined)
        {
            Alloy = before.Alloy, InputEnded = stopping.Stop,
        };
        await using var graph = new Graph(factory.Make, _labels, events, _time);
        _configuration = new ConfigurationState(settings.Configuration ?? BuiltInConfiguration.Name, _metrics, _time);
        ClusterPart? cluster = null;
        Func<IReadOnlyList<ComponentState>> running =
            () => [.. _configuration.Shown, .. cluster?.Shown ?? [], .. graph.Components];
        cluster = new ClusterPart(
            identity, ties, running, delivery, spool, events, _time, () => server.Address, stopping.Stop);
        _presence = cluster.Participation.Presence;
        var host = Assemble(graph, delivery, cluster, events);
        (factory.Sharing, factory.Facts) = (cluster.Participation.Members, FactsOf(identity, cluster));
        Func<CancellationToken, Task<IReadOnlyList<string>>> reload =
            cancel => ReloadAsync(graph, server.Address, access, cancel);
        server.Front = ties.Front;
        await server.StartAsync(
            [.. Routes(running, delivery, factory.Exporters, store, reload), .. cluster.Routes, new ActorRoutes(host)],
            stop);
        await delivery.StartAsync(stop);
        var errors = await LoadAsync(graph, early ?? ReadBuiltIn(server.Address, access), stop);
        if (errors.Count > 0) return ReadConfiguration.Refuse(errors);
        await fleet.StartAsync(cluster, stop);
        _unready = "";
        _manager.Ready();
        var announcements = new StartAnnouncements(settings, log, _metrics, _time);
        announcements.SayWhereToLook(server.Address, access);
        await WorkAsync(graph, own, cluster, host, announcements.FollowAsync(events, stop), reload, stop);
        log.Write(LogSeverity.Info, Part, "stopping: the sources first, then the spool stores what they read");
        _unready = "it is stopping";
        await fleet.LeaveAsync(); // others go on with its work meanwhile
        return 0;
    }

    /// <summary>A native build that turns out to be a writer does not come back from here.</summary>
    private async Task<Membership?> FindMembershipAsync(CancellationToken stop)
    {
        var member = await MembershipFinder.FindAsync(settings.StoragePath, settings.Fleet, log, _time, stop);
        if (member is { IsWriter: true }) WriterBuild.HandOver();
        settings = settings with { IsHost = member is { IsWriter: false } };
        return member;
    }

    private ClusterTransport OpenBroker(
        ClusterBlockOptions options, NodeIdentity identity, SqliteSpool spool, NodeEvents events) =>
        ClusterTransport.Open(
            options, identity.Id, EpochFile.Add(settings.SpoolPath, spool.FirstId, log),
            HandoverLedger.Open(settings.SpoolPath, log, _time), events, _time);

    private NodeFacts FactsOf(NodeIdentity identity, ClusterPart cluster) => new(
        identity.Id, Path.Combine(settings.StoragePath, StorageFolder.Served),
        new OwnTrouble(cluster.Participation, RemotecfgOptions.BlockName, _time).ReadAsync);

    private async Task PrepareStorageAsync()
    {
        StorageFolder.CloseWhatIsMade();
        StorageFolder.Prepare(settings.StoragePath, log);
        await before.FollowAsync();
    }

    /// <summary>The tree of all that runs on this host.</summary>
    private Supervisor Assemble(Graph graph, NodeDelivery delivery, ClusterPart cluster, NodeEvents events)
    {
        var host = new Supervisor(Environment.MachineName, "host", events, _time);
        host.Adopt(graph.Supervisor);
        host.Adopt(delivery.Supervisor);
        host.Adopt(cluster.Participation.Supervisor);
        return host;
    }

    private async Task WorkAsync(
        Graph graph, OwnLogSource own, ClusterPart cluster, Supervisor host, Task announcements,
        Func<CancellationToken, Task<IReadOnlyList<string>>> reload, CancellationToken stop)
    {
        using var hangup = PosixSignalRegistration.Create(PosixSignal.SIGHUP, signal =>
        {
            signal.Cancel = true;
            _ = reload(stop);
        });
        Task[] work =
        [
            graph.Supervisor.RunAsync(graph.RunAsync, RestartPolicy.Forever, stop),
            host.CreateChild("own log", "loop").RunAsync(own.RunAsync, RestartPolicy.Forever, stop),
            cluster.Participation.RunAsync(stop),
            _manager.KeepAliveAsync(stop),
            announcements,
            _remote?.FollowAsync(reload, stop) ?? Task.CompletedTask,
            ProgramPages.ReleaseAsync(_time, stop),
        ];
        foreach (var task in work) await task.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        _manager.Stopping();
    }

    /// <returns>Errors; empty when the configuration is in force.</returns>
    private async Task<IReadOnlyList<string>> ReloadAsync(
        Graph graph, Uri address, AdminAccess access, CancellationToken cancel)
    {
        if (_remote is not null) await _remote.FetchAsync(cancel);
        var read = settings.Configuration is null
            ? ReadBuiltIn(address, access) : reader.ReadPath(settings.Configuration);
        var loading = await LoadAsync(graph, read, cancel);
        _remote?.Settle(loading.Count == 0);
        IReadOnlyList<string> errors =
        [
            .. loading, .. access.TryReload(out var refused) ? [] : new[] { refused },
            .. _remote?.Distrust is { } distrust ? new[] { distrust } : [],
        ];
        if (errors.Count == 0) log.Write(LogSeverity.Info, Part, "configuration reloaded");
        else
        {
            _configuration!.Refused(errors);
            log.Write(LogSeverity.Error, Part, "the new configuration was not loaded: the old one stays in force",
                new LogField("errors", errors.Count), new LogField("first", errors[0]));
        }

        _presence?.Changed();
        return errors;
    }

    private async Task<IReadOnlyList<string>> LoadAsync(Graph graph, ReadConfiguration read, CancellationToken cancel)
    {
        await _loading.WaitAsync(cancel);
        try
        {
            foreach (var warning in read.Warnings)
                log.Write(LogSeverity.Warn, "config", "works, but look at it", new LogField("warning", warning));
            var errors = read.Plans is null ? read.Errors : await graph.LoadAsync(read.Plan, cancel);
            if (errors.Count > 0) return errors;
            _disabled = [.. read.Disabled.Select(StateOf)];
            _configuration!.Taken(read);
            _presence?.Changed();
            return errors;
        }
        finally
        {
            _loading.Release();
        }
    }

    private List<IAdminRoutes> Routes(
        Func<IReadOnlyList<ComponentState>> running, NodeDelivery delivery, ExporterPages exporters, LogStore? store,
        Func<CancellationToken, Task<IReadOnlyList<string>>> reload)
    {
        _metrics.Gauge("weir_build_info", "Always 1; the label has the version.", "version")
            .With(NodeVersion.Text).Set(1);
        MetricAliases.Register(_metrics, reader.IsPromtail);
        NodeGauges.Register(_metrics, () => [.. running(), .. _disabled]);
        ConfigurationReader MakeReader() => new(settings.Stability, settings.Format, new HostInspection());
        List<IAdminRoutes> routes =
        [
            new HealthRoutes(() => _unready, running, reload, () => delivery.SpoolTrouble),
            new MetricsRoutes(_metrics),
            new LogRoutes(log),
            new PageRoutes(),
            new XRayRoutes(running, _configuration!, reader, () => settings.Configuration is { } path
                ? MakeReader().ReadPath(path) : _configuration!.InForce!),
            new ConfigurationRoutes(_configuration!, settings.Configuration, MakeReader),
            new ComponentRoutes(() => [.. running(), .. _disabled]),
            new AlloyRoutes(running),
            new LaneRoutes(delivery),
            new CardinalityRoutes(delivery),
            new ExporterRoutes(exporters),
        ];
        if (reader.IsPromtail) routes.Add(new PromtailRoutes(running, () => _configuration!.Masked));
        routes.Add(store is null ? new StoreOffRoutes() : new StoreRoutes(store, _labels, _time));
        return routes;
    }

    private AdminAccess CreateAccess(IPAddress address, ReadConfiguration? early) => new(
        BlockOf<HttpBlockOptions>(early, "http") ?? new HttpBlockOptions(),
        AdminToken.Read(settings.TokenFile, Environment.GetEnvironmentVariable(AdminToken.Variable)),
        !IPAddress.IsLoopback(address), _time)
    {
        Hosts = new AllowedHosts(address, settings.AllowedHosts),
        MetricsArePublic = settings.MetricsArePublic,
        // Whoever has let Promtail listen there has its targets read from elsewhere.
        TargetsArePublic = settings.Dialect == Dialect.Promtail && early?.ListenAddress is { Length: > 0 },
        Metrics = _metrics,
    };

    /// <summary>Where a Promtail file has its server listen. Where the file has a port alone, Promtail listens on every
    /// address; this node does so only on request or in its place, because its API can do more.</summary>
    private IPEndPoint? PromtailEndpoint(ReadConfiguration? early)
    {
        var isInItsPlace = settings.Dialect == Dialect.Promtail;
        if ((early?.ListenAddress ?? (isInItsPlace ? NodeSettings.PromtailPort : "")) is not { Length: > 0 } text)
            return null;
        _ = ListenEndpoint.TryParse( // checked when the file was read
            text, isInItsPlace ? IPAddress.Any : IPAddress.Loopback, out var endpoint);
        if (text.StartsWith(':') && !isInItsPlace)
        {
            log.Write(LogSeverity.Warn, Part, "Promtail listened on every address, this node on loopback alone: set "
                + "server.http_listen_address or --server.http.listen-addr for others, and --server.http.token-file",
                new LogField("address", endpoint));
        }

        return endpoint;
    }

    private SqliteSpool OpenSpool() => SqliteSpool.Open(
        new SpoolOptions { Directory = settings.SpoolPath, BytesMax = settings.SpoolBytesMax },
        new SpoolEvents(log, _metrics), _time, Random.Shared);

    private LogStore? OpenStore() => settings.ServesStore
        ? new LogStore(Path.Combine(settings.StoragePath, "store.db"), _labels, settings.StoreBytesMax) : null;

    private ReadConfiguration ReadBuiltIn(Uri address, AdminAccess access) => reader.Read([new SourceFile(
        BuiltInConfiguration.Name, BuiltInConfiguration.Compose(
            Environment.GetEnvironmentVariable, Path.Exists,
            settings.IsHost ? null : new Uri(address, "/loki/api/v1/push").ToString(), access.OwnToken))]);

    /// <summary>A block that is needed before the graph runs; it refers to no component.</summary>
    private static T? BlockOf<T>(ReadConfiguration? read, string name)
        where T : class =>
        read?.Plans?.FirstOrDefault(plan => plan.Name == name)?.Evaluate(_ => null).Options as T;

    private ComponentState StateOf(DisabledBlock block) => new(
        block.Id, block.Name, new Health(HealthState.Disabled, block.Reason, _time.GetUtcNow()), [], null, null, null);
}
