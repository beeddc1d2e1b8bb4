using Weir.EndToEnd.Tests.Support;
using Weir.Support;
using Xunit.Abstractions;

namespace Weir.EndToEnd.Tests.Writers;

/// <summary>Rollouts to real hosts, while writers, hosts and endpoints fail.</summary>
[Needs(Need.Namespaces)]
public sealed class ConfigRolloutTests(ITestOutputHelper output)
{
    [Fact]
    public Task A_change_reaches_all_hosts_under_load_although_the_coordinator_is_killed() =>
        TrialFleet.TryAsync(output, KillCoordinatorAsync);

    [Fact]
    [Provokes("rollout.rolled_back")]
    public Task A_run_time_fault_reaches_only_the_canary_which_reverts_without_writers() =>
        TrialFleet.TryAsync(output, RevertWithoutWritersAsync);

    [Fact]
    public Task A_crash_or_dead_letters_cause_a_rollback_and_an_endpoint_outage_does_not() =>
        TrialFleet.TryAsync(output, RollBackFaultsAsync);

    [Fact]
    public Task A_host_restarts_without_writers_and_revisions_outlive_every_writer() =>
        TrialFleet.TryAsync(output, ReplaceWritersAsync);

    private static async Task KillCoordinatorAsync(TrialFleet fleet)
    {
        await fleet.StartManagedAsync(writers: 2, hosts: 6);
        var (coordinator, survivor) = (fleet.Writers[0], fleet.Writers[1]);

        var applying = fleet.ApplyAsync(fleet.Describe("one"), "2s");
        var load = fleet.Lines.WriteDuringAsync(fleet.Hosts, applying);
        await coordinator.Process.SaidAsync("rollout started");
        await Eventually.SeeAsync("the second wave", () => Task.FromResult(CountLoaded(fleet)), count => count > 1);
        await coordinator.Process.KillAsync();
        await load;

        fleet.Say((await applying).Expect(0, "6 hosts: 6 current", "complete"));
        Assert.Contains("rollout complete", survivor.Log);
        await fleet.ExpectVersionAsync("one", fleet.Hosts);
        await fleet.ExpectEachLineOnceAsync();
        fleet.Say($"{fleet.Lines.Count} lines");
    }

    private static async Task RevertWithoutWritersAsync(TrialFleet fleet)
    {
        await fleet.StartManagedAsync(writers: 1, hosts: 3);
        var writer = fleet.Writers[0];
        // It loads, and then finds the port taken by the host's admin endpoint.
        var listeners = fleet.Hosts.Select(host => $$"""
            loki.source.api "{{host.Name}}" {
              http {
                listen_address = "127.0.0.1"
                listen_port    = {{host.Port}}
              }
              forward_to = [loki.write.default.receiver]
            }

            """);

        var applying = fleet.ApplyAsync(fleet.Describe("bad") + string.Concat(listeners), "1m", "--yes");
        await Eventually.SeeAsync("the canary", () => Task.FromResult(CountLoaded(fleet)), count => count > 0);
        await writer.Process.KillAsync();
        var canary = fleet.Hosts.Single(HasLoaded);
        await canary.Process.SaidAsync("revision=local");
        Assert.DoesNotContain("loki.source.api", (await canary.GetAsync("/api/v1/configuration")).Text);
        await canary.SeeCodeAsync("revision.unhealthy");
        await writer.StartAsync();

        fleet.Say((await applying).Expect(1, $"rolled back: {canary.Name}", "revision.unhealthy"));
        Assert.Equal(1, CountLoaded(fleet));
        await writer.SeeCodeAsync("rollout.rolled_back");
        (await writer.AskAsync("config", "rollback")).Expect(0, "keep their last good revision");
        await writer.HealthyAsync();
        await fleet.ExpectVersionAsync(null, fleet.Hosts);
        await fleet.ExpectEachLineOnceAsync();
    }

    private static async Task RollBackFaultsAsync(TrialFleet fleet)
    {
        await fleet.StartManagedAsync(writers: 1, hosts: 1);
        var host = fleet.Hosts[0];

        var crashing = fleet.ApplyAsync(fleet.Describe("crash"), "1m", "--yes");
        await host.Process.SaidAsync("revision loaded");
        await host.Process.KillAsync();
        await host.StartAsync();
        (await crashing).Expect(1, "revision.crashed");

        // The outage begins after the host has noted its health.
        var duringOutage = ApplyUnderLoadAsync(fleet.Describe("one"), "8s");
        await host.Process.SaidAsync("revision loaded");
        fleet.Sinks[0].Mood = () => SinkMood.Fail;
        await fleet.Sinks[1].LeaveAsync();
        (await duringOutage).Expect(0, "complete");
        fleet.Sinks[0].Mood = () => SinkMood.Accept;
        await fleet.Sinks[1].ReturnAsync();
        await fleet.ExpectVersionAsync("one", host);
        await fleet.ExpectEachLineOnceAsync();

        fleet.Sinks[0].MoodOf = tenant => tenant == host.Name ? SinkMood.Refuse : SinkMood.Accept;
        var wrongTenant = fleet.Describe("two").Replace("\"tenant\" }", "\"host\" }", StringComparison.Ordinal);
        (await ApplyUnderLoadAsync(wrongTenant, "1m")).Expect(1, "revision.dead_letters");
        await fleet.ExpectVersionAsync("one", host);

        async Task<CommandResult> ApplyUnderLoadAsync(string text, string trial)
        {
            var applying = fleet.ApplyAsync(text, trial);
            await fleet.Lines.WriteDuringAsync(fleet.Hosts, applying);
            return await applying;
        }
    }

    private static async Task ReplaceWritersAsync(TrialFleet fleet)
    {
        await fleet.StartManagedAsync(writers: 1, hosts: 2);
        var (first, host, offline) = (fleet.Writers[0], fleet.Hosts[0], fleet.Hosts[1]);
        (await fleet.ApplyAsync(fleet.Describe("one"))).Expect(0);
        await offline.StopAsync();
        (await fleet.ApplyAsync(fleet.Describe("two"))).Expect(0, "1 offline");

        await first.StopAsync();
        await host.Process.KillAsync();
        host.Flags.Clear(); // the join has stored the opt-in
        host.HasFile = false;
        await host.StartAsync();
        fleet.Lines.Write(host.Name, 5);
        await host.MetricAsync("weir_read_lines_total", lines => lines >= 5 * FleetLines.Tenants.Length);
        await Task.WhenAll(first.StartAsync(), offline.StartAsync());
        await first.SeeHostsAsync("current", 2);
        await fleet.ExpectVersionAsync("two", fleet.Hosts);

        var second = await fleet.AddWriterAsync();
        await second.JoinAsync((await first.ClusterAsync("token", "--writer")).Expect(0));
        Assert.Equal(2, Directory.GetFiles(Path.Combine(second.Storage, "cluster", "revisions")).Length);
        await TrialFleet.UnitedAsync(fleet.Writers);
        await first.StopAsync();
        Directory.Delete(first.Storage, recursive: true);

        (await second.AskAsync("config", "history", "2")).Expect(0, "-  external_labels = { version = \"one\" }");
        (await second.AskAsync("config", "rollback")).Expect(0, "Rollout 3");
        await second.SeeHostsAsync("current", 2);
        await fleet.ExpectVersionAsync("one", fleet.Hosts);
        await fleet.ExpectEachLineOnceAsync();
    }

    private static bool HasLoaded(FleetNode host) => host.Log.Contains("revision loaded", StringComparison.Ordinal);

    private static int CountLoaded(TrialFleet fleet) => fleet.Hosts.Count(HasLoaded);
}
