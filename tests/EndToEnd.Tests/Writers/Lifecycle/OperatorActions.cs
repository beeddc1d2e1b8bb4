using System.Text.RegularExpressions;
using Weir.EndToEnd.Tests.Support;
using Weir.Node.Fleet.Cluster.Enrolment;

namespace Weir.EndToEnd.Tests.Writers.Lifecycle;

/// <summary>Draws what happens to a fleet next. No action repairs its own consequences.</summary>
internal sealed class OperatorActions(OperatedFleet fleet, Random random)
{
    private const int HostsMax = 4;
    private const int WritersMax = 2;

    private int _changes;

    public async Task RunOneAsync()
    {
        // Revoked hosts, clones and their originals are left alone until the status has reported them.
        var running = fleet.Hosts.FindAll(one => one is { Node.IsRunning: true, IsRevoked: false, Original: null }
            && !fleet.Hosts.Exists(other => other.Original == one));
        var (host, stopped) = (Draw(running), Draw(fleet.Hosts.FindAll(one => !one.Node.IsRunning)));
        var (writer, coin) = (Draw(fleet.Writers)!, random.Next(2) == 0);
        var (hasHost, hasRoom, name) = (host is not null, fleet.Hosts.Count < HostsMax, host?.Node.Name);
        List<(string Text, bool IsPossible, Func<Task> RunAsync)> actions =
        [
            ("add a host", hasRoom, async () => await fleet.JoinAsync(await fleet.CreateHostAsync())),
            ($"stop {name}", hasHost, () => host!.Node.StopAsync()),
            ($"start {stopped?.Node.Name}", stopped is not null, () => stopped!.Node.StartAsync()),
            ($"clone {name}", hasHost && hasRoom, () => CloneAsync(host!)),
            ($"revoke {name}", hasHost, () => RevokeAsync(host!, writer)),
            ($"re-enrol {name}", hasHost, () => fleet.JoinAsync(host!, limitedTo: coin ? "t0" : "t1")),
            ($"destroy {name}", running.Count > 1, () => DestroyAsync(host!)),
            ($"change the tenant of {name}", hasHost, () => ChangeTenantAsync(host!)),
            ("add a writer", fleet.Writers.Count < WritersMax, fleet.AddWriterAsync),
            ($"replace {writer.Name}", true, () => ReplaceAsync(writer, isKilled: coin)),
            ($"restore {writer.Name}", CanRestore(writer), () => RestoreAsync(writer)),
            ("change the URL", true, () => ChangeUrlAsync(changesUser: coin)),
            ("change the password", true, ChangePasswordAsync),
            ("rotate the key", fleet.OutdatedWriters.Count == 0, () => RotateAsync(writer)),
            ("break the endpoint", !fleet.IsSinkDown, BreakEndpointAsync),
        ];
        var (text, _, runAsync) = Draw(actions.FindAll(action => action.IsPossible));
        fleet.Trial.Say($"action: {text}");
        await runAsync();
    }

    private T? Draw<T>(List<T> among) => among.Count == 0 ? default : among[random.Next(among.Count)];

    private async Task CloneAsync(OperatedHost original)
    {
        var clone = await fleet.CreateHostAsync();
        await OperatedFleet.CopyStorageAsync(original.Node, clone.Node.Storage);
        fleet.Oracle.AllowDuplicates(original.Node.Name);
        (clone.Original, clone.LimitedTo) = (original, original.LimitedTo);
        await clone.Node.StartAsync();
    }

    private static async Task RevokeAsync(OperatedHost host, FleetNode writer)
    {
        await writer.ShowsAsync("/api/v1/hosts", "id", host.Id);
        (await writer.AskAsync("cluster", "revoke", host.Id)).Expect(0);
        host.IsRevoked = true;
    }

    private async Task DestroyAsync(OperatedHost host)
    {
        await host.Node.Process.KillAsync();
        fleet.DestroyedHosts[host.Id] = host.Node.Name;
        fleet.Hosts.Remove(host);
        Directory.Delete(host.Node.Storage, recursive: true);
    }

