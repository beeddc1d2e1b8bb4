using Weir.EndToEnd.Tests.Support;
using Weir.Support;
using Xunit.Abstractions;

namespace Weir.EndToEnd.Tests.Writers;

/// <summary>Revocations of hosts and tokens while writers are added, replaced and restored.</summary>
[Needs(Need.Namespaces)]
public sealed class RevocationTests(ITestOutputHelper output)
{
    [Fact]
    public Task Revocations_survive_new_writers() => TrialFleet.TryAsync(output, ReplaceWriterAsync);

    [Fact]
    [Provokes("fleet.decisions_missing")]
    public Task Revocation_is_possible_after_a_restore() => TrialFleet.TryAsync(output, RestoreAsync);

    private static async Task ReplaceWriterAsync(TrialFleet fleet)
    {
        await fleet.StartAsync(writers: 1, hosts: 1);
        var (first, second) = (fleet.Writers[0], await fleet.AddWriterAsync());
        var leaked = (await first.ClusterAsync("token", "--operator")).Expect(0);
        var named = (await first.ClusterAsync("token", "--operator", "--name=ana")).Expect(0);
        var joining = (await first.ClusterAsync("token", "--writer", "--name=w1")).Expect(0);
        (await second.ClusterAsync("join", joining, "--no-start")).Expect(0);
        foreach (var name in (string[])["unnamed-host", "unnamed-operator"])
            (await first.AskAsync("cluster", "tokens", "revoke", name)).Expect(0);
        (await (await fleet.AddGuestAsync("late")).ClusterAsync("join", fleet.HostToken)).Expect(1, "is revoked");
        await fleet.Lines.FlowAsync(fleet.Hosts);
        (await first.AskAsync("cluster", "revoke", "h0")).Expect(0);
        await first.StopAsync();
        (await first.ClusterAsync("token")).Expect(1, "add --name");
        (await first.ClusterAsync("token", "--name=x")).Expect(1, "start it");

        second.Variables.Add($"WEIR_TOKEN={leaked}");
        var starting = second.StartAsync();
        await Eventually.SeeAsync(
            "a warning", () => Task.FromResult(second.Log), it => it.Contains("fleet.decisions_missing"));
        Assert.False(starting.IsCompleted);
        await Task.WhenAll(first.StartAsync(), starting);
        await first.Process.KillAsync();
        await second.StopAsync();
        await second.StartAsync();

        (await Machine.RunAsync(second.Asking(named, "cluster", "hosts"))).Expect(0, "h0", "revoked");
        (await Machine.RunAsync(second.Asking(leaked, "nodes"))).Expect(1, "unnamed-operator is revoked");
        (await Machine.RunAsync(second.Asking(leaked, "reload"))).Expect(1, "unnamed-operator is revoked");
        (await Machine.RunAsync(second.Asking(named, "cluster", "tokens", "revoke", "ana")))
            .Expect(0, "w0 is unreachable");
    }

    private static async Task RestoreAsync(TrialFleet fleet)
    {
        await fleet.StartAsync(writers: 1, hosts: 1);
        var writer = fleet.Writers[0];
        var newer = (await writer.ClusterAsync("token", "--operator", "--name=newer")).Expect(0);
        (await Machine.RunAsync(writer.Asking(newer, "cluster", "tokens"))).Expect(0, "newer", "unnamed-host");
        await writer.StopAsync();

        foreach (var file in Directory.GetFiles(writer.Storage, "decisions.db*", SearchOption.AllDirectories))
            File.Delete(file);
        await writer.StartAsync();

        await writer.ShowsAsync("/api/v1/hosts", "name", "h0", "is_revoked", "false");
        (await writer.AskAsync("cluster", "revoke", "h0")).Expect(0);
        await FleetNode.RefusalAsync([writer], "writer", "revoked", "revoked");
        (await Machine.RunAsync(writer.Asking(newer, "nodes"))).Expect(1, "no record of this token");
    }
}
