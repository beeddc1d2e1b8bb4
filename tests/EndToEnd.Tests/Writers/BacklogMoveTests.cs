using System.Text.RegularExpressions;
using Weir.EndToEnd.Tests.Support;
using Weir.Support;
using Xunit.Abstractions;

namespace Weir.EndToEnd.Tests.Writers;

/// <summary>A backlog reaches a new endpoint: by inheritance, or by the command that <c>weir status</c>
/// prints.</summary>
[Needs(Need.Namespaces)]
public sealed class BacklogMoveTests(ITestOutputHelper output)
{
    [Fact]
    public Task A_host_that_was_offline_delivers_to_the_corrected_url() => TrialFleet.TryAsync(output, async fleet =>
    {
        var (writer, host) = await StartStuckAsync(fleet);
        await host.StopAsync();
        await writer.StopAsync();

        writer.Configuration = Describe(fleet.Sinks[0]);
        await writer.StartAsync();
        await host.StartAsync();

        await ArrivedAsync(fleet, host);
    });

    [Fact]
    [Trait("Kind", "Wording")]
    public Task A_host_of_another_cluster_delivers_after_a_move() => TrialFleet.TryAsync(output, async fleet =>
    {
        var (writer, host) = await StartStuckAsync(fleet);
        await host.StopAsync();
        (await host.ClusterAsync("leave", "--force")).Expect(0);
        await writer.StopAsync();
        (writer.Storage, writer.Configuration) = ($"{writer.Storage}-new", Describe(fleet.Sinks[0]));
        await writer.StartAsync("cluster", "create");
        await host.JoinAsync((await writer.ClusterAsync("token")).Expect(0));

        var status = await DeadEndpointTests.SaysAsync(writer, "send the backlog to");
        var lane = Regex.Match(status, "weir lanes move ([0-9a-f]+)").Groups[1].Value;
        await DeadEndpointTests.SaysAsync(host, "send the backlog to");
        (await writer.AskAsync("lanes", "move", lane, "nowhere")).Expect(1, "specify an endpoint");
        Assert.Equal(0, fleet.Sinks[0].Count);
        (await writer.AskAsync("lanes", "move", lane, "--all-tenants")).Expect(0, "moved");

        await ArrivedAsync(fleet, host);
    });

    [Fact]
    public Task A_live_lane_of_a_host_is_discarded_only_by_force() => TrialFleet.TryAsync(output, async fleet =>
    {
        var (writer, _) = await StartStuckAsync(fleet);
        var lane = $"{(await writer.ShowsAsync("lanes", "backlog_fragments", "1", "state", "retrying"))["id"]}";

        (await writer.AskAsync("lanes", "discard", lane, "--yes")).Expect(1, "--force");
        (await writer.AskAsync("lanes", "discard", lane, "--yes", "--force")).Expect(0, "10 entries");
    });

    private static string Describe(LokiSink sink) => $$"""
        loki.write "default" {
          endpoint {
            url            = "{{sink.PushUrl}}"
            remote_timeout = "3s"
          }
        }
        """;

    /// <summary>The host's pipeline is in a module, so its destination has another id than the writer's.</summary>
    private static async Task<(FleetNode Writer, FleetNode Host)> StartStuckAsync(TrialFleet fleet)
    {
        var (writer, host) = (await fleet.AddWriterAsync(), await fleet.AddGuestAsync("host"));
        await fleet.Sinks[1].LeaveAsync();
        writer.Configuration = Describe(fleet.Sinks[1]);
        host.Configuration = $"declare \"logs\" {{\n{host.Configuration}}}\nlogs \"all\" {{ }}\n";
        await fleet.StartAsync(writers: 1, hosts: 0);
        fleet.Lines.Write(host.Name, 10);
        await host.JoinAsync(fleet.HostToken);
        foreach (var tenant in FleetLines.Tenants)
            await writer.ShowsAsync("lanes", "tenant", tenant, "state", "retrying", "backlog_fragments", "0");
        return (writer, host);
    }

    private static async Task ArrivedAsync(TrialFleet fleet, FleetNode host)
    {
        var lines = 10 * FleetLines.Tenants.Length;
        await fleet.Sinks[0].WaitAsync(all => all.Count() >= lines, Eventually.Patience, "the backlog");
        Assert.Equal((lines, lines), await host.Process.BalanceAsync());
        Assert.Equal(lines, fleet.Sinks[0].Count);
        await Eventually.SeeAsync(
            "a green status", () => fleet.Writers[0].AskAsync("status", "--check"), result => result.ExitCode == 0);
    }
}
