using Weir.Node.Deliver.Spool;
using Weir.Node.Deliver.Store;
using Weir.Node.Fleet.Cluster;
using Weir.Node.Fleet.RemoteConfig;
using Weir.Node.Operate.Search;
using Weir.Node.Operate.Status;
using Weir.Node.OperatingSystem;
using Weir.Node.OperatingSystem.Http.Server;
using Weir.Node.OperatingSystem.Linux;
using Weir.Node.OperatingSystem.Logging;
using Weir.Node.Watch.Alerting;
using Weir.Node.Watch.HostChecks;
using Weir.Node.Watch.Services;
using Weir.Protocol.Batches;
using Weir.Routing.Delivery;
using Weir.Routing.Delivery.Destinations;
using Weir.Routing.Foundation.Loops;
using Weir.Routing.Foundation.Metrics;
using Weir.Routing.Foundation.Ports;
using Weir.Routing.Pipeline.Components;
using Weir.Routing.Pipeline.Process;

namespace Weir.Node.Application.Wiring;

/// <summary>Builds a node, either for <c>weir run</c> or for a test run, which omits the optional parts.</summary>
internal sealed record NodeBuilder(ProcessLog Log, NodeEvents Events, SpoolOptions Spool)
{
    public LabelSets Labels { get; init; } = new();

    public TimeProvider Time { get; init; } = TimeProvider.System;

    public AdminAccess Access { get; init; } = new(new HttpBlockOptions());

    public NodeTies Ties { get; init; } = new();

    /// <summary>Opens the node's fleet. This is the only difference between a standalone node, a cluster member and a
    /// node with a broker.</summary>
    public Func<NodeIdentity, SqliteSpool, IFleet> OpenFleet { get; init; } = (_, _) => new NoFleet();

    /// <summary>Creates the client for a component's endpoint. If null, the normal push client is used.</summary>
    public Func<string, IEndpointOptions, IPushClient>? OpenEndpoint { get; init; }

    /// <summary>Returns the address of the admin endpoint, once it is listening.</summary>
    public Func<Uri> Address { get; init; } = () => new Uri("http://localhost/");

    /// <summary>Returns the status entries that are listed before the components.</summary>
    public Func<IEnumerable<ComponentState>> Shown { get; init; } = () => [];

    /// <summary>The folder that caches configurations from a server. Null in a test run, which no other node or server
    /// learns about.</summary>
    public string? ServedPath { get; init; }

    /// <summary>The embedded store, or null if there is none. The caller owns it.</summary>
    public LogStore? Store { get; init; }

    /// <summary>The settings of <c>--store.copy</c>. If null, the store gets only the lines that are pushed to
    /// it.</summary>
    public CopySettings? Copy { get; init; }

    /// <summary>The storage is new, and the sources continue from no other collector's positions.</summary>
    public bool IsFirstRun { get; init; }

    /// <summary>The operator expects other nodes to share the work of clustered components.</summary>
    public bool ExpectsPeers { get; init; }

    /// <summary>Whether the configuration is a Promtail file.</summary>
    public Func<bool> IsPromtail { get; init; } = () => false;

    /// <summary>Called after each commit of the spool.</summary>
    public Action? Committed { get; init; }

