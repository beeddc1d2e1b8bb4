using System.Globalization;
using Weir.Protocol.Batches;
using Weir.Routing.Delivery.Lanes;

namespace Weir.Routing.Tests.Lanes;

public sealed class RemoteWriteGaugesTests
{
    private const string Id = "prometheus.remote_write.default";
    private const string Sent = "prometheus_remote_storage_queue_highest_sent_timestamp_seconds";
    private const string Pending = "prometheus_remote_storage_samples_pending";

    private readonly DeliveryFixture _fixture = new();

    [Theory]
    [InlineData("a", 1)]
    [InlineData("", 3)] // that lane's own series stays as it is
    public void The_series_without_a_tenant_follows_the_tenant_that_is_behind(string otherTenant, int whileBehind)
    {
        var isFailing = false;
        var failing = new SampleEndpoint(() => isFailing ? 503 : 204);
        var settings = DeliveryFixture.Settings(Endpoint(new SampleEndpoint(), otherTenant), Endpoint(failing, "b"));

        _fixture.Run(settings, async () =>
        {
            await SendAsync(1);
            isFailing = true;
            await SendAsync(2);
            await SendAsync(3);

            Assert.Equal((whileBehind, 3, 1), (Read(Sent, ""), Read(Sent, otherTenant), Read(Sent, "b")));
            Assert.Equal((0, 2), (Read(Pending, otherTenant), Read(Pending, "b")));

            isFailing = false;
            await _fixture.DeliveredAsync();

            Assert.Equal((3, 0), (Read(Sent, ""), Read(Pending, "b")));
        }, Id);
    }

    [Theory]
    [InlineData("a")]
    [InlineData("")]
    public void A_series_that_two_endpoints_share_follows_the_one_that_is_behind(string tenant)
    {
        var isFailing = false;
        var failing = DeliveryFixture.Endpoint(new SampleEndpoint(() => isFailing ? 503 : 204), "other");
        var settings = DeliveryFixture.Settings(
            Endpoint(new SampleEndpoint(), tenant), failing with { Host = "mimir", TenantId = tenant });

        _fixture.Run(settings, async () =>
        {
            await SendAsync(1);
            isFailing = true;
            await SendAsync(2);

            Assert.Equal((1, 1), (Read(Sent, ""), Read(Sent, tenant)));

            isFailing = false;
            await _fixture.DeliveredAsync();

            Assert.Equal((2, 2), (Read(Sent, ""), Read(Sent, tenant)));
        }, Id);
    }

    [Fact]
    public void An_idle_tenant_is_not_behind_and_the_series_ends_with_the_lanes()
    {
        var gauges = new RemoteWriteGauges(_fixture.Metrics);

        gauges.Collect([CreateIdleLane("a", sent: 10), CreateIdleLane("b", sent: 500)]);
        Assert.Equal(500, Read(Sent, ""));

        gauges.Collect([]);
        Assert.Null(Read(Sent, ""));
    }

    private static EndpointSettings Endpoint(SampleEndpoint client, string tenant) =>
        DeliveryFixture.Endpoint(client, $"to-{tenant}") with { Host = "mimir", TenantId = tenant };

    private LaneStatus CreateIdleLane(string tenant, double sent)
    {
        var series = PushFamilies.CreateNewestSent(_fixture.Metrics).With(Id, "mimir", tenant);
        series.Set(sent);
        return new LaneStatus(new(Id, "e", tenant, 0), LaneState.Idle, 0, 0, default, 0, 0, "", null)
        {
            NewestSent = new SentProgress(series),
        };
    }

    private int? Read(string name, string tenant)
    {
        var series = $"{name}{{component_id=\"{Id}\",url=\"mimir\",tenant=\"{tenant}\"}} ";
        var line = _fixture.Metrics.Render().Split('\n')
            .SingleOrDefault(line => line.StartsWith(series, StringComparison.Ordinal));
        return line is null ? null : int.Parse(line[series.Length..], CultureInfo.InvariantCulture);
    }

    private async Task SendAsync(int second)
    {
        using var inlet = _fixture.Delivery.SamplesReceiverOf(Id).Open();
        var batch = new SampleBatch();
        batch.Add(_fixture.Labels.Of([new Label(SeriesLabels.Name, "up")]), second * 1000, 1);
        await inlet.SendAsync(batch, default);
        await Task.Delay(TimeSpan.FromSeconds(15), _fixture.Time);
    }
}
