using Weir.Node.Application.Settings;
using Weir.Node.Application.Wiring;
using Weir.Node.Collect.Sources;
using Weir.Node.Deliver.Spool;
using Weir.Node.Operate.Configuration;
using Weir.Node.OperatingSystem.Actors;
using Weir.Node.OperatingSystem.Logging;
using Weir.Routing.Delivery.Destinations;
using Weir.Routing.Foundation.Loops;
using Weir.Routing.Foundation.Metrics;
using Weir.Routing.Foundation.Ports;

namespace Weir.Node.Application.Checking.Trials;

/// <summary>Runs a configuration without sending anything. The pushes go to clients that the caller supplies.</summary>
/// <remarks>Everything before the endpoint runs as on a node. The spool is in a temporary folder that is deleted
/// afterwards, so sources start as on a new node, and no position is kept.</remarks>
/// <param name="part">The name of the run in the log.</param>
internal sealed class SilentRun(NodeSettings settings, ProcessLog log, string part)
{
    /// <summary>Tells the user when the run ends.</summary>
    public string Ending { get; init; } = "press Ctrl-C to stop";

    /// <param name="open">Creates the client that receives the pushes for an endpoint of a component.</param>
    /// <returns>The exit code: 0 after a stop, 1 when the configuration cannot run.</returns>
    public async Task<int> RunAsync(Func<string, IEndpointOptions, IPushClient> open, CancellationToken cancel)
    {
        var reader = new ConfigurationReader(
            settings.Stability, settings.Format, new HostInspection(), isRunning: true)
        {
            HostNameForm = settings.FindHostNameForm(),
        };
        var read = reader.ReadPath(settings.Configuration!);
        if (read.Plans is null) return ReadConfiguration.Refuse(read.Errors);
        foreach (var warning in read.Warnings)
            log.Write(LogSeverity.Warn, "config", "configuration warning", new LogField("warning", warning));
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(cancel);
        await using var actors = new NodeActors(log, TimeProvider.System);
        var builder = new NodeBuilder(
            log, new NodeEvents(log, new MetricRegistry()) { Supervision = actors },
            new SpoolOptions { Directory = "", BytesMax = settings.SpoolBytesMax })
        {
            OpenEndpoint = open,
            Ties = new NodeTies
            {
                Alloy = new AlloyStorage(settings.AlloyPath), Stop = stop.Cancel, HostNameForm = reader.HostNameForm,
            },
        };
        return await builder.TryOutAsync("dry-run", async node =>
        {
            await node.Delivery.StartAsync(stop.Token);
            var errors = await node.Graph.LoadAsync(read.Plan, stop.Token);
            if (errors.Count > 0) return ReadConfiguration.Refuse(errors);
            log.Write(LogSeverity.Info, part, $"nothing is delivered and no positions are saved; {Ending}");
            await node.RunAsync(stop.Token);
            return 0;
        });
    }
}
