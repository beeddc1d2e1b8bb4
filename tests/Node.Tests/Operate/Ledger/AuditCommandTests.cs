using System.Text.Json;
using Weir.Node.Deliver.Destinations;
using Weir.Node.Tests.Deliver.Store;
using Weir.Node.Tests.Fleet.Cluster;
using Weir.Routing.Delivery.Lanes;
using Weir.Routing.Foundation.Ports;
using Weir.Support;

namespace Weir.Node.Tests.Operate.Ledger;

/// <summary><c>weir audit</c> against the embedded store.</summary>
public sealed class AuditCommandTests : OperatorTrial
{
    private static readonly string[] Since = ["--since", "2023-11-14T22:00:00Z"]; // what the rig sends

    private int _sent;

    [Fact]
    public async Task It_finds_what_the_endpoint_has_lost_and_nothing_before()
    {
        await using var store = await StoreServer.StartAsync();
        await using var rig = await ClusterRig.StartAsync();
        using var push = new LossyClient(new LokiPushClient(
            new() { Url = new(store.Client.BaseAddress!, "loki/api/v1/push") }, new(), TimeProvider.System));
        using var query = new LokiQueryClient(
            new() { Url = new(store.Client.BaseAddress!, "loki/api/v1/query_range") }, new(), TimeProvider.System);
        await rig.Delivery.ApplyAsync(ClusterRig.Destination, DeliveryFixture.Settings(new EndpointSettings
        {
            Name = "store", Host = "store:3100", Client = push, BatchWait = TimeSpan.FromMilliseconds(1),
            Lookup = new EndpointLookup(query, sharesServer: true, isInsisted: true, TimeProvider.System),
        }));
        await SendAsync(rig, "1", "2", "3");

        var whole = await RunAsync(rig, ["audit", "service=test", "app!=x", .. Since]);
        var (said, complaints) = (Output.ToString(), Errors.ToString());
        push.Loses = true;
        await SendAsync(rig, "4", "5");
        var lacking = await RunAsync(rig, ["audit", """{job="test"}""", .. Since]);

        Assert.Equal((0, "", "of 3 lines in 1 streams every one is there once"),
            (whole, complaints, said.Split(',')[0]));
        Assert.Equal(1, lacking);
        Assert.DoesNotContain("retention", Output.ToString());
        Assert.Matches(
            """(?m)^2023-11-14T22:00Z +\{job="test"\} +acme +store:3100 +5 +2 +-$""", Output.ToString());
        Assert.Contains("of 5 lines in 1 streams 2 are lacking and 0 are doubled", Output.ToString());
    }

    [Theory]
    [InlineData("2023-11-14T22:00:00Z", "2023-11-14T23:00:00Z", 1, "differs")]
    [InlineData("2023-11-14T20:00:00Z", "2023-11-14T22:00:00Z", 2, null)]
    public async Task It_compares_only_the_hours_before_until(string since, string until, int code, string? result)
    {
        await using var rig = await ClusterRig.StartAsync();
        using var empty = new ScriptedLogQuery(() => []);
        var lookup = new EndpointLookup(empty, sharesServer: true, isInsisted: true, TimeProvider.System);
        await rig.Delivery.ApplyAsync(ClusterRig.Destination,
            DeliveryFixture.Settings(DeliveryFixture.Endpoint(Always(204)) with { Lookup = lookup }));
        await SendAsync(rig, "1");

        Assert.Equal(code, await RunAsync(rig, "audit", "--since", since, "--until", until, "--json"));
        var answer = JsonDocument.Parse($"{Output}").RootElement;
        Assert.StartsWith(until[..^1], $"{answer.GetProperty("until")}", StringComparison.Ordinal);
        var hosts = answer.GetProperty("hosts").EnumerateArray();
        Assert.Equal(result, hosts.Select(host => $"{host.GetProperty("result")}").SingleOrDefault());
    }

