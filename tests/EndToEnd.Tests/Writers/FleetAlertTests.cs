using System.Text.Json.Nodes;
using Weir.EndToEnd.Tests.Support;
using Weir.Support;
using Xunit.Abstractions;

namespace Weir.EndToEnd.Tests.Writers;

[Needs(Need.Namespaces)]
public sealed class FleetAlertTests(ITestOutputHelper output) : IDisposable
{
    private readonly WebhookSink _receiver = new();

    public void Dispose() => _receiver.Dispose();

    [Fact, Needs(Need.Alertmanager)]
    public Task A_rolling_restart_sends_nothing_and_a_fleet_wide_threshold_fires_once_across_a_failover() =>
        TrialFleet.TryAsync(output, FailOverAsync);

    [Fact]
    [Provokes("alert.writers_differ", "alert.unused_on_host")]
    public Task Readers_see_only_their_tenants_and_a_host_notifies_only_when_it_is_cut_off() =>
        TrialFleet.TryAsync(output, SeparateAsync);

    private async Task FailOverAsync(TrialFleet fleet)
    {
        var port = LoopbackPort.Pick();
        await using var alertmanager = StartAlertmanager(fleet.Folder, port);
        await File.WriteAllTextAsync($"{fleet.Folder}/rules.yaml", """
            groups:
              - rules:
                  - {alert: Busy, expr: 'sum(count_over_time({tenant="t0"} |= "request" [20s])) > 25'}
            """);
        await fleet.GrowAsync(writers: 2, hosts: 3);
        foreach (var writer in fleet.Writers)
            Configure(writer, $"rule_files = [\"{fleet.Folder}/rules.yaml\"]", "alertmanager", port);
        await fleet.StartAsync(writers: 2, hosts: 3);
        foreach (var node in fleet.Writers.Concat(fleet.Hosts))
        {
            await node.StopAsync();
            await node.StartAsync();
            await TrialFleet.UnitedAsync(fleet.Writers);
        }

        var settled = await CountingAsync(fleet.Writers[0]);
        Assert.Empty(ListOwn(settled["history"]));
        Assert.Empty(_receiver.Calls);
        fleet.Say("restarted");

        foreach (var sink in fleet.Sinks) await sink.LeaveAsync();
        foreach (var host in fleet.Hosts) fleet.Lines.Write(host.Name, 10, "t0");
        await ReceivedAsync("firing Busy");
        // The copy of the state and the notification leave at the same time, and a kill can overtake the copy.
        foreach (var writer in fleet.Writers)
            await Eventually.SeeAsync("the alert", () => ReadAsync(writer), it => $"{it["alerts"]}".Contains("Busy"));
        await fleet.Writers.Single(writer => writer.Name == $"{settled["evaluator"]}").Process.KillAsync();
        fleet.Say("fired, and the evaluator is killed");
        await ReceivedAsync("resolved Busy");

        Assert.Equal(["firing Busy", "resolved Busy"], _receiver.Events.Where(one => one.Split()[1] == "Busy"));
        var survivor = await ReadAsync(fleet.Writers.Single(writer => writer.IsRunning));
        Assert.Single(survivor["history"]!.AsArray(), alert => $"{alert!["name"]}" == "Busy");
    }

