using Weir.Node.Configuration;
using Weir.Node.Platform.Actors;
using Weir.Node.Platform.Http.Server;
using Weir.Node.Platform.Logging;
using Weir.Node.Settings;
using Weir.Node.Sources;
using Weir.Node.Spool;
using Weir.Node.Wiring;
using Weir.Protocol.Batches;
using Weir.Routing.Configuration.Http;
using Weir.Routing.Delivery;
using Weir.Routing.Delivery.Destinations;
using Weir.Routing.Foundation.Actors;
using Weir.Routing.Foundation.Metrics;
using Weir.Routing.Foundation.Ports;
using Weir.Routing.Pipeline.Components;

namespace Weir.Node.Checking.Trials;

/// <summary>Runs a configuration without sending anything: others get what would be pushed.</summary>
/// <remarks>
/// Everything up to the endpoint is the node's own, spool included, in a folder that goes with it: sources start as
/// those of a new node do, and no position is kept.
/// </remarks>
/// <param name="part">The name of the run in the log.</param>
internal sealed class SilentRun(NodeSettings settings, ProcessLog log, string part)
{
    private readonly TimeProvider _time = TimeProvider.System;

    /// <param name="open">Makes what takes the pushes to an endpoint of a component.</param>
    /// <returns>The exit code: 0 after a stop, 1 when the configuration cannot run.</returns>
    public async Task<int> RunAsync(Func<string, IEndpointOptions, IPushClient> open, CancellationToken stop)
    {
        var reader = new ConfigurationReader(
            settings.Stability, settings.Format, new HostInspection(), isRunning: true);
        var read = reader.ReadPath(settings.Configuration!);
        if (read.Plans is null) return ReadConfiguration.Refuse(read.Errors);
        foreach (var warning in read.Warnings)
            log.Write(LogSeverity.Warn, "config", "works, but look at it", new LogField("warning", warning));
        var folder = Directory.CreateTempSubdirectory("weir-dry-run-");
        try
        {
            return await RunAsync(read.Plan, folder.FullName, open, stop);
        }
        finally
        {
            folder.Delete(recursive: true);
        }
    }

    private async Task<int> RunAsync(
        PlanGraph plan, string folder, Func<string, IEndpointOptions, IPushClient> open, CancellationToken cancel)
    {
        using var ending = CancellationTokenSource.CreateLinkedTokenSource(cancel);
        var stop = ending.Token;
        var metrics = new MetricRegistry();
        var labels = new LabelSets();
        await using var actors = new NodeActors(log, _time);
        var events = new NodeEvents(log, metrics) { Supervision = actors };
        await using var spool = SqliteSpool.Open(
            new SpoolOptions { Directory = folder, BytesMax = settings.SpoolBytesMax },
            new SpoolEvents(log, metrics), _time, Random.Shared);
        await using var delivery = new NodeDelivery(spool, labels, events, _time, Random.Shared);
        var own = new OwnLogSource(log, labels, _time, metrics);
        using var factory = new ComponentFactory(
            log, own, new AdminAccess(new HttpBlockOptions()), delivery, _time, open)
        {
            Alloy = new AlloyStorage(settings.AlloyPath), InputEnded = ending.Cancel,
        };
        await using var graph = new Graph(factory.Make, labels, events, _time);
        await delivery.StartAsync(stop);
        var errors = await graph.LoadAsync(plan, stop);
        if (errors.Count > 0) return ReadConfiguration.Refuse(errors);
        log.Write(LogSeverity.Info, part, "nothing is delivered and no position is kept; it ends at Ctrl-C");
        Task[] work =
        [
            graph.Supervisor.RunAsync(graph.RunAsync, RestartPolicy.Forever, stop),
            new Supervisor("own log", "loop", events, _time).RunAsync(own.RunAsync, RestartPolicy.Forever, stop),
        ];
        foreach (var task in work) await task.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        return 0;
    }
}
