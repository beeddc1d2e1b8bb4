using System.Text.Json.Nodes;
using Weir.EndToEnd.Tests.Support;
using Weir.Support;
using Xunit.Abstractions;

namespace Weir.EndToEnd.Tests.Writers;

/// <summary><c>weir config plan FOLDER</c> with real hosts.</summary>
[Needs(Need.Namespaces)]
public sealed class FleetPlanTests(ITestOutputHelper output)
{
    private const string Destination = "loki.write \"default\" { }\n";

    [Fact]
    public Task A_plan_finds_three_mistakes_sends_nothing_and_agrees_with_the_ledger_after_apply() =>
        TrialFleet.TryAsync(output, async fleet =>
    {
        var traffic = new PlannedTraffic(Path.Combine(fleet.Folder, "app.log"));
        traffic.WriteRound();
        await using var sink = await LokiSink.StartAsync();
        var writer = await StartAsync(fleet, traffic, sink);
        var folder = Directory.CreateDirectory(Path.Combine(fleet.Folder, "configs")).FullName;
        var token = (await writer.ClusterAsync("token", "--operator", "--name=ci")).Expect(0);
        var reader = (await writer.ClusterAsync("token", "--reader", "--name=viewer")).Expect(0);

        (await RunAsync(token, "plan")).Expect(1, "no *.alloy file");
        Save("loki.write \"other\" { }");
        (await RunAsync(token, "plan")).Expect(1, "default.alloy:1", "no writer has the destination");
        Save("local.file \"f\" { filename = \"/missing\" }");
        (await RunAsync(token, "plan")).Expect(1, "2 would reject default.alloy: h0, h1", "/missing");
        Save(traffic.Candidate + Destination);
        (await RunAsync(reader, "plan")).Expect(1, "read-only");
        var plan = JsonNode.Parse((await traffic.WriteDuringAsync(RunAsync(token, "plan", "--json"))).Expect(0))!;

        PlannedTraffic.AssertFindings(plan);
        Assert.Equal(["changes", "changes", "unmanaged"], plan["hosts"]!.AsArray().Select(one => $"{one!["outcome"]}"));
        Assert.Equal((2, 1), ((int)plan["sample"]!["hosts"]!, (int)plan["services"]![0]!["before"]!["streams"]!));
        await traffic.ReadLedgerAsync(writer.Process, readers: 2);
        Assert.Equal(2 * traffic.Lines, sink.Count);

        (await traffic.WriteDuringAsync(RunAsync(token, "apply", "--trial=1s"))).Expect(0, "would be dropped");
        await traffic.AssertLedgerAgreesAsync(plan, writer.Process, readers: 2);
        (await RunAsync(token, "plan", "--strict")).Expect(0, "The text is unchanged", "2 unchanged");

        Save(traffic.Current.Replace("app.log", "mistyped.log", StringComparison.Ordinal) + Destination);
        (await traffic.WriteDuringAsync(RunAsync(token, "apply", "--trial=1s"))).Expect(1, "no longer", "--yes");
        Assert.Single(await writer.ListAsync("/api/v1/config/history"));
        (await traffic.WriteDuringAsync(RunAsync(token, "apply", "--trial=1s", "--yes"))).Expect(0, "complete");

        void Save(string text) => File.WriteAllText(Path.Combine(folder, "default.alloy"), text);

        Task<CommandResult> RunAsync(string bearer, string verb, params string[] flags) =>
            Machine.RunAsync(fleet.Hosts[2].Asking(bearer, ["config", verb, folder, .. flags]));
    });

    /// <summary>Starts a writer, two managed hosts that read the traffic, and an idle unmanaged host.</summary>
    private static async Task<FleetNode> StartAsync(TrialFleet fleet, PlannedTraffic traffic, LokiSink sink)
    {
        await fleet.GrowAsync(writers: 1, hosts: 3);
        var writer = fleet.Writers[0];
        writer.Configuration = fleet.DescribeEndpoints([sink]);
        writer.Machine.LetOut(sink.PushUrl.Port);
        await writer.StartAsync("cluster", "create");
        var token = (await writer.ClusterAsync("token")).Expect(0).Split().First(word => word.StartsWith("weir1-"));
        fleet.Hosts[2].Configuration = Destination;
        foreach (var host in fleet.Hosts[..2])
        {
            host.Configuration = traffic.Current + Destination;
            host.Manage();
        }
        await Task.WhenAll(fleet.Hosts.Select(host => host.JoinAsync(token)));
        await writer.ShowsAsync("members", "name", "h2");
        await traffic.ReadLedgerAsync(writer.Process, readers: 2);
        return writer;
    }
}