    private async Task SeparateAsync(TrialFleet fleet)
    {
        const string Rule = "rule {\n name = \"Served\"\n filter = \"served\"\n }";
        await fleet.GrowAsync(writers: 2, hosts: 1);
        var (first, second, host) = (fleet.Writers[0], fleet.Writers[1], fleet.Hosts[0]);
        Configure(first, $"problems = \"none\"\n{Rule}", "webhook", _receiver.Port);
        host.Machine.LetOut(_receiver.Port);
        host.Variables.AddRange($"WEIR_NOTIFY_URL={_receiver.Url}", "WEIR_NOTIFY_TYPE=webhook");
        host.Flags.Add("--cluster.managed");
        await fleet.StartAsync(writers: 2, hosts: 1);
        foreach (var code in (string[])["alert.writers_differ", "alert.unused_on_host"])
            await Eventually.SeeAsync(
                code, () => first.GetAsync("/api/v1/overview"), it => it.Text.Split('"').Contains(code));

        (await second.AskAsync("alerts", "silence", "tenant=t2")).Expect(0);
        await CountingAsync(first);
        fleet.Lines.Write(host.Name, 1);
        await Eventually.SeeAsync("the silence on the evaluator", () => ReadAsync(first), answer =>
            string.Join(' ', ListOwn(answer["alerts"]).Select(alert => alert!["state"])) == "firing firing silenced");
        var reader = (await first.ClusterAsync("token", "--reader", "--name=one", "--tenant=t1")).Expect(0);
        var seen = await Eventually.SeeAsync(
            "the reader's alert", () => Machine.RunAsync(host.Asking(reader, "alerts", "--json")),
            result => result.Output.Contains("Served", StringComparison.Ordinal));
        Assert.DoesNotMatch(@"\bt[02]\b", seen.Output);
        (await Machine.RunAsync(host.Asking(reader, "alerts"))).Expect(0, "--tenant");
        Assert.False((bool)(await ReadAsync(first))["is_limited_to_tenants"]!);
        (await Machine.RunAsync(host.Asking(reader, "alerts", "silence", "tenant=t1"))).Expect(1, "read-only");

        host.Configuration += "alerting {\n when_cut_off = true\n problems_for = \"1s\"\n }\n";
        await host.ReloadAsync();
        Assert.All(_receiver.Events, sent => Assert.Equal("firing Served", sent));
        foreach (var writer in fleet.Writers) await writer.Process.KillAsync();
        await Eventually.SeeAsync("the host's own message", () => Task.FromResult(_receiver.Calls),
            calls => calls.Any(call => call.Has("WEIR_NOTIFY_URL") && call.Has("cluster.writers")));
    }

    private static void Configure(FleetNode writer, string rules, string type, int port)
    {
        writer.Machine.LetOut(port);
        writer.Configuration += $"alerting {{\n{rules}\nreceiver {{\nname = \"ops\"\ntype = \"{type}\"\n"
            + $"url = \"http://127.0.0.1:{port}\"\n}}\n}}\n";
    }

    /// <summary>Leaves out the findings about this machine, whose disks may be full.</summary>
    private static List<JsonNode?> ListOwn(JsonNode? alerts) =>
        [.. alerts!.AsArray().Where(alert => alert!["check"] is null)];

    private static async Task<JsonNode> ReadAsync(FleetNode writer) =>
        JsonNode.Parse((await writer.GetAsync("/api/v1/alerts")).Text)!;

    private static Task<JsonNode> CountingAsync(FleetNode writer) => Eventually.SeeAsync(
        "all nodes count", () => ReadAsync(writer),
        answer => $"{answer["evaluator"]}".Length > 0 && answer["missing_nodes"]!.AsArray().Count == 0);

    private Task<string> ReceivedAsync(string wanted) => Eventually.SeeAsync(
        wanted, () => Task.FromResult(string.Join(',', _receiver.Events)),
        events => events.Split(',').Contains(wanted));

    private WeirProcess StartAlertmanager(string folder, int port)
    {
        File.WriteAllText($"{folder}/alertmanager.yaml", $$"""
            route: {receiver: sink, group_by: [alertname], group_wait: 0s, group_interval: 1s}
            receivers: [{name: sink, webhook_configs: [{url: "{{_receiver.Url}}"}]}]
            """);
        return WeirProcess.RunAs(
            "prometheus-alertmanager", folder, "--config.file=alertmanager.yaml", "--storage.path=alertmanager",
            $"--web.listen-address=127.0.0.1:{port}", "--cluster.listen-address=");
    }
}
