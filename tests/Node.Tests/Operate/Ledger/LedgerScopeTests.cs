using System.Net;
using System.Text;
using System.Text.Json;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.WebUtilities;
using Weir.Node.Operate.Ledger;
using Weir.Node.Operate.Requests;
using Weir.Node.Operate.Tenants;
using Weir.Node.OperatingSystem.Logging;
using Weir.Node.Tests.Fleet.Cluster;
using Weir.Protocol.Batches;
using Weir.Protocol.Time;
using Weir.Routing.Delivery.Lanes;
using Weir.Support;

namespace Weir.Node.Tests.Operate.Ledger;

/// <summary>The ledger of a period, a tenant or a node, and by service.</summary>
public sealed class LedgerScopeTests : OperatorTrial
{
    private const string Ledger = "/api/v1/ledger";

    private static readonly DateTimeOffset Hour = SinceParameter.HourOf(TimeProvider.System.GetUtcNow());

    [Theory]
    [InlineData("since=3h&until=1h", "07:00", "10:00")]
    [InlineData("since=2026-01-31T07:59:00Z&until=2026-01-31T09:00:00Z", "07:00", "09:00")]
    [InlineData("since=3h&until=2026-01-31T10:00:00Z", "07:00", "10:00")]
    [InlineData("since=3h&until=5m", "07:00", null)]
    [InlineData("since=3h&until=9999-12-31T23:59:59Z", "07:00", null)]
    [InlineData("", "10:00", null)]
    public void A_period_is_widened_to_whole_hours(string query, string since, string? until)
    {
        var period = ReadPeriod(query);

        Assert.Equal((since, until), ($"{period.Since:HH:mm}", period.Until is { } end ? $"{end:HH:mm}" : null));
    }

    [Theory]
    [InlineData("since=1h&until=3h")]
    [InlineData("until=2d")]
    [InlineData("until=yesterday")]
    [InlineData("since=-1h")]
    public void An_empty_or_invalid_period_is_rejected(string query) =>
        Assert.Throws<InvalidDataException>(() => ReadPeriod(query));

    [Fact]
    public async Task The_ledger_answers_for_the_period_the_tenant_and_the_node_that_were_asked_for()
    {
        await using var rig = await ClusterRig.StartAsync();
        var endpoint = DeliveryFixture.Endpoint(Always(204)) with { TenantId = "main" };
        await rig.Delivery.ApplyAsync(ClusterRig.Destination, DeliveryFixture.Settings(endpoint));
        await rig.SendAsync("shop", "1");
        await rig.SendAsync("ads", "1", "2");
        await rig.SendAsync("", "1", "2", "3", "4");
        await rig.UntilAsync(Ledger, ledger => CountDelivered(ledger) == 7);

        Assert.Equal(1, CountDelivered(await rig.GetAsync($"{Ledger}?tenant=shop")));
        Assert.Equal(4, CountDelivered(await rig.GetAsync($"{Ledger}?tenant=main&by=tenant")));
        Assert.Equal(0, CountDelivered(await rig.GetAsync($"{Ledger}?tenant=other")));
        Assert.Equal(0, CountDelivered(await rig.GetAsync($"{Ledger}?since=72h&until=48h")));
        Assert.Equal(7, CountDelivered(await rig.GetAsync($"{Ledger}?node=a&by=host")));
        Assert.Equal(HttpStatusCode.BadRequest, (await rig.Admin.GetAsync($"{Ledger}?node=b")).Status);
        Assert.Equal(HttpStatusCode.BadRequest, (await rig.Admin.GetAsync($"{Ledger}?by=tenant,node")).Status);
    }

