using System.Text.Json.Nodes;
using Weir.EndToEnd.Tests.Support;
using Weir.Support;
using Xunit.Abstractions;

namespace Weir.EndToEnd.Tests.Writers;

/// <summary>Lines are found on all hosts, also while no endpoint takes them.</summary>
[Needs(Need.Namespaces)]
public sealed class FleetSearchTests(ITestOutputHelper output)
{
    [Fact]
    public Task A_writer_finds_the_waiting_lines_of_two_hosts_and_names_the_third() =>
        TrialFleet.TryAsync(output, SearchAsync);

    private static async Task SearchAsync(TrialFleet fleet)
    {
        await fleet.GrowAsync(writers: 1, hosts: 3);
        var (writer, keeper, other) = (fleet.Writers[0], fleet.Hosts[0], fleet.Hosts[1]);
        foreach (var host in fleet.Hosts.Except([other])) host.Flags.Add("--store.copy=3d");
        await fleet.StartAsync(writers: 1, hosts: 3);
        var token = (await writer.ClusterAsync("token", "--operator")).Expect(0);
        await fleet.Hosts[2].StopAsync();
        foreach (var sink in fleet.Sinks) await sink.LeaveAsync();
        foreach (var host in fleet.Hosts)
            await File.AppendAllTextAsync(fleet.Lines.PathOf(host.Name, "t1"), $"Gateway timeout on {host.Name}\n");

        var found = await Eventually.SeeAsync(
            "two lines", () => writer.AskAsync("logs", "timeout"),
            result => result.Output.Split("[waiting]").Length == 3 && result.Errors.Contains("h2 is stopped"));

        var lines = found.Expect(
            2, "h0 unknown_service [waiting]: Gateway timeout on h0",
            "h1 unknown_service [waiting]: Gateway timeout on h1",
            "the result is partial: node h2 is stopped");
        Assert.Equal(2, lines.Split('\n').Length);
        (await Machine.RunAsync(other.Asking(token, "logs", "timeout"))).Expect(2, "on h0", "on h1");
        var alone = (await other.AskAsync("logs", "timeout")).Expect(0, "on h1", "only this host was searched");
        Assert.DoesNotContain("on h0", alone, StringComparison.Ordinal);
        (await other.AskAsync("logs", "--node", "h0")).Expect(2, "node h0 not found");
        await Eventually.SeeAsync(
            "what was delivered, in the copy", () =>
                writer.AskAsync("logs", "served", "--node", "h0", "--tenant", "t2"),
            result => result.Output.Contains("h0 unknown_service: h0 0 the request is served"));

        // The writer has no sources, so it needs no live sample.
        await other.Process.KillAsync();
        var errors = await writer.GetAsync("/api/v1/logs/errors");
        Assert.Equal("store", $"{JsonNode.Parse(errors.Text)!["basis"]!["source"]}");
        (await keeper.AskAsync("logs", "--since", "45d", "--until", "30d")).Expect(1, "newer than this period");
    }
}
