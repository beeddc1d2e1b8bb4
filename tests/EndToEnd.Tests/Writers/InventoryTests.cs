using System.Text.Json.Nodes;
using Weir.EndToEnd.Tests.Support;
using Weir.Support;
using Xunit.Abstractions;

namespace Weir.EndToEnd.Tests.Writers;

/// <summary>Hosts that stop, die and are forgotten.</summary>
[Needs(Need.Namespaces)]
public sealed class InventoryTests(ITestOutputHelper output)
{
    private const string Hosts = "/api/v1/hosts";

    [Fact]
    public Task A_backlog_that_is_left_behind_is_reported_until_an_operator_forgets_the_host() =>
        TrialFleet.TryAsync(output, async fleet =>
    {
        await fleet.StartAsync(writers: 1, hosts: 2);
        var (writer, clean, behind) = (fleet.Writers[0], fleet.Hosts[0], fleet.Hosts[1]);
        (await writer.AskAsync("cluster", "forget", "h1")).Expect(1, "is running");
        await clean.StopAsync();
        await BreakEndpointAsync(fleet, behind);
        await ExpectLedgerAsync(writer, read: 306, waiting: 300);
        await behind.StopAsync();
        await fleet.Sinks[0].ReturnAsync();
        await writer.ShowsAsync(Hosts, "name", "h1", "status", "stopped");
        await writer.StopAsync();
        await writer.StartAsync();

        await writer.ShowsAsync(Hosts, "name", "h0", "status", "stopped", "backlog_bytes", "0");
        var id = $"{(await writer.ShowsAsync(Hosts, "name", "h1", "status", "stopped"))["id"]}";
        Assert.Matches("stopped with undelivered data.* lines=300 ", behind.Log);
        Assert.DoesNotContain("stopped with undelivered data", clean.Log, StringComparison.Ordinal);
        (await writer.AskAsync("status", "--check")).Expect(1, "[fleet.host_stopped]", "h1");
        (await writer.AskAsync("audit", """{host="h1"}"""))
            .Expect(2, "node h1 is stopped", "audited: 312", "h0");
        (await writer.AskAsync("ledger", "--by=node")).Expect(0, "h0 (departed)", "as of its last report");
        await ExpectLedgerAsync(writer, read: 306, waiting: 300);
        Assert.Equal("2: h1", await ListAsync(writer, "limit=1"));
        Assert.Equal("2: h0", await ListAsync(writer, "limit=1&offset=1&filter=stopped"));
        Assert.Equal(2, await writer.Process.MetricAsync("""weir_fleet_inventory_hosts{status="stopped"}"""));
        Assert.True(await writer.Process.MetricAsync("weir_fleet_stranded_bytes") > 0);

        var token = (await writer.ClusterAsync("token", "--operator", "--name=ana")).Expect(0);
        (await Machine.RunAsync(writer.Asking(token, "cluster", "forget", id))).Expect(0, "is lost unless");
        await Eventually.SeeAsync("no problem", () => writer.AskAsync("status", "--check"), it => it.ExitCode == 0);
        var done = Assert.Single(await writer.ListAsync("/api/v1/history"))!;
        Assert.Equal(("ana", "forget", $"hosts/{id}"), ($"{done["actor"]}", $"{done["action"]}", $"{done["target"]}"));
        (await writer.AskAsync("cluster", "history")).Expect(0, "ana", "forget");
        await ExpectLedgerAsync(writer, read: 306, discarded: 300);
        await Eventually.SeeAsync("the discarded backlog in the status",
            async () => (await writer.AskAsync("status")).Expect(0), text => text.Contains("1 forgotten host"));
        Assert.Equal("0: ", await ListAsync(writer, "limit=9&filter=h1"));
        Assert.Equal("1: h1", await ListAsync(writer, "limit=9&filter=h1&all=true"));

        await behind.StartAsync();
        await writer.ShowsAsync(Hosts, "name", "h1", "status", "alive");
        await fleet.Lines.ArrivedOnceAsync();
        await ExpectLedgerAsync(writer, read: 306);

        (await clean.ClusterAsync("leave")).Expect(0, "has left");
        await ExpectLedgerAsync(writer, read: 306);
        await clean.JoinAsync(fleet.HostToken);
        await writer.ShowsAsync(Hosts, "name", "h0", "status", "alive");
        await fleet.Lines.FlowAsync(clean);
        await ExpectLedgerAsync(writer, read: 309);
    });

