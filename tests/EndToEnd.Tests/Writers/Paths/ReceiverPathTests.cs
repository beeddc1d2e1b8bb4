using System.Text.Json.Nodes;
using Weir.EndToEnd.Tests.Support;
using Weir.Support;
using Xunit.Abstractions;

namespace Weir.EndToEnd.Tests.Writers.Paths;

[Needs(Need.Namespaces, Need.FormerRelease)]
public sealed class ReceiverPathTests(ITestOutputHelper output) : IDisposable
{
    private readonly WebhookSink _receiver = new();

    public void Dispose() => _receiver.Dispose();

    [Fact]
    public Task Either_release_notifies_for_the_other_and_upgraded_writers_relay() =>
        TrialFleet.TryAsync(output, UpgradeAsync);

    private static Task<(bool IsOk, string Text)> EvaluatesAsync(FleetNode evaluator, FleetNode asked) =>
        Eventually.SeeAsync($"{evaluator.Name} evaluates", () => asked.GetAsync("/api/v1/alerts"), answer =>
        {
            var alerts = JsonNode.Parse(answer.Text)!;
            return $"{alerts["evaluator"]}" == evaluator.Name && alerts["missing_nodes"]!.AsArray().Count == 0;
        });

    private async Task UpgradeAsync(TrialFleet fleet)
    {
        await fleet.GrowAsync(writers: 2, hosts: 2);
        var (older, newer) = (fleet.Writers[0], fleet.Writers[1]);
        older.Program = fleet.Hosts[0].Program = Environment.GetEnvironmentVariable("WEIR_OLD")!;
        fleet.Writers.ForEach(Configure);
        await fleet.StartAsync(writers: 2, hosts: 2);

        await EvaluatesAsync(older, newer);
        await NotifiesAsync(fleet, "t0");
        (await newer.AskAsync("alerts", "test")).Expect(0);

        await older.StopAsync();
        await older.StartAsync();
        await EvaluatesAsync(newer, older);
        await NotifiesAsync(fleet, "t1");

        await older.StopAsync();
        older.Program = FleetNode.OrdinaryBuild;
        await older.StartAsync();
        await EvaluatesAsync(newer, older);
        await newer.Machine.DropAsync($"tcp dport {_receiver.Port}");
        var test = older.AskAsync("alerts", "test");
        var check = Eventually.SeeAsync(
            "a note", () => older.AskAsync("cluster", "check"),
            result => result.ExitCode == 0 && result.Output.Contains("w1 cannot connect", StringComparison.Ordinal));
        await NotifiesAsync(fleet, "t2");
        await older.ReportsAsync("alert.rerouted");
        (await test).Expect(0, $"{older.Name} sends");
        await check;

        Assert.Equal(2, _receiver.Events.Count(sent => sent == "firing WeirTest"));
        await fleet.Lines.ArrivedOnceAsync();
    }

    /// <summary>The threshold needs the lines of both hosts.</summary>
    private async Task NotifiesAsync(TrialFleet fleet, string tenant)
    {
        foreach (var host in fleet.Hosts) fleet.Lines.Write(host.Name, 10, tenant);
        await Eventually.SeeAsync(
            $"the alert of {tenant}", () => Task.FromResult(_receiver.Calls),
            calls => calls.Any(call => $"{call.Json["commonLabels"]!["tenant"]}" == tenant));
    }

    private void Configure(FleetNode writer)
    {
        writer.Machine.LetOut(_receiver.Port);
        writer.Configuration += $$"""
            alerting {
              problems = "none"
              rule {
                name   = "Busy"
                filter = "served"
                count  = 20
              }
              receiver {
                name = "ops"
                type = "webhook"
                url  = "{{_receiver.Url}}"
              }
            }

            """;
    }
}
