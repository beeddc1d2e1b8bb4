using Weir.EndToEnd.Tests.Support;
using Weir.Node.Fleet.Cluster.Enrolment;
using Weir.Support;
using Xunit.Abstractions;

namespace Weir.EndToEnd.Tests.Writers.Paths;

[Needs(Need.Namespaces)]
public sealed class WriterPathTests(ITestOutputHelper output)
{
    [Fact]
    [Provokes("fleet.peer_unreachable")]
    public Task Broken_paths_to_writers_are_named_and_the_verdicts_come_true() => Task.WhenAll(
        TrialFleet.TryAsync(output, BlockSpareAsync), TrialFleet.TryAsync(output, SplitAsync));

    [Fact]
    public Task The_check_names_a_new_writer_whose_actor_port_was_never_open() =>
        TrialFleet.TryAsync(output, JoinWithoutActorPortAsync);

    private static async Task JoinWithoutActorPortAsync(TrialFleet fleet)
    {
        await fleet.GrowAsync(writers: 2, hosts: 1);
        foreach (var writer in fleet.Writers) await writer.Machine.DropAsync("tcp dport 12348");
        await fleet.JoinAsync(writers: 2, hosts: 1);
        var first = fleet.Writers[0];

        // Hosts learn only of the members of the cluster, so they depend on the first writer.
        await Eventually.SeeAsync(
            "the closed port", () => first.AskAsync("cluster", "check"),
            check => check.ExitCode == 1 && check.Output.Contains($"{fleet.Writers[1].Machine.Address}:12348"));
    }

    private static async Task BlockSpareAsync(TrialFleet fleet)
    {
        await fleet.GrowAsync(writers: 2, hosts: 1);
        var (first, host) = (fleet.Writers[0], fleet.Hosts[0]);
        await TrialFleet.CutAsync([host], [fleet.Writers[1]]);
        await fleet.StartAsync(writers: 2, hosts: 1);
        var token = (await first.ClusterAsync("token", "--operator")).Expect(0);

        await first.ReportsAsync("link.single_writer");
        await first.ChecksAsync(1, first);
        await first.StopAsync();
        var before = fleet.Lines.Count;
        fleet.Lines.Write(host.Name, 1);

        var own = await Machine.RunAsync(host.Asking(token, "cluster", "check"));
        fleet.Say(own.Expect(2, "reaches 0 writers", "failing: timeout"));
        await host.ReportsAsync("link.unreachable");
        Assert.Equal(before, fleet.Sinks[0].Count);
    }

    private static async Task SplitAsync(TrialFleet fleet)
    {
        await fleet.StartAsync(writers: 2, hosts: 1);
        var isOnFirst = await fleet.Writers[0].Process.MetricAsync("weir_fleet_hosts") > 0;
        var (near, far) = (fleet.Writers[isOnFirst ? 0 : 1], fleet.Writers[isOnFirst ? 1 : 0]);
        await far.ShowsAsync("members", "name", "h0", "condition", "alive");

        await TrialFleet.CutAsync([near], [far]);
        var overview = await far.ReportsAsync("fleet.host_unknown");
        Assert.DoesNotContain("fleet.host_missing", overview, StringComparison.Ordinal);
        fleet.Say((await far.AskAsync("status", "--check")).Expect(1));
        fleet.Say((await far.AskAsync("nodes")).Expect(0, "unknown:", "--cluster.advertise-addr"));
        await Task.WhenAll(far.ChecksAsync(2), fleet.Lines.FlowAsync(fleet.Hosts));

        // Now only the writer with the higher id can connect, although the other one usually does.
        var byId = fleet.Writers.OrderBy(writer => Membership.Read(writer.Storage)!.Id, StringComparer.Ordinal);
        var (lower, higher) = (byId.First(), byId.Last());
        await higher.Machine.HealAsync();
        await higher.Machine.DropAsync($"ip saddr {lower.Machine.Address} tcp dport {{ 12346, 12348 }}");
        await lower.Machine.HealAsync();
        await far.ShowsAsync("members", "name", "h0", "condition", "alive");
        await Task.WhenAll(far.ReportsAsync("fleet.peer_unreachable"), far.ChecksAsync(0));

        await near.StopAsync();
        await fleet.Lines.FlowAsync(fleet.Hosts);
        await fleet.Lines.ArrivedOnceAsync();
    }
}