    [Theory]
    [Trait("Kind", "Wording")]
    [InlineData(200, 1, "retention")]
    [InlineData(404, 2, "a web page titled \"Not Found\"; this address does not serve queries")]
    public async Task The_likely_cause_is_named(int status, int code, string text)
    {
        await using var rig = await ClusterRig.StartAsync();
        var page = new QueryAnswer(QueryOutcome.Answered, 404, "<html><title>Not Found</title></html>", default);
        using var query = new ScriptedLogQuery(() => []) { Instead = _ => status == 404 ? page : null };
        var lookup = new EndpointLookup(query, sharesServer: true, isInsisted: true, TimeProvider.System);
        await rig.Delivery.ApplyAsync(ClusterRig.Destination,
            DeliveryFixture.Settings(DeliveryFixture.Endpoint(Always(204)) with { Lookup = lookup }));
        await SendAsync(rig, "1");

        Assert.Equal(code, await RunAsync(rig, ["audit", .. Since]));
        Assert.Contains(text, $"{Output}{Errors}");
    }

    [Fact]
    public async Task Endpoints_behind_one_gateway_are_told_apart_by_name()
    {
        await using var rig = await ClusterRig.StartAsync();
        using var empty = new ScriptedLogQuery(() => []);
        using var closed = new ScriptedLogQuery(() => []) { Instead = _ => ScriptedLogQuery.Status(401) };
        var settings = DeliveryFixture.Settings(CreateEndpoint("eu", empty), CreateEndpoint("us", closed));
        await rig.Delivery.ApplyAsync(ClusterRig.Destination, settings);
        await SendAsync(rig, "1");

        await RunAsync(rig, ["audit", .. Since]);
        await RunAsync(rig, ["audit", "--json", .. Since]);

        Assert.Matches("acme +eu +1 +1", $"{Output}");
        Assert.Matches("\"endpoint_name\": ?\"eu\"", $"{Output}");
        Assert.Matches("\"endpoint\": ?\"gateway\"", $"{Output}");
        Assert.Contains("endpoint us:", $"{Errors}");

        static EndpointSettings CreateEndpoint(string name, ILogQuery query) => new()
        {
            Name = name, Host = "gateway", Client = Always(204), BatchWait = TimeSpan.FromMilliseconds(1),
            Lookup = new EndpointLookup(query, sharesServer: true, isInsisted: true, TimeProvider.System),
        };
    }

    [Fact]
    public async Task What_cannot_be_compared_is_said_and_is_no_finding()
    {
        await using var rig = await ClusterRig.StartAsync();
        await rig.ApplyAsync(("one", Always(204)));
        await SendAsync(rig, "1");

        var codes = new[]
        {
            await RunAsync(rig, ["audit", """{job="test"}""", .. Since]),
            await RunAsync(rig, ["audit", """{job="other"}""", .. Since]),
            await RunAsync(rig, ["audit", "job=test", "timeout"]),
        };

        Assert.Equal([2, 2, 2], codes);
        Assert.Contains("endpoint one is not queried: reconcile is off", Errors.ToString());
        Assert.Contains("sent lines that match {job=\"other\"} since 2023-11-14 22:00:00Z", Errors.ToString());
        Assert.Contains("returned 400: selector: ", Errors.ToString());
    }

    /// <summary>Returns when these lines and those before are delivered.</summary>
    private async Task SendAsync(ClusterRig rig, params string[] lines)
    {
        _sent += lines.Length;
        await rig.SendAsync("acme", lines);
        await rig.UntilAsync("/api/v1/ledger", ledger =>
            Lines(ledger, "waiting") == 0 && Lines(ledger, "delivered") >= _sent);
    }

    private static long Lines(JsonElement ledger, string outcome) =>
        ledger.GetProperty("total").GetProperty(outcome).GetProperty("lines").GetInt64();

    /// <summary>An endpoint that says that it has taken what it has lost.</summary>
    private sealed class LossyClient(IPushClient inner) : IPushClient
    {
        public bool Loses { get; set; }

        public async ValueTask<PushAnswer> PushAsync(
            IReadOnlyList<ReadOnlyMemory<byte>> body, string tenant, CancellationToken cancel,
            Func<bool>? mayLeave = null) =>
            Loses ? ScriptedPushClient.Accepted : await inner.PushAsync(body, tenant, cancel, mayLeave);

        public void Dispose() => inner.Dispose();
    }
}
