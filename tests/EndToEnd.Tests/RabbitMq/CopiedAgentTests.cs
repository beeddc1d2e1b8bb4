using Weir.EndToEnd.Tests.Support;
using Weir.Support;

namespace Weir.EndToEnd.Tests.RabbitMq;

/// <summary>Agents whose storage was copied: set back to a snapshot, or cloned.</summary>
[Needs(Need.RabbitMq)]
public sealed class CopiedAgentTests
{
    private const int Lines = 200;
    private const string Repeated = "weir_shard_repeated_entries_total";

    private static readonly string[] Tenants = ["t0"];
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(60);

    [Fact]
    public async Task An_agent_that_is_set_back_to_a_snapshot_loses_no_line_that_it_reads_later()
    {
        await using var fleet = await FleetFixture.StartOnSharedBrokerAsync(endpoints: 1);
        var writer = fleet.StartWriter("w0");
        var snapshot = fleet.StorageOf("snapshot");
        fleet.WriteLogs("h0", Tenants, 1);
        var agent = fleet.StartAgent("h0", Tenants);
        await fleet.DeliveredAsync(1, Patience);
        Assert.Equal(0, await agent.StopAsync());
        FleetFixture.CopyStorage(fleet.StorageOf("h0"), snapshot);

        // What the host wrote after the snapshot is delivered, and then unmade; other lines come in its place.
        foreach (var from in new[] { 1, 1 + Lines, 1 + (2 * Lines) })
        {
            FleetFixture.CopyStorage(snapshot, fleet.StorageOf("h0"));
            fleet.DeleteLogs("h0");
            fleet.WriteLogs("h0", Tenants, Lines, from);
            agent = fleet.StartAgent("h0", Tenants);
            await fleet.DeliveredAsync(from + Lines, Patience);
            Assert.Equal(0, await agent.StopAsync());
        }

        Assert.Equal(0, await writer.MetricAsync(Repeated));
    }

    [Fact]
    [Provokes("node.duplicate_id")]
    public async Task Cloned_agents_lose_nothing_and_say_that_there_are_two()
    {
        await using var fleet = await FleetFixture.StartOnSharedBrokerAsync(endpoints: 1);
        fleet.StartWriter("w0");
        fleet.WriteLogs("h0", Tenants, Lines);
        var first = fleet.StartAgent("h0", Tenants);
        await fleet.DeliveredAsync(Lines, Patience);
        Assert.Equal(0, await first.StopAsync());
        FleetFixture.CopyStorage(fleet.StorageOf("h0"), fleet.StorageOf("h1"));

        WeirProcess[] clones = [fleet.StartAgent("h0", Tenants), fleet.StartAgent("h1", Tenants)];
        fleet.WriteLogs("h0", Tenants, Lines, from: Lines);
        fleet.WriteLogs("h1", Tenants, 2 * Lines);
        await fleet.DeliveredAsync(4 * Lines, Patience);

        foreach (var clone in clones)
        {
            await clone.SaidAsync("another node has this node's id");
            await clone.HealthSaysAsync("cluster.node_id: ");
            await clone.ShowsProblemAsync("node.duplicate_id");
        }
    }
}
