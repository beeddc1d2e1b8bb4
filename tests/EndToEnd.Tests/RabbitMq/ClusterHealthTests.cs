using System.Text.Json;
using Weir.EndToEnd.Tests.Support;
using Weir.Support;

namespace Weir.EndToEnd.Tests.RabbitMq;

/// <summary>What real nodes say when something is wrong between them.</summary>
[Needs(Need.RabbitMq)]
public sealed class ClusterHealthTests
{
    private const int Lines = 100;

    private static readonly string[] Tenants = ["t0", "t1", "t2", "t3"];
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(60);

    [Fact]
    [Provokes("broker.shard_count_differs")]
    public async Task A_node_with_another_number_of_shards_is_refused_everywhere()
    {
        await using var fleet = await FleetFixture.StartOnSharedBrokerAsync(endpoints: 1);
        var writer = fleet.StartWriter("w0");
        fleet.WriteLogs("h0", Tenants, Lines);
        var agent = fleet.StartAgent("h0", Tenants);
        await fleet.DeliveredAsync(Lines * Tenants.Length, Patience);

        var odd = fleet.StartWriter("w1", shards: 8);
        fleet.WriteLogs("h1", Tenants, Lines);
        var oddAgent = fleet.StartAgent("h1", Tenants, shards: 32);
        foreach (var refused in new[] { odd, oddAgent })
        {
            await refused.SaidAsync("this node is not participating in the cluster");
            await refused.HealthSaysAsync("cluster.shards: ");
            await refused.ShowsProblemAsync("broker.shard_count_differs");
        }

        // The others go on, and show all shards with their owner.
        fleet.WriteLogs("h0", Tenants, Lines, from: Lines);
        await fleet.DeliveredAsync(2 * Lines * Tenants.Length, Patience);
        foreach (var node in new[] { writer, agent, odd })
        {
            var cluster = await StatusAsync(node, answer => ShardsOf(answer).All(shard =>
                shard.GetProperty("owner").GetString()!.Length > 0));
            Assert.Equal(FleetFixture.Shards, ShardsOf(cluster).Count());
        }

        // Put right, it loses nothing.
        await oddAgent.StopAsync();
        fleet.StartAgent("h1", Tenants);
        await fleet.DeliveredAsync(3 * Lines * Tenants.Length, Patience);
    }

    [Fact]
    [Provokes("broker.unreachable")]
    public async Task A_broker_that_is_away_is_named_and_the_other_nodes_are_not_called_gone()
    {
        await using var fleet = await FleetFixture.StartAsync(endpoints: 1);
        var writer = fleet.StartWriter("w0");
        fleet.WriteLogs("h0", Tenants, Lines);
        var agent = fleet.StartAgent("h0", Tenants);
        await fleet.DeliveredAsync(Lines * Tenants.Length, Patience);

        await fleet.Brokers[0].KillAsync();

        foreach (var node in new[] { writer, agent })
        {
            var cluster = await StatusAsync(node, answer => ConditionsOf(answer).Contains("unknown"));
            Assert.Equal(["alive", "unknown"], ConditionsOf(cluster).Order());
            Assert.Contains("no connection", TroubleOf(cluster), StringComparison.Ordinal);
            await node.HealthSaysAsync("cluster.broker: ");
            await node.ShowsProblemAsync("broker.unreachable");
        }

        await fleet.Brokers[0].ReturnAsync();
        await StatusAsync(agent, answer => ConditionsOf(answer).All(condition => condition == "alive"));
    }

    [Fact]
    [Provokes("broker.blocked")]
    public async Task An_alarm_of_the_broker_is_named_and_the_other_nodes_are_not_called_gone()
    {
        await using var fleet = await FleetFixture.StartAsync(endpoints: 1);
        fleet.StartWriter("w0");
        fleet.WriteLogs("h0", Tenants, Lines);
        var agent = fleet.StartAgent("h0", Tenants);
        await fleet.DeliveredAsync(Lines * Tenants.Length, Patience);

        await fleet.Brokers[0].ControlAsync("set_vm_memory_high_watermark", "0.00001");

        var cluster = await StatusAsync(agent, answer => ConditionsOf(answer).Contains("unknown"));
        Assert.DoesNotContain("gone", ConditionsOf(cluster));
        Assert.Contains("publishing is blocked", TroubleOf(cluster), StringComparison.Ordinal);
        await agent.HealthSaysAsync("cluster.broker: ");
        await agent.ShowsProblemAsync("broker.blocked");
    }

    [Fact]
    [Provokes("broker.credentials_rejected")]
    public async Task A_writer_with_a_wrong_password_is_not_healthy()
    {
        await using var fleet = await FleetFixture.StartOnSharedBrokerAsync(endpoints: 1);

        var writer = fleet.StartWriter("w0", more: "username = \"guest\"\npassword = \"wrong\"");

        await writer.HealthSaysAsync("cluster.broker: ");
        await writer.ShowsProblemAsync("broker.credentials_rejected");
        await StatusAsync(writer, answer => TroubleOf(answer).Length > 0);
    }

    private static IEnumerable<JsonElement> ShardsOf(JsonElement cluster) =>
        cluster.GetProperty("shards").EnumerateArray();

    private static List<string> ConditionsOf(JsonElement cluster) =>
        [.. cluster.GetProperty("members").EnumerateArray().Select(one => one.GetProperty("condition").GetString()!)];

    private static string TroubleOf(JsonElement cluster) => string.Join('\n', cluster.GetProperty("broker")
        .GetProperty("troubles").EnumerateArray().Select(trouble => trouble.GetProperty("reason").GetString()));

    /// <summary>Waits until the node's answer is as it should be.</summary>
    private static async Task<JsonElement> StatusAsync(WeirProcess node, Func<JsonElement, bool> holds)
    {
        using var late = new CancellationTokenSource(Patience);
        while (true)
        {
            using var client = new HttpClient { BaseAddress = await node.AddressAsync() };
            var text = await client.GetStringAsync("api/v1/cluster", late.Token);
            using var answer = JsonDocument.Parse(text);
            if (holds(answer.RootElement)) return answer.RootElement.Clone();
            Assert.False(late.IsCancellationRequested, text);
            await Task.Delay(200, CancellationToken.None);
        }
    }
}