    private static Task ChangeTenantAsync(OperatedHost host)
    {
        host.Tenant = host.Tenant == "t0" ? "t1" : "t0";
        OperatedFleet.Configure(host);
        return host.Node.ReloadAsync();
    }

    private async Task ReplaceAsync(FleetNode writer, bool isKilled)
    {
        await fleet.AddWriterAsync();
        await (isKilled ? writer.Process.KillAsync() : writer.StopAsync());
        fleet.Writers.Remove(writer);
    }

    /// <summary>The only writer loses everything since its backup, so it must have been told of nothing that no host
    /// tells it again.</summary>
    private bool CanRestore(FleetNode writer) => fleet.Writers.Count > 1
        || (HasCurrentBackup(writer) && fleet.DestroyedHosts.Count == 0
            && fleet.Hosts.TrueForAll(host => host is { Node.IsRunning: true, IsRevoked: false }
                && fleet.KnowsWriter(host) && fleet.HasKey(host)));

    private static bool HasCurrentBackup(FleetNode writer) => Membership.Read(writer.Storage)!.Stored.Key
        .Equals(Membership.Read(OperatedFleet.GetBackup(writer))!.Stored.Key);

    private async Task RestoreAsync(FleetNode writer)
    {
        var isCurrent = HasCurrentBackup(writer);
        await writer.Process.KillAsync();
        await OperatedFleet.CopyAsync(OperatedFleet.GetBackup(writer), writer.Storage);
        await (isCurrent ? writer.StartAsync() : writer.LaunchAsync());
        // The manual's last step. A host that joined after the backup is known to nobody until it reconnects.
        if (fleet.Writers.Count == 1)
            foreach (var host in fleet.Hosts) await fleet.WaitUntilListedAsync(host);
        if (isCurrent) return;
        fleet.Writers.Remove(writer);
        fleet.OutdatedWriters.Add(writer);
    }

    /// <summary>The old server is switched off. With another user, its backlog does not move by itself.</summary>
    private async Task ChangeUrlAsync(bool changesUser)
    {
        foreach (var sink in fleet.Trial.Sinks) await sink.LeaveAsync();
        await fleet.WriteLinesAsync();
        (fleet.Sink, fleet.IsSinkDown) = (fleet.Trial.Sinks.Single(sink => sink != fleet.Sink), false);
        fleet.Sink.Account = changesUser ? $"user-{++_changes}:first" : fleet.Account;
        await fleet.Sink.ReturnAsync();
        await fleet.ReconfigureWritersAsync();
    }

    private Task ChangePasswordAsync()
    {
        fleet.Sink.Account = $"{fleet.Account.Split(':')[0]}:password-{++_changes}";
        return Task.CompletedTask;
    }

    /// <summary>Does not wait for nodes that are down.</summary>
    private async Task RotateAsync(FleetNode writer)
    {
        string[] start = ["rotate", .. fleet.Writers.Select(one => $"--writer={Membership.Read(one.Storage)!.Id}")];
        await Eventually.SeeAsync("a rotation", () => writer.ClusterAsync(start), result => result.ExitCode == 0);
        await fleet.WriteLinesAsync();
        var finish = await Eventually.SeeAsync("renewed hosts", async () =>
        {
            await Task.Delay(TimeSpan.FromSeconds(1)); // each attempt starts a process
            return await writer.ClusterAsync("rotate", "--finish");
        }, result => !Regex.IsMatch(result.Output, @"\balive\b"));
        if (finish.ExitCode != 0) (await writer.ClusterAsync("rotate", "--finish", "--force")).Expect(0);
        await OperatedFleet.BackUpAsync(writer);
    }

    private Task BreakEndpointAsync()
    {
        fleet.IsSinkDown = true;
        return fleet.Sink.LeaveAsync();
    }
}