    [Fact]
    public Task An_ephemeral_host_keeps_retrying_at_a_stop_and_then_retires() =>
        TrialFleet.TryAsync(output, async fleet =>
    {
        await fleet.StartAsync(writers: 1, hosts: 0);
        var (writer, host) = (fleet.Writers[0], await fleet.AddGuestAsync("spot"));
        await host.JoinAsync((await writer.ClusterAsync("token", "--ephemeral")).Expect(0));
        await fleet.Lines.FlowAsync(host);
        await BreakEndpointAsync(fleet, host);

        var stopping = host.StopAsync();
        await host.Process.SaidAsync("stopping");
        await writer.ShowsAsync(Hosts, "name", "spot", "status", "stopped");
        await fleet.Sinks[0].ReturnAsync();
        await stopping;

        await fleet.Lines.ArrivedOnceAsync();
        await writer.ShowsAsync(Hosts, "name", "spot", "status", "retired", "backlog_bytes", "0");
    });

    [Fact]
    public Task An_ephemeral_host_that_is_stopped_before_it_has_enrolled_delivers_its_lines() =>
        TrialFleet.TryAsync(output, async fleet =>
    {
        await fleet.StartAsync(writers: 1, hosts: 0);
        var (writer, host) = (fleet.Writers[0], await fleet.AddGuestAsync("spot"));
        host.Variables.Add($"WEIR_CLUSTER_TOKEN={(await writer.ClusterAsync("token", "--ephemeral")).Expect(0)}");
        host.Configuration = fleet.DescribeFiles(host.Name) + """
            loki.write "default" {
              wal { drain_timeout = "50s" }
            }
            """;
        fleet.Lines.Write(host.Name, 5);
        await TrialFleet.CutAsync([host], [writer]);
        await host.LaunchAsync();
        await host.MetricAsync("loki_source_file_read_lines_total", lines => lines == 15);

        var stopping = host.StopAsync();
        await host.Process.SaidAsync("stopping");
        await fleet.HealAsync();
        await host.Machine.HealAsync();
        await stopping;

        await fleet.Lines.ArrivedOnceAsync();
    });

    [Fact]
    public Task A_writer_logs_how_many_of_its_own_lines_remain_at_a_stop() => TrialFleet.TryAsync(output, async fleet =>
    {
        var writer = await fleet.AddWriterAsync();
        writer.Configuration += fleet.DescribeFiles(writer.Name);
        fleet.Lines.Write(writer.Name, 7);
        await fleet.Sinks[0].LeaveAsync();
        await writer.StartAsync("cluster", "create");
        await ExpectLedgerAsync(writer, read: 21, waiting: 21);

        await writer.StopAsync();

        Assert.Matches("stopped with undelivered data.* lines=21 ", writer.Log);
    });

    /// <summary>The fleet has two endpoints, so each line has two outcomes.</summary>
    private static async Task ExpectLedgerAsync(FleetNode writer, int read, int waiting = 0, int discarded = 0) =>
        await Eventually.SeeAsync($"{read} lines read, {waiting} waiting, {discarded} discarded", async () =>
        {
            var total = JsonNode.Parse((await writer.GetAsync("/api/v1/ledger")).Text)!["total"]!;
            int Count(string outcome) => (int)total[outcome]!["lines"]!;
            return (Count("read"), Count("delivered"), Count("waiting"), Count("discarded"));
        }, counts => counts == (read, 2 * read - waiting - discarded, waiting, discarded));

    private static async Task<string> ListAsync(FleetNode writer, string query)
    {
        var page = JsonNode.Parse((await writer.GetAsync($"{Hosts}?{query}")).Text)!;
        return $"{page["matched"]}: {string.Join(' ', page["hosts"]!.AsArray().Select(host => host!["name"]))}";
    }

    private static async Task BreakEndpointAsync(TrialFleet fleet, FleetNode host)
    {
        await fleet.Sinks[0].LeaveAsync();
        fleet.Lines.Write(host.Name, 100);
        await host.MetricAsync("weir_read_lines_total", lines => lines >= 303);
        var id = $"{(await fleet.Writers[0].ShowsAsync(Hosts, "name", host.Name))["id"]}";
        await fleet.Writers[0].ShowsAsync("lanes", "node", id, "state", "retrying");
    }
}