    /// <summary>Builds the node, passes it to <paramref name="use"/>, and then disposes its parts in reverse order,
    /// sources first.</summary>
    /// <param name="use">Uses the node. It must start the parts that it needs, because nothing is running yet.</param>
    /// <exception cref="IOException">The storage or the fleet cannot be opened.</exception>
    public async Task<T> BuildAsync<T>(Func<BuiltNode, Task<T>> use)
    {
        var time = Time;
        await using var spool = SqliteSpool.Open(Spool, new SpoolEvents(Log, Events.Metrics), time, Random.Shared);
        spool.Committed = Committed;
        var identity = NodeIdentity.ReadOrMake(Spool.Directory);
        await using var fleet = OpenFleet(identity, spool);
        var gaps = new StoreGaps(
            Path.GetDirectoryName(Spool.Directory)!, Store, Copy is not null, time.GetUtcNow(), IsFirstRun);
        await using var copy = OpenCopy(gaps);
        await using var delivery = new NodeDelivery(spool, Labels, Events, time, Random.Shared, fleet.Route);
        spool.ReleasePositions(); // free the spool's copy of the positions: the committer has its own now
        var links = fleet.Attach(delivery);
        await ReadDeliveryFilesAsync(delivery, spool, links);
        copy?.Follow(delivery, new OwnEndpoint(Address, links.Roles));
        await using var maintenance =
            Store is null ? null : new MaintenanceLoop(Store, delivery.Supervisor, Log, time);

        // Status sources are added later, to break a cycle: the cluster reports components, which use the cluster.
        List<Func<IEnumerable<ComponentState>>> shown = [Shown];
        if (links.Broker is null) shown.Add(BrokerWiring.WarnIfUsed(Spool.Directory, Log, time.GetUtcNow()));
        Func<IReadOnlyList<ComponentState>> running = () => [.. shown.SelectMany(part => part()).Select(FitRemedies)];
        var search = CreateSearch(spool, delivery, running, gaps, copy, links);
        await using var searches = new OpenSearches(search, Events.Metrics, time);
        AlertService? alerts = null;
        var ties = Ties with { GetAlerts = () => alerts, StoragePath = Spool.Directory, MeasureStore = MeasureStore };
        var cluster = new ClusterPart(
            identity, links, running, delivery, spool, Events, time, Address, Drain, FeatureList.Create(ties),
            searches, IsPromtail) { Exits = new UncleanExits(Spool.Directory, Log, time) };
        var services = CreateReporter(spool, delivery, search.Coverage, () => alerts);
        await using var alerting = alerts = Ties.IsTrial ? null : new AlertService(
            new(cluster.Participation, delivery, Spool.Directory, Events, time, links.HasSingleton, links.IsCutOff)
            {
                Traces = FollowContainers(delivery, search.Coverage, cluster, isWriter: links.HasSingleton is not null),
                ListOrigins = services.ListOrigins, ClusterFolder = links.ClusterFolder, Copies = links.Copies,
            }, Ties.Machine);
        services.AddTo(cluster.Service);
        ties = ServedPath is null ? ties : ties with
        {
            Links = links,
            Sharing = cluster.Participation.Members,
            Facts = new CollectorFacts(
                identity.Id, ServedPath,
                new OwnTrouble(cluster.Participation, RemotecfgOptions.BlockName, time).ReadAsync, ties.HostNameForm),
        };

        var own = new OwnLogSource(Log, Labels, time, Events.Metrics);
        using var factory = new ComponentFactory(Log, own, Access, delivery, time, OpenEndpoint, ties);
        await using var graph = new Graph(factory.Make, Labels, Events, time);
        var lacksPeers = ExpectsPeers && fleet is NoFleet;
        if (lacksPeers) Log.Write(LogSeverity.Warn, "cluster", UnsharedWork.Fault.Message);
        shown.AddRange(() => cluster.Shown, FollowComponents(graph, lacksPeers));

        var host = CreateHost(graph.Supervisor, delivery.Supervisor, cluster.Participation.Supervisor);
        var node = new BuiltNode(Log, fleet, links, delivery, cluster, own, factory, graph, host, running)
        {
            Alerts = alerts,
            Orphans = new OrphanedLines(graph, delivery.Positions, Labels, Events, time),
        };
        shown.AddRange(() => node.FailedTasks, () => alerts?.Shown ?? [], () => ListStoreNotes(copy));
        return await cluster.Exits.WatchAsync(() => use(node));
    }

    private async Task ReadDeliveryFilesAsync(NodeDelivery delivery, SqliteSpool spool, ClusterLinks links)
    {
        delivery.Successes.ExemptEndpoints = SpoolSettings.Read(Spool.Directory).ExemptEndpoints;
        delivery.History = await AuditFiles.OpenHistoryAsync(Spool.Directory, spool, links, Log, Time);
        delivery.Shortfalls = AuditFiles.OpenShortfalls(Spool.Directory, Log);
    }

    private LocalCopy? OpenCopy(StoreGaps gaps)
    {
        if (Store is null) return null;
        if (Copy is null)
        {
            CopyRetention.Forget(Spool.Directory);
            return null;
        }

        var now = Time.GetUtcNow();
        var retention = Copy.Retention.Resume(Spool.Directory, Store.FindOldest(null, includesReserve: true), now);
        if (retention.FindWarning(now) is { } held) Log.Write(LogSeverity.Warn, "store", held.Message);
        return new LocalCopy(Store, Copy with { Retention = retention }, Events, Time, gaps);
    }

    private Supervisor CreateHost(params Supervisor[] parts)
    {
        var host = new Supervisor(HostName.Short, "host", Events, Time);
        foreach (var part in parts) host.Adopt(part);
        return host;
    }

