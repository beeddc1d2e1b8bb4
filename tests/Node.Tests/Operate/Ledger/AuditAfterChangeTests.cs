using Weir.Node.Deliver.Destinations;
using Weir.Node.Tests.Deliver.Store;
using Weir.Node.Tests.Fleet.Cluster;
using Weir.Protocol.Batches;
using Weir.Protocol.Time;
using Weir.Routing.Delivery.Lanes;
using Weir.Routing.Foundation.Ports;
using Weir.Support;

namespace Weir.Node.Tests.Operate.Ledger;

/// <summary><c>weir audit</c> after the endpoint or its tenant has changed.</summary>
public sealed class AuditAfterChangeTests : OperatorTrial
{
    private int _sent;

    [Theory]
    [InlineData(false, 0, "of 3 lines in 1 streams every one is there once")]
    [InlineData(true, 1, "of 3 lines in 1 streams 2 are lacking")]
    public async Task Lines_of_a_former_tenant_are_found_and_a_real_loss_is_reported(
        bool losesFirst, int expected, string text)
    {
        await using var store = await StoreServer.StartAsync();
        await using var rig = await ClusterRig.StartAsync();
        using var push = CreatePush(store);
        using var query = CreateQuery(store);
        await ApplyAsync(rig, "store:3100", "a", losesFirst ? Always(204) : push, query);
        await SendAsync(rig, "1", "2");
        await ApplyAsync(rig, "store:3100", "b", push, query);
        await SendAsync(rig, "3");

        var code = await AuditAsync(rig);

        Assert.Equal((expected, ""), (code, Errors.ToString()));
        Assert.Contains(text, Output.ToString());
    }

    [Theory]
    [InlineData(false, 0, "of 3 lines in 2 streams every one is there once")]
    [InlineData(true, 1, "of 3 lines in 2 streams 2 are lacking")]
    public async Task Lines_that_name_the_tenant_of_the_endpoint_are_compared_with_those_that_name_none(
        bool losesFirst, int expected, string text)
    {
        await using var store = await StoreServer.StartAsync();
        await using var rig = await ClusterRig.StartAsync();
        using var push = CreatePush(store);
        using var query = CreateQuery(store);
        await ApplyAsync(rig, "store:3100", "a", losesFirst ? Always(204) : push, query);
        await SendAsync(rig, "1", "2");
        await ApplyAsync(rig, "store:3100", "a", push, query);
        await SendAsAsync(rig, "a", "3");

        var code = await AuditAsync(rig);

        Assert.Equal((expected, ""), (code, Errors.ToString()));
        Assert.Contains(text, Output.ToString());
    }

    [Fact]
    public async Task Lines_with_an_invalid_label_name_are_named()
    {
        await using var store = await StoreServer.StartAsync();
        await using var rig = await ClusterRig.StartAsync();
        using var push = CreatePush(store);
        using var query = CreateQuery(store);
        await ApplyAsync(rig, "store:3100", "a", push, query);
        await SendAsync(rig, "1");
        using var inlet = rig.Delivery.ReceiverOf(ClusterRig.Destination).Open();
        var batch = new LogBatch(256, 8);
        batch.Checkpoint = rig.Delivery.Positions.Begin(new(new SourceKey("loki.source.file.odd", "a"), 1, ""));
        var now = UnixNanoseconds.Of(TimeProvider.System.GetUtcNow());
        batch.Add(now, new LabelSets().Of([new Label("app.name", "shop")]), "odd"u8, 0);
        await inlet.SendAsync(batch, default);
        await rig.UntilAsync("/api/v1/deadletters", letters => letters.GetArrayLength() > 0);

        var code = await AuditAsync(rig);

        Assert.Equal(2, code);
        Assert.Contains("1 line with an invalid label name", Errors.ToString());
    }

    [Fact]
    public async Task Lines_from_before_a_new_endpoint_are_unknown()
    {
        await using var store = await StoreServer.StartAsync();
        await using var rig = await ClusterRig.StartAsync();
        using var push = CreatePush(store);
        using var query = CreateQuery(store);
        await ApplyAsync(rig, "old:3100", "a", Always(204), query);
        await SendAsync(rig, "1", "2");
        await ApplyAsync(rig, "new:3100", "a", push, query);

        var code = await AuditAsync(rig);

        Assert.Equal((2, ""), (code, Output.ToString()));
        Assert.Contains("endpoint new:3100: 2 lines were not found, and it is unknown", Errors.ToString());
    }

    [Theory]
    [InlineData(true, 2)]
    [InlineData(false, 1)]
    [Trait("Kind", "Slow")]
    public async Task Lines_from_before_a_change_of_topology_are_unknown(bool hasEarlierLines, int expected)
    {
        await using var store = await StoreServer.StartAsync();
        await using var rig = await ClusterRig.StartAsync();
        using var query = CreateQuery(store);
        rig.Delivery.History.SetTopology("member-1", hasEarlierLines, TimeProvider.System.GetUtcNow());
        await ApplyAsync(rig, "store:3100", "a", Always(204), query);
        await SendAsync(rig, "1", "2");

        Assert.Equal(expected, await AuditAsync(rig));
    }

    private Task<int> AuditAsync(ClusterRig rig) => RunAsync(rig, "audit", "--since", "2023-11-14T22:00:00Z");

    private static LokiPushClient CreatePush(StoreServer store) =>
        new(new() { Url = new(store.Client.BaseAddress!, "loki/api/v1/push") }, new(), TimeProvider.System);

    private static LokiQueryClient CreateQuery(StoreServer store) =>
        new(new() { Url = new(store.Client.BaseAddress!, "loki/api/v1/query_range") }, new(), TimeProvider.System);

    private static ValueTask ApplyAsync(
        ClusterRig rig, string host, string tenant, IPushClient push, LokiQueryClient query) =>
        rig.Delivery.ApplyAsync(ClusterRig.Destination, DeliveryFixture.Settings(new EndpointSettings
        {
            Name = $"{host}/{tenant}", Host = host, TenantId = tenant, Client = push,
            BatchWait = TimeSpan.FromMilliseconds(1),
            Lookup = new EndpointLookup(query, sharesServer: true, isInsisted: true, TimeProvider.System),
        }));

    private Task SendAsync(ClusterRig rig, params string[] lines) => SendAsAsync(rig, "", lines);

    private async Task SendAsAsync(ClusterRig rig, string tenant, params string[] lines)
    {
        _sent += lines.Length;
        await rig.SendAsync(tenant, lines);
        await rig.UntilAsync("/api/v1/ledger", ledger =>
            ledger.GetProperty("total").GetProperty("delivered").GetProperty("lines").GetInt64() >= _sent);
    }
}
