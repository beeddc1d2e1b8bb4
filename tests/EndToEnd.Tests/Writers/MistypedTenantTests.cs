using System.Text.RegularExpressions;
using Weir.EndToEnd.Tests.Support;
using Weir.Support;
using Xunit.Abstractions;

namespace Weir.EndToEnd.Tests.Writers;

/// <summary>The remedy that <c>weir status</c> prints delivers the lines of a mistyped tenant to the right one,
/// once.</summary>
[Needs(Need.Namespaces)]
[Trait("Kind", "Wording")]
public sealed class MistypedTenantTests(ITestOutputHelper output)
{
    [Fact]
    public Task A_standalone_node_delivers_once_although_it_is_killed() => TrialFleet.TryAsync(output, async fleet =>
    {
        var node = await fleet.AddWriterAsync();
        node.Program = WeirProcess.Binary;
        node.Configuration = Mistype(fleet.DescribeFiles(node.Name)) + ListTenants(node.Configuration);
        fleet.Lines.Write(node.Name, 0);
        fleet.Lines.Write(node.Name, 10, "t0");
        foreach (var sink in fleet.Sinks) await sink.LeaveAsync();
        await node.StartAsync();
        var remedy = await ReadRemedyAsync(node);

        (await node.AskAsync([.. remedy, "t0"])).Expect(1, "add --yes");
        (await node.AskAsync([.. remedy, "t9", "--yes"])).Expect(1, "would be held too");
        (await node.AskAsync([.. remedy, "t\u00fc", "--yes"])).Expect(1, "printable ASCII");
        (await node.AskAsync([.. remedy, "t0", "--all-tenants"])).Expect(2, "cannot be combined");
        (await node.AskAsync([.. remedy, "t0", "--yes"])).Expect(0, "moved 10 entries");
        await node.Process.KillAsync();
        foreach (var sink in fleet.Sinks) await sink.ReturnAsync();
        await node.StartAsync();

        await fleet.Lines.ArrivedOnceAsync();
        await node.Process.BalanceAsync();
        Assert.All(fleet.Sinks, sink => Assert.Equal(10, sink.Count));
        Assert.DoesNotContain("typo", (await node.AskAsync("ledger", "--by", "tenant")).Expect(0, "t0"));
    });

    [Fact]
    public Task A_fleet_names_a_host_whose_token_does_not_allow_the_move() => TrialFleet.TryAsync(output, async fleet =>
    {
        var writer = await StartWriterAsync(fleet);
        var (unlimited, limited) = (fleet.Hosts[0], fleet.Hosts[1]);
        var onlyT1 = (await writer.ClusterAsync("token", "--tenant", "t1")).Expect(0);
        await Task.WhenAll(
            JoinMistypedAsync(fleet, unlimited, fleet.HostToken), JoinMistypedAsync(fleet, limited, onlyT1));
        var remedy = await ReadRemedyAsync(writer);

        (await writer.AskAsync([.. remedy, "t0", "--yes"])).Expect(
            1, "moved 10 entries", "node h1: its join token does not allow");
        await fleet.Lines.ArrivedAsync(unlimited.Name);
        Assert.All(fleet.Sinks, sink => Assert.Equal(10, sink.Count));
        (await writer.AskAsync([.. remedy, "t1", "--yes"])).Expect(0, "moved 10 entries");

        fleet.Lines.Expect(limited.Name, "t0", 0);
        fleet.Lines.Expect(limited.Name, "t1", 10);
        await ExpectAllDeliveredAsync(fleet);
    });

    /// <summary>Also adds two hosts, which have yet to join.</summary>
    private static async Task<FleetNode> StartWriterAsync(TrialFleet fleet)
    {
        var writer = await fleet.AddWriterAsync();
        writer.Configuration = ListTenants(writer.Configuration);
        await fleet.StartAsync(writers: 1, hosts: 0);
        await fleet.GrowAsync(writers: 1, hosts: 2);
        return writer;
    }

    /// <summary>Waits until the writer knows that the host holds ten lines.</summary>
    private static async Task JoinMistypedAsync(TrialFleet fleet, FleetNode host, string token)
    {
        var writer = fleet.Writers[0];
        host.Configuration = Mistype(host.Configuration);
        fleet.Lines.Write(host.Name, 10, "t0");
        await host.JoinAsync(token);
        var id = $"{(await writer.ShowsAsync("members", "name", host.Name))["id"]}";
        await writer.ShowsAsync("lanes", "node", id, "endpoint", "e0", "state", "misconfigured");
    }

    private static async Task ExpectAllDeliveredAsync(TrialFleet fleet)
    {
        await fleet.Lines.ArrivedOnceAsync();
        await fleet.Writers[0].HealthyAsync();
        await fleet.Writers[0].Process.BalanceAsync();
        Assert.All(fleet.Sinks, sink => Assert.Equal(20, sink.Count));
    }

    private static string Mistype(string sources) => sources.Replace("tenant = \"t0\"", "tenant = \"typo\"");

    private static string ListTenants(string endpoints) =>
        endpoints.Replace("endpoint {", "endpoint {\n  tenant { id = \"t0\" }\n  tenant { id = \"t1\" }");

    /// <returns>The arguments of the printed command, without the placeholder for the tenant.</returns>
    private static async Task<string[]> ReadRemedyAsync(FleetNode node)
    {
        await DeadEndpointTests.SaysAsync(node, "--tenant ID");
        var status = (await node.AskAsync("status")).Expect(0);
        var command = Regex.Match(Regex.Replace(status, @"\s+", " "), "weir (lanes move [0-9a-f]+ --tenant) ID");
        Assert.True(command.Success, status);
        return command.Groups[1].Value.Split(' ');
    }
}
