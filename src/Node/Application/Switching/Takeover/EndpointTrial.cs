using Weir.Node.Application.Wiring;
using Weir.Node.Operate.Configuration;
using Weir.Node.OperatingSystem.Logging;
using Weir.Protocol.Cluster;
using Weir.Routing.Cluster.Paths;
using Weir.Routing.Delivery.Lanes;
using Weir.Routing.Delivery.Pushing.Answers;
using Weir.Routing.Delivery.Pushing.Bodies;
using Weir.Routing.Foundation.Faults;
using Weir.Routing.Foundation.Ports;
using Weir.Routing.Foundation.Text;
using Weir.Routing.Pipeline.Components;

namespace Weir.Node.Application.Switching.Takeover;

/// <summary>Sends an empty push, with the configured credentials, to each endpoint of a configuration. It runs only
/// the destinations and the components that their arguments need, so it reads no log and opens no port.</summary>
internal static class EndpointTrial
{
    private static readonly TimeSpan AnswerWithin = TimeSpan.FromSeconds(10);

    private static readonly string[] Destinations =
        ["loki.write", "prometheus.remote_write", "otelcol.exporter.otlp", "otelcol.exporter.otlphttp"];

    /// <returns>A sentence for each endpoint that fails.</returns>
    public static async Task<List<string>> RunAsync(ReadConfiguration read, CancellationToken cancel)
    {
        var builder = NodeBuilder.Bare(new ProcessLog(TextWriter.Null, TimeProvider.System));
        return await builder.TryOutAsync<List<string>>("takeover", async node =>
        {
            await node.Delivery.StartAsync(cancel);
            var errors = await node.Graph.LoadAsync(exportsOf => KeepDestinations(read.Plan(exportsOf)), cancel);
            if (errors.Count > 0) return [.. errors.Select(error => $"the endpoints cannot be tested: {error}")];
            var paths = await Task.WhenAll(
                from destination in node.Delivery.Destinations
                from endpoint in destination.Settings.Endpoints
                select TestAsync(destination.Id, endpoint, cancel));
            EndpointTest.MarkUnusedSignals(paths, isUsed: _ => false);
            // Without a tenant, Loki rejects the test although it accepts the lines, whose tenants come from a stage.
            var failing = paths.Where(path => path.State == PathState.Failing)
                .Where(path => !AnswerText.IsMissingTenant(path.Cause));
            return [.. failing.Select(path => $"the endpoint {path.Address} fails: {path.Cause}").Distinct()];
        });
    }

    /// <summary>Keeps the destinations to which something sends, and the components that they depend on.</summary>
    private static GraphPlan KeepDestinations(GraphPlan plan)
    {
        var referenced = plan.Components.SelectMany(component => component.References).ToHashSet();
        var needed = plan.ShapedBy.ToHashSet();
        foreach (var component in plan.Components.Reverse())
        {
            if (Destinations.Contains(component.Name) && referenced.Contains(component.Id)) needed.Add(component.Id);
            if (needed.Contains(component.Id)) needed.UnionWith(component.References);
        }

        return plan with { Components = [.. plan.Components.Where(component => needed.Contains(component.Id))] };
    }

    private static async Task<PathResult> TestAsync(
        string destination, EndpointSettings endpoint, CancellationToken cancel)
    {
        using var late = CancellationTokenSource.CreateLinkedTokenSource(cancel);
        late.CancelAfter(AnswerWithin);
        PushAnswer answer;
        try
        {
            answer = await endpoint.Client.PushAsync(PushBody.Empty.Pieces, endpoint.TenantId, late.Token);
        }
        catch (OperationCanceledException) when (!cancel.IsCancellationRequested)
        {
            answer = PushAnswer.CreateUnsent(EndpointFaults.Timeout, "");
        }

        var path = EndpointTest.Judge(answer);
        path.Endpoint = $"{destination} {DisplayUrl.ShowEndpoint(endpoint.Name)}";
        path.Address = endpoint.Host;
        return path;
    }
}
