using Weir.Protocol.Batches;
using Weir.Routing.Configuration.Http;
using Weir.Routing.Delivery.Builders;
using Weir.Routing.Delivery.Destinations;
using Weir.Routing.Delivery.Lanes;
using Weir.Routing.Delivery.Routes;
using Weir.Routing.Expressions.Entries;
using Weir.Routing.Pipeline.Components;
using Weir.Routing.Pipeline.Process;

namespace Weir.Node.Application.Checking.Planning;

/// <summary>Replaces a destination in a replay, and records the entries that it would send.</summary>
internal sealed class ReplayDestination(IComponentHost host, WriteOptions options, List<ReplayedLine> output)
    : ILogsReceiver, ILogsInlet
{
    private readonly Label[] _external = [.. options.ExternalLabels.Select(pair => new Label(pair.Key, pair.Value))];
    private readonly TenantChoice _choice = new(options.TenantLabel, options.TenantId);
    private readonly string _tenants = string.Join(", ", options.Endpoints.Select(one => one.TenantId).Distinct());
    private readonly RouteSet _routes = EndpointRoutes.Create(options.Endpoints);

    /// <summary>The writers' endpoints for the destination; empty outside a fleet.</summary>
    public IReadOnlyList<EndpointRoute> Writers { get; init; } = [];

    public bool HoldsLines => false;

    public ILogsInlet Open() => this;

    public ValueTask SendAsync(LogBatch batch, CancellationToken cancel)
    {
        foreach (ref var entry in batch.Entries)
        {
            var final = FinalLabels.Of(entry.Labels, _external, _choice, host.Labels);
            var labels = final.GetStream(((IBatch)batch).Source, host.Labels);
            var tenant = final.Tenant;
            var traced = StageTrace.EntryOf(batch, entry);
            var level = LineLevels.Of(LineLevels.OfStream(labels), batch.Metadata(entry), batch.Line(entry));
            var choice = (Writers.Count > 0 ? Writers[0].Routes : _routes).Choose(labels);
            output.Add(new ReplayedLine(
                (int)entry.Resume, Describe(choice), tenant.Length > 0 ? tenant : _tenants, labels,
                string.Join(' ', traced.Metadata.Select(pair => $"{pair.Name}={pair.Value}")), traced.Line,
                entry.LineLength, level >= LineLevel.Error, (host.Id, tenant, choice)));
        }
        batch.Dispose();
        return ValueTask.CompletedTask;
    }

    public ValueTask ReleaseAsync(bool ending, CancellationToken cancel) => ValueTask.CompletedTask;

    public void Dispose()
    {
        // This inlet owns no resources.
    }

    /// <remarks>It includes only the host and port of each URL, because the rest may contain credentials.</remarks>
    private string Describe(EndpointChoice? choice)
    {
        var endpoints = choice is not null && Writers.Count > 0
            ? choice.DescribeRules()
            : options.Endpoints.Where(endpoint => choice?.Contains(EndpointName.Of(endpoint)) != false)
                .Select(endpoint => HttpAddress.Parse(endpoint.Url).Authority);
        var names = string.Join(", ", endpoints);
        return names.Length == 0 ? host.Id : $"{host.Id} ({names})";
    }
}
