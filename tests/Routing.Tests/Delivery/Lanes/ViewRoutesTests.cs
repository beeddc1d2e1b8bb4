using Weir.Protocol.Batches;
using Weir.Routing.Delivery;
using Weir.Routing.Delivery.Builders;
using Weir.Routing.Delivery.Cardinality;
using Weir.Routing.Delivery.Lanes;

namespace Weir.Routing.Tests.Lanes;

public sealed class ViewRoutesTests
{
    private const string Id = "prometheus.remote_write.default";

    private readonly DeliveryFixture _fixture = new();

    [Fact]
    public void Idle_tenants_are_forgotten_and_the_others_keep_their_samples_and_series_limits()
    {
        var limiter = new SeriesLimiter(
            new Dictionary<string, ulong[]>(), new() { SeriesMax = 1 }, () => { }, _fixture.Time);
        var settings = DeliveryFixture.Settings(DeliveryFixture.Endpoint(new SampleEndpoint())) with
        {
            SeriesLimiters = new Dictionary<string, SeriesLimiter> { [""] = limiter },
        };

        _fixture.Run(settings, async () =>
        {
            var destination = (Destination)_fixture.Delivery.SamplesReceiverOf(Id);
            var routes = new ViewRoutes(destination, settings, new EndpointView("", SampleView.Whole), "scrape");
            Assign(routes, "gone");
            await Task.Delay(NodeDelivery.IdleMax * 0.7, _fixture.Time);
            Assign(routes, "quiet", "active");
            await Task.Delay(NodeDelivery.IdleMax * 0.7, _fixture.Time);

            Assert.Equal(["active", "new"], Assign(routes, "active", "new"));
            Assert.Equal(["quiet", "active", "new"], routes.Builders.Select(builder => builder.Tenant));
            Assert.Equal(["gone"], Assign(routes, "gone"));
        }, Id);
    }

    /// <summary>Each tenant has two series, of which its limit admits one.</summary>
    /// <returns>The tenants of the admitted samples.</returns>
    private string[] Assign(ViewRoutes routes, params string[] tenants)
    {
        using var batch = new SampleBatch();
        foreach (var tenant in tenants)
        {
            foreach (var name in new[] { $"{tenant}_admitted", $"{tenant}_refused" })
                batch.Add(_fixture.Labels.Of([new Label(SeriesLabels.Name, name), new("__tenant_id__", tenant)]), 1, 1);
        }

        routes.Assign(batch);
        var sent = routes.Describe(batch);
        return [.. sent.Targets.Take(batch.Count).Where(target => target >= 0).Select(target => sent.Tenants[target])];
    }
}
