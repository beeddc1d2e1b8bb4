using Weir.Protocol.Batches;
using Weir.Routing.Delivery.Destinations;
using Weir.Routing.Delivery.Lanes;
using Weir.Routing.Delivery.Ledger;
using Weir.Routing.Foundation.Ports;
using Weir.Routing.Pipeline.Components;
using Weir.Routing.Tests.Pipeline;

namespace Weir.Routing.Tests.Delivery.Routes;

/// <summary>The routes of <c>loki.write</c>, from their text to the pushes, in virtual time.</summary>
public sealed class RouteTests
{
    private const string Audit = "match = `{kind=\"audit\"}`";
    private const string Unmatched = "unmatched = true";

    private readonly DeliveryFixture _fixture = new();
    private readonly List<(string Endpoint, ReceivedEntry Entry)> _received = [];
    private readonly RecordingHost _host;
    private IClusterWriters? _writers;
    private string _down = "";
    private int _opened;
    private long _sent;

    public RouteTests() => _host = new RecordingHost(DeliveryFixture.Id, _fixture.Time);

    [Theory]
    [InlineData("", Audit, "audit1 web2 3", "audit1")]
    [InlineData(Unmatched, Audit, "web2 3", "audit1")]
    [InlineData(Unmatched, "", "audit1 web2 3", "audit1 web2 3")]
    [InlineData(Unmatched, "match = `{kind!=\"web\"}`", "web2", "audit1 3")]
    [InlineData(Unmatched, "match = `{region=\"eu\", kind=~\"w.*\"}`", "audit1 3", "web2")]
    public void Each_stream_reaches_exactly_its_endpoints(string a, string b, string atA, string atB) =>
        Run(async component =>
        {
            await ApplyAsync(component, a, b, "external_labels = {region = \"eu\"}");

            await SendAsync("audit", "web", "");
            await _fixture.DeliveredAsync();

            Assert.Equal(atA.Split(' ').Order(), Received("a").Order());
            Assert.Equal(atB.Split(' ').Order(), Received("b").Order());
            var total = await ReadLedgerAsync();
            Assert.Equal((3, _received.Count, 0), (total.Read.Lines, total.Delivered.Lines, total.Difference));
            Assert.Empty(total.Dropped);
            Assert.Equal(3, _fixture.Spool.Journal.Sum(fragment => fragment.Facts.Entries));
        });

    [Fact]
    public void An_endpoint_that_is_down_holds_only_its_own_lines() =>
        Run(async component =>
        {
            _down = "b";
            await ApplyAsync(component, "", Audit);

            await SendAsync("web", "audit", "web");
            await Task.Delay(TimeSpan.FromMinutes(1), _fixture.Time);

            Assert.Equal(3, Received("a").Length);
            Assert.Equal(1, _fixture.Spool.Fragments.Sum(fragment => fragment.Facts.Entries));
        });

    [Theory]
    [InlineData("")]
    [InlineData("queue_config { min_shards = 4 }")]
    public void A_stream_keeps_its_order_and_its_backlog_when_its_route_changes(string queue) =>
        Run(async component =>
        {
            _down = "a";
            string[][] changes = [["", ""], ["", Audit], [Audit, Unmatched], ["", Audit], ["", ""]];
            foreach (var change in changes)
            {
                await ApplyAsync(component, $"{change[0]}\n{queue}", change[1]);
                // The second line is still in its builder when the routes change.
                await SendAsync("audit");
                await _fixture.Delivery.FlushAsync(default);
                await SendAsync("audit");
            }

            _down = "";
            await _fixture.DeliveredAsync();

            Assert.Equal(Enumerable.Range(1, 10).Select(number => $"audit{number}"), Received("a"));
            // Lines 4 and 5 were stored while only the first endpoint got this stream.
            Assert.Equal(Received("a").Except(["audit4", "audit5"]), Received("b"));
            Assert.Equal(2, _opened);
        });

    [Fact]
    public void Lines_in_a_builder_do_not_reach_a_new_endpoint_whose_route_excludes_them() =>
        Run(async component =>
        {
            await component.ApplyAsync(Parse($"loki.write \"w\" {{\n{Endpoint("a", "")}\n}}"), default);
            await SendAsync("web", "audit");

            await ApplyAsync(component, Unmatched, Audit);
            await _fixture.DeliveredAsync();

            Assert.Equal(["web1"], Received("a"));
            Assert.Equal(["audit2"], Received("b"));
            Assert.Equal(0, (await ReadLedgerAsync()).Difference);
        });