    [Fact]
    public async Task By_service_a_line_counts_in_the_hour_of_its_timestamp_and_under_its_outcome()
    {
        await using var rig = await ClusterRig.StartAsync();
        var status = 204;
        var client = new ScriptedPushClient((_, _) => ValueTask.FromResult(ScriptedPushClient.Status(status)));
        await rig.ApplyAsync(("loki", client));
        await SendAsync(rig, "shop", "api", (-150, "early"), (-120, "on the hour"), (-90, "ü"), (-60, "last"));
        await SendAsync(rig, "ads", "web", (-90, "a longer line"), (-59, "late"));
        await rig.UntilAsync(Ledger, ledger => CountDelivered(ledger) == 6);
        status = 503;
        await SendAsync(rig, "shop", "api", (-70, "waits"));
        var period = $"{Ledger}?by=service&since={Hour.AddHours(-2):s}Z&until={Hour.AddHours(-1):s}Z";
        await rig.UntilAsync(period, ledger => ReadAnswer(ledger).Total.Waiting.Lines > 0);

        var all = ReadAnswer(await rig.GetAsync(period));
        var shop = ReadAnswer(await rig.GetAsync($"{period}&tenant=shop"));
        var exitCode = await RunAsync(rig, "ledger", "--by", "service", "--since", "4h", "--tenant", "ads");

        Assert.Equal(
            ["api: 3 of 11, 2 of 6, 1", "web: 1 of 13, 1 of 13, 0"],
            all.Rows.Select(row => $"{row.Key}: {row.Read.Lines} of {row.Read.Bytes}, "
                + $"{row.Delivered.Lines} of {row.Delivered.Bytes}, {row.Waiting.Lines}"));
        Assert.Empty(all.Missing);
        Assert.Equal("api", Assert.Single(shop.Rows).Key);
        Assert.Equal(0, exitCode);
        Assert.Matches(@"(?m)^web +2 +17B", $"{Output}");
    }

    [Fact]
    public async Task Dead_letters_and_limits_are_listed_by_tenant()
    {
        await using var rig = await ClusterRig.StartAsync(
            ties: new() { ListDecidedLimits = () => new() { ["shpo"] = new TenantLimits(5, 5, 0) } });
        await rig.ApplyAsync(("loki", Always(400)));
        foreach (var (tenant, number) in new[] { ("ads", 1), ("ads", 2), ("shop", 3) })
        {
            await rig.SendAsync(tenant, "line");
            await rig.UntilAsync("/api/v1/deadletters", letters => letters.GetArrayLength() == number);
        }

        var letter = Assert.Single((await rig.GetAsync("/api/v1/deadletters?tenant=shop&limit=1")).EnumerateArray());
        var path = $"/api/v1/deadletters/{letter.GetProperty("id")}";
        var limits = (await rig.GetAsync($"{TenantRoutes.Path}?tenant=shpo")).GetProperty("tenants");

        Assert.Equal("shop", $"{letter.GetProperty("tenant")}");
        Assert.Equal(HttpStatusCode.OK, (await rig.Admin.GetAsync($"{path}?tenant=shop")).Status);
        Assert.Equal(HttpStatusCode.NotFound, (await rig.Admin.GetAsync($"{path}?tenant=ads")).Status);
        var limit = Assert.Single(limits.EnumerateArray());
        Assert.Equal("unknown 5", $"{limit.GetProperty("state")} {limit.GetProperty("limit_bytes_per_second")}");
        await rig.UntilAsync($"{TenantRoutes.Path}?tenant=shop", answer => $"{answer}".Contains("\"shop\""));
        var routes = rig.Part.Routes.OfType<TenantRoutes>().Single();
        Assert.False(await routes.IsKnownAsync("shpo", default));
        Assert.True(await routes.IsKnownAsync("shop", default));
    }

    private static HourPeriod ReadPeriod(string query) => HourPeriod.Read(
        new QueryCollection(QueryHelpers.ParseQuery(query)),
        new DateTimeOffset(2026, 1, 31, 10, 20, 0, TimeSpan.Zero));

    private static LedgerAnswer ReadAnswer(JsonElement ledger) => JsonText.Read<LedgerAnswer>(ledger)!;

    private static long CountDelivered(JsonElement ledger) => ReadAnswer(ledger).Total.Delivered.Lines;

    /// <param name="lines">Each with its timestamp, in minutes from the start of this hour.</param>
    private static async Task SendAsync(
        ClusterRig rig, string tenant, string service, params (int Minutes, string Text)[] lines)
    {
        using var inlet = rig.Delivery.ReceiverOf(ClusterRig.Destination).Open();
        var batch = new LogBatch(256, 8);
        var labels = new LabelSets().Of([new Label("app", service), new Label("__tenant_id__", tenant)]);
        var source = new SourceKey("loki.source.file.app", tenant);
        batch.Checkpoint = rig.Delivery.Positions.Begin(new SourcePosition(source, lines.Length, ""));
        foreach (var (minutes, text) in lines)
            batch.Add(UnixNanoseconds.Of(Hour.AddMinutes(minutes)), labels, Encoding.UTF8.GetBytes(text), 0);
        await inlet.SendAsync(batch, default);
    }
}
