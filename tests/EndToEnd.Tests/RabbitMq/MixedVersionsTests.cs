using Weir.EndToEnd.Tests.Support;
using Weir.Support;

namespace Weir.EndToEnd.Tests.RabbitMq;

/// <summary>A cluster while it is upgraded, node by node. WEIR_OLD names the program of the version before.
/// </summary>
[Needs(Need.RabbitMq, Need.FormerRelease)]
public sealed class MixedVersionsTests
{
    private const int Lines = 2000;

    private static readonly string[] Tenants = ["t0", "t1"];
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(90);

    [Fact]
    public async Task Nodes_of_two_versions_lose_no_line_and_double_none()
    {
        await using var fleet = await FleetFixture.StartAsync(endpoints: 1);
        string[] hosts = ["h0", "h1"];
        var written = 0;
        async Task DeliverAsync()
        {
            foreach (var host in hosts) fleet.WriteLogs(host, Tenants, Lines, written);
            written += Lines;
            await fleet.DeliveredAsync(written * hosts.Length * Tenants.Length, Patience);
        }

        fleet.Program = Environment.GetEnvironmentVariable("WEIR_OLD")!;
        var oldWriter = fleet.StartWriter("w0");
        var oldAgent = fleet.StartAgent("h0", Tenants);
        fleet.Program = WeirProcess.Binary;
        fleet.StartAgent("h1", Tenants);
        await DeliverAsync(); // an old writer, agents of both

        var address = (await fleet.StartWriter("w1").AddressAsync()).Authority;
        await DeliverAsync(); // writers of both
        // All four nodes answer. The two writers have no sources, so only the agents lack a copy.
        await Eventually.SeeAsync(
            "a search that all nodes answer", () => WeirCommand.RunAsync(["logs", "word0", "--addr", address]),
            found => found is (1, _, var errors) && errors.Contains(": 2 of 4 nodes keep", StringComparison.Ordinal));

        Assert.Equal(0, await oldWriter.StopAsync());
        await DeliverAsync(); // a new writer, agents of both

        Assert.Equal(0, await oldAgent.StopAsync());
        fleet.StartAgent("h0", Tenants); // with the spool of the old one
        await DeliverAsync();

        Assert.Equal(0, fleet.Endpoints[0].Census.Again);
    }
}
