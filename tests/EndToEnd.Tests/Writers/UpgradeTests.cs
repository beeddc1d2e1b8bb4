using System.Diagnostics;
using System.Text;
using Weir.EndToEnd.Tests.Support;
using Weir.EndToEnd.Tests.Writers.Paths;
using Weir.Support;
using Xunit.Abstractions;

namespace Weir.EndToEnd.Tests.Writers;

/// <summary>A fleet of the last release is upgraded node by node.</summary>
[Needs(Need.Namespaces, Need.FormerRelease)]
public sealed class UpgradeTests(ITestOutputHelper output)
{
    private const string Hosts = "/api/v1/hosts";

    [Fact]
    public Task Backlogs_decisions_and_tokens_survive() => TrialFleet.TryAsync(output, async fleet =>
    {
        var (token, paused) = await StartLastReleaseAsync(fleet);
        var (first, second) = (fleet.Writers[0], fleet.Writers[1]);
        await fleet.Sinks[0].LeaveAsync();

        await fleet.Lines.WriteDuringAsync(fleet.Hosts[..2], UpgradeAllButOneHostAsync());

        await fleet.Sinks[0].ReturnAsync();
        foreach (var writer in fleet.Writers)
        {
            await writer.ShowsAsync(Hosts, "name", "h3", "is_revoked", "true");
            await writer.ShowsAsync("lanes", "id", paused, "is_paused", "true");
        }

        await first.ShowsAsync(Hosts, "name", "h2", "status", "missing");
        (await first.AskAsync("cluster", "forget", "h2")).Expect(0);
        (await Machine.RunAsync(fleet.Hosts[0].Asking(token, "lanes", "resume", paused))).Expect(0);
        var late = await fleet.AddGuestAsync("late");
        await late.JoinAsync(fleet.HostToken);
        await fleet.Lines.FlowAsync(late);
        await fleet.Lines.ArrivedOnceAsync();
        foreach (var writer in fleet.Writers) await writer.HealthyAsync();

        // A host of the last release keeps delivering during a rotation, and confirms the new key.
        (await first.ClusterAsync("rotate", "--yes")).Expect(0);
        await fleet.Lines.FlowAsync(fleet.Hosts[1]);
        await Eventually.SeeAsync("finish", () => first.ClusterAsync("rotate", "--finish"), it => it.ExitCode == 0);
        await UpgradeAsync(fleet.Hosts[1], WeirProcess.Binary);
        await fleet.Lines.FlowAsync(fleet.Hosts[..2]);
        await fleet.Lines.ArrivedOnceAsync();

        async Task UpgradeAllButOneHostAsync()
        {
            await UpgradeAsync(first, FleetNode.OrdinaryBuild);
            await TrialFleet.UnitedAsync(fleet.Writers);
            await UpgradeAsync(second, FleetNode.OrdinaryBuild);
            await UpgradeAsync(fleet.Hosts[0], WeirProcess.Binary);
        }
    });

    [Fact]
    public Task Three_writers_are_upgraded_one_by_one_without_an_alarm() => TrialFleet.TryAsync(output, async fleet =>
    {
        using var receiver = new WebhookSink();
        await fleet.GrowAsync(writers: 3, hosts: 1);
        foreach (var writer in fleet.Writers)
        {
            writer.Program = Environment.GetEnvironmentVariable("WEIR_OLD")!;
            writer.Machine.LetOut(receiver.Port);
            writer.Variables.AddRange($"WEIR_NOTIFY_URL={receiver.Url}", "WEIR_NOTIFY_TYPE=webhook");
        }

        await fleet.StartAsync(writers: 3, hosts: 1);

        await fleet.Lines.WriteDuringAsync(fleet.Hosts, UpgradeWritersAsync());

        await fleet.Lines.ArrivedOnceAsync();
        foreach (var writer in fleet.Writers) await writer.HealthyAsync();
        Assert.DoesNotContain(receiver.Events, sent => sent.Contains("fleet.") || sent.Contains("node."));

        async Task UpgradeWritersAsync()
        {
            foreach (var writer in fleet.Writers)
            {
                // The last one first restarts as it is, so that each release joins a cluster of the other.
                if (writer == fleet.Writers[^1]) await RestartAsync(writer, writer.Program);
                await RestartAsync(writer, FleetNode.OrdinaryBuild);
            }
        }

        async Task RestartAsync(FleetNode writer, string program)
        {
            await UpgradeAsync(writer, program);
            await TrialFleet.UnitedAsync(fleet.Writers);
        }
    });