    private Func<IEnumerable<ComponentState>> FollowComponents(Graph graph, bool lacksPeers)
    {
        var certificates = new OwnCertificates(Time);
        return () =>
        {
            var components = certificates.AddNotes(graph.Components);
            return lacksPeers ? UnsharedWork.Mark(components) : components;
        };
    }

    private ComponentState FitRemedies(ComponentState component) =>
        component with { Health = component.Health.FitTo(component.Id, IsPromtail(), OwnInstallation.Current) };

    private NodeSearch CreateSearch(
        SqliteSpool spool, NodeDelivery delivery, Func<IReadOnlyList<ComponentState>> list, StoreGaps gaps,
        LocalCopy? copy, ClusterLinks links) =>
        new(spool, delivery, OpenStore(), Copy is not null, Time)
        {
            ListComponents = list,
            Gaps = Store is null ? null : gaps,
            GetCopyAge = () => copy?.GetAge(),
            Coverage = Store is null ? null
                : new StoreCoverage(Store, Copy is not null, delivery, new OwnEndpoint(Address, links.Roles), list),
        };

    private ServiceReporter CreateReporter(
        SqliteSpool spool, NodeDelivery delivery, StoreCoverage? coverage, Func<AlertService?> getAlerts) =>
        new(spool, delivery, Store, Time)
        {
            Coverage = coverage, ListPlatforms = () => getAlerts()?.Hosts.Platforms ?? [],
        };

    private StoreSearch? OpenStore() => Store is null ? null : new StoreSearch(Store, Labels);

    private ContainerTraces? FollowContainers(
        NodeDelivery delivery, StoreCoverage? coverage, ClusterPart cluster, bool isWriter)
    {
        if (Ties.Machine is null) return null;
        var traces = new ContainerTraces(delivery, isWriter ? null : OpenStore(), coverage, Time);
        delivery.Stored += traces.Recent.Add;
        cluster.Service.Extensions[Protocol.Cluster.Request.WhatOneofCase.FindLastError] = traces;
        return traces;
    }

    private IEnumerable<ComponentState> ListStoreNotes(LocalCopy? copy)
    {
        var now = Time.GetUtcNow();
        foreach (var note in Store?.ListNotes(now) ?? []) yield return ComponentState.Create("store", note, now);
        if (copy?.FindWarning() is { } held) yield return ComponentState.Create("store.retention", held, now);
        if (copy?.FindNote() is { } skipped) yield return ComponentState.Create("store.copy", skipped, now);
    }

    private StoreUsage? MeasureStore() =>
        Store is null ? null : Store.Measure(Time.GetUtcNow()) with { RetentionSeconds = Copy?.Retention.Age };

    private void Drain()
    {
        Events.IsLeaving = true;
        Ties.Stop();
    }

    /// <summary>Builds and uses a node in a temporary folder that is deleted afterwards, so no position is
    /// kept.</summary>
    /// <param name="name">The part of the folder's name after <c>weir-</c>.</param>
    public async Task<T> TryOutAsync<T>(string name, Func<BuiltNode, Task<T>> use) =>
        await TryOutAsync(CreateTemporaryFolder(name), use);

    /// <param name="folder">An empty folder, which is deleted afterwards.</param>
    public async Task<T> TryOutAsync<T>(DirectoryInfo folder, Func<BuiltNode, Task<T>> use)
    {
        try
        {
            var spool = Spool with { Directory = folder.FullName };
            return await (this with { Spool = spool, Ties = Ties with { IsTrial = true } }).BuildAsync(use);
        }
        finally
        {
            folder.Delete(recursive: true);
        }
    }

    /// <summary>Creates a minimal builder for a test run that starts no source.</summary>
    public static NodeBuilder Bare(ProcessLog log) =>
        new(log, new NodeEvents(log, new MetricRegistry()), new SpoolOptions { Directory = "" });

    /// <summary>Creates a temporary folder. It adds the path to an error, because .NET's message omits it.</summary>
    private static DirectoryInfo CreateTemporaryFolder(string name)
    {
        try
        {
            return Directory.CreateTempSubdirectory($"weir-{name}-");
        }
        catch (Exception unusable) when (unusable is IOException or UnauthorizedAccessException)
        {
            throw new IOException($"cannot create a temporary folder in {Path.GetTempPath()} "
                + $"({unusable.Message.TrimEnd('.')}): make it writable, or set TMPDIR", unusable);
        }
    }
}
