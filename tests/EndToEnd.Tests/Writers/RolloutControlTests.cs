using System.Text.Json.Nodes;
using Weir.EndToEnd.Tests.Support;
using Weir.Support;
using Xunit.Abstractions;

namespace Weir.EndToEnd.Tests.Writers;

[Needs(Need.Namespaces)]
public sealed class RolloutControlTests(ITestOutputHelper output)
{
    [Fact]
    [Provokes("rollout.paused")]
    public Task A_pause_and_the_tolerance_of_failures_survive_a_failover() => TrialFleet.TryAsync(output, PauseAsync);

    private static async Task PauseAsync(TrialFleet fleet)
    {
        await fleet.StartManagedAsync(writers: 2, hosts: 3);
        var survivor = fleet.Writers[1];
        foreach (var name in new[] { "h1", "h2" }) await File.WriteAllTextAsync($"{fleet.Folder}/{name}.key", "k");
        var text = fleet.Describe("one")
            + $"local.file \"key\" {{ filename = \"{fleet.Folder}/\" + sys.env(\"NODE\") + \".key\" }}\n";
        (await survivor.AskAsync("config", "pause")).Expect(1, "no rollout is running");
        (await fleet.ApplyAsync(text, "0s", "--canary=h9")).Expect(1, "--canary h9 matches no");
        (await fleet.ApplyAsync(text, "0s", "--max-failures=101%")).Expect(2, "--max-failures");

        fleet.Say((await fleet.ApplyAsync(text, "0s", "--canary=h2", "--pause-after-canary", "--max-failures=34%"))
            .Expect(0, "paused after the canary"));
        await fleet.Writers[0].Process.KillAsync();
        await survivor.SeeCodeAsync("rollout.paused");

        (await fleet.ApplyAsync(fleet.Describe("two"))).Expect(1, "is paused");
        Assert.All(fleet.Hosts[..2], host => Assert.DoesNotContain("cluster.revision", host.Log));
        fleet.Say((await survivor.AskAsync("config", "resume"))
            .Expect(0, "1 failed, 2 current", "revision.not_loaded", "complete"));
        fleet.Say((await survivor.AskAsync("config", "history")).Expect(0, "--pause-after-canary", "resume"));
    }

    [Fact]
    public Task A_host_that_cannot_plan_declines_a_revision() => TrialFleet.TryAsync(output, async fleet =>
    {
        await fleet.StartManagedAsync(writers: 1, hosts: 2);
        var host = fleet.Hosts[0];
        await host.StopAsync();
        var scratch = await PreventPlansAsync(fleet, host);
        await host.StartAsync();
        await fleet.Lines.FlowAsync(host);

        await ExpectDeclineUntilPlansWorkAsync(fleet, scratch);
    });

    [Fact]
    [Needs(Need.FormerRelease)]
    public Task An_upgrade_finishes_a_rollout_and_old_hosts_take_more() => TrialFleet.TryAsync(output, UpgradeAsync);

    private static async Task UpgradeAsync(TrialFleet fleet)
    {
        await fleet.GrowAsync(writers: 1, hosts: 2);
        var (writer, upgraded) = (fleet.Writers[0], fleet.Hosts[0]);
        foreach (var node in fleet.Hosts.Append(writer))
            node.Program = Environment.GetEnvironmentVariable("WEIR_OLD")!;
        await fleet.StartManagedAsync(writers: 1, hosts: 2);

        var applying = fleet.ApplyAsync(fleet.Describe("one"), "1s");
        await writer.SeeHostsAsync("trial", 1);
        await Task.WhenAll(writer.StopAsync(), upgraded.StopAsync());
        (writer.Program, upgraded.Program) = (FleetNode.OrdinaryBuild, WeirProcess.Binary);
        await Task.WhenAll(writer.StartAsync(), upgraded.StartAsync());
        (await applying).Expect(0, "2 current", "complete");

        (await fleet.ApplyAsync(fleet.Describe("two"), "1s")).Expect(0, "2 current");
        await fleet.ExpectVersionAsync("two", fleet.Hosts);
        await fleet.ExpectEachLineOnceAsync();
    }

    /// <returns>A file that is in the way of the host's folder for plans.</returns>
    private static async Task<string> PreventPlansAsync(TrialFleet fleet, FleetNode host)
    {
        host.Variables.Add($"TMPDIR={fleet.Folder}/no-tmp");
        var scratch = Path.Combine(host.Storage, "spool", "scratch");
        await File.WriteAllTextAsync(scratch, "");
        return scratch;
    }

    private static async Task ExpectDeclineUntilPlansWorkAsync(TrialFleet fleet, string scratch)
    {
        var next = await fleet.ApplyAsync(fleet.Describe("two"), "1s");
        fleet.Say(next.Errors + next.Expect(
            1, "the plan failed on h0", scratch, "1 declined, 1 current", "revision.plan_failed", "complete"));

        // Its storage folder is enough for a plan.
        File.Delete(scratch);
        (await fleet.ApplyAsync(fleet.Describe("two"), "1s")).Expect(0, "2 current");
        await fleet.ExpectVersionAsync("two", fleet.Hosts);
        await fleet.ExpectEachLineOnceAsync();
    }

    [Fact]
    [Provokes("rollout.files_missing", "rollout.unknown")]
    public Task A_writer_reports_the_revisions_that_it_lacks() => TrialFleet.TryAsync(output, LoseFilesAsync);

    private static async Task LoseFilesAsync(TrialFleet fleet)
    {
        await fleet.StartManagedAsync(writers: 1, hosts: 1);
        var (writer, host) = (fleet.Writers[0], fleet.Hosts[0]);
        (await fleet.ApplyAsync(fleet.Describe("one"))).Expect(0);
        await Task.WhenAll(writer.StopAsync(), host.StopAsync());

        Directory.Delete(Path.Combine(writer.Storage, "cluster", "revisions"), recursive: true);
        await writer.LaunchAsync();
        await writer.SeeCodeAsync("rollout.files_missing");

        var path = Path.Combine(host.Storage, "cluster", "revision");
        var stored = JsonNode.Parse(await File.ReadAllTextAsync(path))!;
        stored["rollout"] = (long)stored["rollout"]! + 1;
        await File.WriteAllTextAsync(path, stored.ToJsonString());
        await host.StartAsync();
        await writer.SeeCodeAsync("rollout.unknown");
    }
}