    [Fact]
    public Task An_outdated_host_is_named_and_loses_no_line() => TrialFleet.TryAsync(output, async fleet =>
    {
        await fleet.GrowAsync(writers: 1, hosts: 1);
        var writer = fleet.Writers[0];
        var host = fleet.Hosts[0];
        host.Program = CopyWithLowVersion(Path.Combine(fleet.Folder, "outdated"));
        await fleet.StartAsync(writers: 1, hosts: 1);

        await fleet.Lines.FlowAsync(host);
        await writer.ReportsAsync("node.upgrade_needed");
        (await writer.AskAsync("logs", "served")).Expect(2, "node h0 needs an upgrade");

        await fleet.Lines.WriteDuringAsync(fleet.Hosts, UpgradeAsync(host, WeirProcess.Binary));
        await fleet.Lines.ArrivedOnceAsync();
        await writer.HealthyAsync();
    });

    /// <returns>The last release's binary, changed to report the version 0.10.0.</returns>
    private static string CopyWithLowVersion(string folder)
    {
        var released = Environment.GetEnvironmentVariable("WEIR_OLD")!;
        Directory.CreateDirectory(folder);
        foreach (var path in Directory.GetFileSystemEntries(Path.GetDirectoryName(released)!))
        {
            var name = Path.GetFileName(path);
            if (name is "weir" or "weir.dll") File.Copy(path, Path.Combine(folder, name));
            else File.CreateSymbolicLink(Path.Combine(folder, name), path);
        }

        var assembly = Path.Combine(folder, "weir.dll");
        var version = Encoding.UTF8.GetBytes(FileVersionInfo.GetVersionInfo(assembly).ProductVersion!);
        var bytes = File.ReadAllBytes(assembly);
        for (var at = bytes.AsSpan().IndexOf(version); at >= 0; at = bytes.AsSpan().IndexOf(version))
            "0.10.0"u8.CopyTo(bytes.AsSpan(at));
        File.WriteAllBytes(assembly, bytes);
        return Path.Combine(folder, "weir");
    }

    /// <summary>The host h2 has died, h3 is revoked, and one lane is paused.</summary>
    private static async Task<(string OperatorToken, string Lane)> StartLastReleaseAsync(TrialFleet fleet)
    {
        await fleet.GrowAsync(writers: 2, hosts: 4);
        foreach (var node in fleet.Writers.Concat(fleet.Hosts))
            node.Program = Environment.GetEnvironmentVariable("WEIR_OLD")!;
        await fleet.StartAsync(writers: 2, hosts: 4);
        var writer = fleet.Writers[0];
        await Task.WhenAll(fleet.Hosts[2].Process.KillAsync(), fleet.Hosts[3].StopAsync());
        await writer.ShowsAsync(Hosts, "name", "h3");
        (await writer.AskAsync("cluster", "revoke", "h3")).Expect(0);
        var lane = $"{(await writer.ShowsAsync("lanes", "endpoint", "e1", "tenant", "t1"))["id"]}";
        (await writer.AskAsync("lanes", "pause", lane)).Expect(0);
        return ((await writer.ClusterAsync("token", "--operator")).Expect(0), lane);
    }

    private static async Task UpgradeAsync(FleetNode node, string program)
    {
        await node.StopAsync();
        node.Program = program;
        await node.StartAsync();
    }
}