    [Fact]
    public void The_cardinality_guard_keeps_a_label_that_a_route_names() =>
        Run(async component =>
        {
            await ApplyAsync(
                component, Unmatched, Audit, "cardinality_guard {\n max_values_per_label = 1\n action = \"demote\"\n}");

            await SendAsync("web", "db", "audit");
            await _fixture.DeliveredAsync();

            Assert.Equal("{job=\"j\", kind=\"audit\"}", _received.Single(push => push.Endpoint == "b").Entry.Stream);
        });

    [Fact]
    [Provokes("destination.route_unused")]
    public void A_route_that_matches_nothing_for_an_hour_is_a_note_until_it_matches() =>
        Run(async component =>
        {
            await ApplyAsync(component, Unmatched, Audit);
            using var stop = new CancellationTokenSource();
            var running = component.RunAsync(stop.Token);

            await WaitAsync(minutes: 59, []);
            await WaitAsync(minutes: 2, ["destination.route_unused"]);
            await SendAsync("audit");
            await WaitAsync(minutes: 1, []);
            await WaitAsync(minutes: 58, []);
            await WaitAsync(minutes: 3, ["destination.route_unused"]);

            stop.Cancel();
            await Assert.ThrowsAnyAsync<OperationCanceledException>(() => running);
        });

    [Fact]
    public void The_first_route_is_refused_while_a_node_cannot_follow_it()
    {
        _writers = new OutdatedFleet();

        Run(async component =>
        {
            await ApplyAsync(component, "", "");

            var refusal = await Assert.ThrowsAsync<ComponentException>(() => ApplyAsync(component, "", Audit));

            Assert.Contains("web-1, web-2", refusal.Message);
            Assert.True(_fixture.Delivery.Destinations[0].Settings.Routes.IsEmpty);
        });
    }

    private static object Parse(string text) => Configured.Options<object>(text);

    private static string Endpoint(string name, string route) =>
        $"endpoint {{\n name = \"{name}\"\n url = \"http://{name}/push\"\n {route}\n}}";

    private static async Task ApplyAsync(WriteComponent component, string a, string b, string body = "") =>
        await component.ApplyAsync(
            Parse($"loki.write \"w\" {{\n{Endpoint("a", a)}\n{Endpoint("b", b)}\n{body}\n}}"), default);

    private async Task WaitAsync(int minutes, string[] codes)
    {
        await Task.Delay(TimeSpan.FromMinutes(minutes), _fixture.Time);
        Assert.Equal(codes, _host.Codes);
    }

    private string[] Received(string endpoint) =>
        [.. _received.Where(push => push.Endpoint == endpoint).Select(push => push.Entry.Line)];

    private async Task<LedgerBalance> ReadLedgerAsync() => LedgerView.Sum(
        LedgerView.Of((await _fixture.Spool.ReadLedgerAsync(default, default)).Rows, LedgerGrouping.Source, "node"));

    /// <summary>Sends one batch with a numbered line for each value of the label <c>kind</c>.</summary>
    private async Task SendAsync(params string[] kinds)
    {
        var position = new SourcePosition(new SourceKey("loki.source.file.f", "log"), _sent + kinds.Length, "");
        var batch = new LogBatch(256, 4) { Checkpoint = _fixture.Delivery.Positions.Begin(position) };
        foreach (var kind in kinds)
        {
            _sent++;
            var labels = _fixture.Labels.Of([new Label("job", "j"), new Label("kind", kind)]);
            var now = _fixture.Time.GetUtcNow().ToUnixTimeSeconds() * 1_000_000_000;
            batch.Add(now + _sent, labels, System.Text.Encoding.UTF8.GetBytes($"{kind}{_sent}"), 0);
        }

        using var inlet = _fixture.Delivery.ReceiverOf(DeliveryFixture.Id).Open();
        await inlet.SendAsync(batch, default);
    }

    private ScriptedPushClient Open(EndpointOptions endpoint)
    {
        _opened++;
        return new ScriptedPushClient((push, _) =>
        {
            if (_down == endpoint.Name) return new(new PushAnswer(PushOutcome.NotSent, 0, default, "refused"));
            _received.AddRange(push.Entries.Select(entry => (endpoint.Name, entry)));
            return new(ScriptedPushClient.Accepted);
        });
    }

    private void Run(Func<WriteComponent, Task> body) => _fixture.Run(DeliveryFixture.Settings(), async () =>
    {
        await using var component = new WriteComponent(
            _host, _fixture.Delivery, Open, (_, _) => new ScriptedLogQuery(() => []), _writers);
        await body(component);
    });

    private sealed class OutdatedFleet : IClusterWriters
    {
        public IReadOnlyList<LaneStatus> Lanes => [];

        public ValueTask ApplyAsync(string destination, DestinationSettings settings) => default;

        public ValueTask RemoveAsync(string destination, CancellationToken cancel) => default;

        public IReadOnlyList<string> ListNodesWithoutRoutes() => ["web-1", "web-2"];
    }
}
