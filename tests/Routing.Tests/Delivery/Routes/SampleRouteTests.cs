using System.Text;
using Weir.Protocol.Batches;
using Weir.Routing.Delivery.Destinations;
using Weir.Routing.Delivery.Ledger;
using Weir.Routing.Tests.Pipeline;

namespace Weir.Routing.Tests.Delivery.Routes;

/// <summary>The routes of <c>prometheus.remote_write</c>, from their text to the pushes, in virtual time.</summary>
public sealed class SampleRouteTests
{
    private const string Id = "prometheus.remote_write.w";
    private const string Billing = "match = `{team=\"billing\"}`";
    private const string DropTeam = "write_relabel_config {\n action = \"labeldrop\"\n regex = \"team\"\n}";

    private readonly DeliveryFixture _fixture = new();
    private readonly Dictionary<string, SampleEndpoint> _endpoints = new() { ["a"] = new(), ["b"] = new() };

    [Theory]
    [InlineData("unmatched = true", Billing, "up{team=\"web\"}", "paid_total{team=\"billing\"}")]
    [InlineData("unmatched = true", "match = `{__name__=\"up\"}`", "paid_total{team=\"billing\"}", "up{team=\"web\"}")]
    [InlineData("unmatched = true", $"{Billing}\n{DropTeam}", "up{team=\"web\"}", "paid_total")]
    [InlineData($"unmatched = true\n{DropTeam}", $"{Billing}\n{DropTeam}", "up", "paid_total")]
    [InlineData("", $"{Billing}\n{DropTeam}", "paid_total{team=\"billing\"} up{team=\"web\"}", "paid_total")]
    public void Each_series_reaches_exactly_its_endpoints_and_is_counted_once(
        string a, string b, string atA, string atB) => Run(async component =>
        {
            await ApplyAsync(component, a, b);

            await SendAsync(1000);
            await _fixture.DeliveredAsync();

            Assert.Equal((atA, atB), (ListSeries("a"), ListSeries("b")));
            var total = await ReadLedgerAsync();
            var delivered = _endpoints.Values.Sum(endpoint => endpoint.Stored.Count);
            Assert.Equal((2, delivered, 0), (total.Read.Lines, total.Delivered.Lines, total.Difference));
            Assert.Empty(total.Dropped);
        });

    [Fact]
    public void An_endpoint_gets_only_the_metadata_of_its_own_metrics() => Run(async component =>
    {
        await ApplyAsync(component, "unmatched = true", Billing);

        await SendAsync(1000);
        await _fixture.DeliveredAsync();

        Assert.Equal(["0 up "], _endpoints["a"].Metadata);
        Assert.Equal(["0 paid "], _endpoints["b"].Metadata);
    });

    [Theory]
    [InlineData("", "paid_total{team=\"billing\"} paid_total{team=\"billing\"}")]
    [InlineData(DropTeam, "paid_total paid_total up")]
    public void Samples_in_a_builder_follow_new_routes_unless_they_were_relabeled(string rules, string atB) =>
        Run(async component =>
        {
            await ApplyAsync(component, rules, rules);
            await SendAsync(1000);

            await ApplyAsync(component, $"unmatched = true\n{rules}", $"{Billing}\n{rules}");
            await SendAsync(2000);
            await _fixture.DeliveredAsync();

            Assert.Equal(atB, ListSeries("b"));
            Assert.Empty(_fixture.Spool.DeadLetters);
            Assert.Equal(0, (await ReadLedgerAsync()).Difference);
        });

    private static async Task ApplyAsync(RemoteWriteComponent component, string a, string b)
    {
        var text = $"prometheus.remote_write \"w\" {{\n{Endpoint("a", a)}\n{Endpoint("b", b)}\n}}";
        await component.ApplyAsync(Configured.Options<object>(text), default);

        static string Endpoint(string name, string route) =>
            $"endpoint {{\n name = \"{name}\"\n url = \"http://{name}/\"\n verify_receiver = false\n {route}\n}}";
    }

    private static byte[] Describe(string name) =>
        [0x1a, (byte)(name.Length + 2), 0x12, (byte)name.Length, .. Encoding.UTF8.GetBytes(name)];

    private string ListSeries(string endpoint) => string.Join(
        ' ', _endpoints[endpoint].Stored.Select(sample => sample.Split(' ')[0]).Order(StringComparer.Ordinal));

    private async Task<LedgerBalance> ReadLedgerAsync() => LedgerView.Sum(
        LedgerView.Of((await _fixture.Spool.ReadLedgerAsync(default, default)).Rows, LedgerGrouping.Source, "node"));

    private async Task SendAsync(long timestamp)
    {
        var position = new SourcePosition(new SourceKey("prometheus.scrape.s", "target"), timestamp, "");
        var batch = new SampleBatch { Checkpoint = _fixture.Delivery.Positions.Begin(position) };
        foreach (var (name, team) in new[] { ("paid_total", "billing"), ("up", "web") })
            batch.Add(_fixture.Labels.Of([new Label(SeriesLabels.Name, name), new Label("team", team)]), timestamp, 1);
        batch.Describe([.. Describe("paid"), .. Describe("up")]);
        using var inlet = _fixture.Delivery.SamplesReceiverOf(Id).Open();
        await inlet.SendAsync(batch, default);
    }

    private void Run(Func<RemoteWriteComponent, Task> body) => _fixture.Run(DeliveryFixture.Settings(), async () =>
    {
        await using var component = new RemoteWriteComponent(
            new RecordingHost(Id, _fixture.Time), _fixture.Delivery, endpoint => _endpoints[endpoint.Name]);
        await body(component);
    }, Id);
}
