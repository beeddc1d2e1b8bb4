using System.Diagnostics;
using Weir.EndToEnd.Tests.Support;
using Weir.Support;
using Xunit.Abstractions;

namespace Weir.EndToEnd.Tests.Writers;

/// <summary>Writers that die, are restarted, or do not see each other. The times are in the output; with WEIR_LONG they
/// are those of an endpoint's default timeout.</summary>
[Needs(Need.Namespaces)]
public sealed class WriterRecoveryTests(ITestOutputHelper output)
{
    private const string Left = "a writer has left the cluster";

    [Fact]
    public Task Lines_flow_when_writers_restart_and_die() => TrialFleet.TryAsync(output, RestartAndDieAsync);

    [Fact]
    public Task Decisions_in_SQLite_survive_kills_and_a_network_partition() =>
        TrialFleet.TryAsync(output, RememberInSqliteAndSplitAsync);

    [Fact]
    [Needs(Need.Postgres)]
    [Trait("Kind", "Wording")]
    public Task Decisions_in_PostgreSQL_survive_kills_and_a_database_outage() =>
        TrialFleet.TryAsync(output, RememberInPostgresAsync);

    private static async Task RestartAndDieAsync(TrialFleet fleet)
    {
        if (TrialFleet.IsLong) fleet.PushTimeout = "10s";
        await fleet.StartAsync(writers: 2, hosts: 2);

        await fleet.Lines.WriteDuringAsync(fleet.Hosts, RestartEachAsync(fleet));
        await fleet.Lines.WriteDuringAsync(fleet.Hosts, KillEachAsync(fleet));

        await fleet.Lines.ArrivedOnceAsync();
    }

    private static async Task RestartEachAsync(TrialFleet fleet)
    {
        fleet.Say($"undisturbed, lines take {(await fleet.Lines.FlowAsync(fleet.Hosts)).TotalSeconds:0.0} s");
        foreach (var (writer, other) in fleet.Writers.Zip(Enumerable.Reverse(fleet.Writers)))
        {
            var (restart, longest) = (RestartAsync(writer, other), TimeSpan.Zero);
            do longest = new[] { longest, await fleet.Lines.FlowAsync(fleet.Hosts) }.Max();
            while (!restart.IsCompleted);
            await restart;
            fleet.Say($"while {writer.Name} restarted, lines took {longest.TotalSeconds:0.0} s at the most");
        }

        async Task RestartAsync(FleetNode writer, FleetNode other)
        {
            await writer.StopAsync();
            await other.Process.SaidAsync(Left);
            await writer.StartAsync();
            await TrialFleet.UnitedAsync(fleet.Writers);
        }
    }

    /// <summary>At the worst moment: the endpoint has stored a push, and not yet answered.</summary>
    private static async Task KillEachAsync(TrialFleet fleet)
    {
        foreach (var writer in fleet.Writers)
        {
            fleet.Sinks[0].AnswersAfter = () => TimeSpan.FromSeconds(1);
            await fleet.Lines.FlowAsync(fleet.Hosts);
            await writer.Process.KillAsync();
            fleet.Sinks[0].AnswersAfter = () => TimeSpan.Zero;
            var took = await fleet.Lines.FlowAsync(fleet.Hosts);
            fleet.Say($"lines flow {took.TotalSeconds:0.0} s after the death of {writer.Name}");
            if (writer == fleet.Writers[^1]) break;
            await writer.StartAsync();
            await TrialFleet.UnitedAsync(fleet.Writers);
        }
    }

    private static async Task RememberInSqliteAndSplitAsync(TrialFleet fleet)
    {
        await RememberAsync(fleet);
        var (one, other) = (fleet.Writers[0], fleet.Writers[1]);

        await TrialFleet.CutAsync([one], [other]);
        await Task.WhenAll(TrialFleet.UnitedAsync(one), TrialFleet.UnitedAsync(other));
        await fleet.Lines.FlowAsync(fleet.Hosts[0]);
        await fleet.Lines.ArrivedOnceAsync();
        var lane = $"{(await other.ShowsAsync("lanes"))["id"]}";
        await Eventually.SeeAsync(
            "the unreached writer", () => other.AskAsync("lanes", "resume", lane),
            resumed => resumed.Errors.Contains($" {one.Name} "));
        var revoked = await other.AskAsync("cluster", "revoke", "h0");
        revoked.Expect(0);
        Assert.Contains($" {one.Name} ", revoked.Errors, StringComparison.Ordinal);
        var created = await other.ClusterAsync("token", "--name", "split");
        created.Expect(0);
        Assert.Contains($" {one.Name} ", created.Errors, StringComparison.Ordinal);
        await fleet.HealAsync();
        var healed = Stopwatch.GetTimestamp();

        await TrialFleet.UnitedAsync(one, other);
        fleet.Say($"two halves are one {Stopwatch.GetElapsedTime(healed).TotalSeconds:0.0} s after the network healed");
        await one.ShowsAsync("/api/v1/hosts", "name", "h0", "is_revoked", "true");
    }

    private static async Task RememberInPostgresAsync(TrialFleet fleet)
    {
        await using var postgres = await PostgresServer.StartAsync();
        await fleet.GrowAsync(writers: 2, hosts: 0);
        foreach (var one in fleet.Writers)
        {
            one.Machine.LetOut(postgres.Port);
            one.Variables.Add($"WEIR_CLUSTER_DATABASE={postgres.Url}");
        }

        await RememberAsync(fleet);
        var writer = fleet.Writers[0];
        Assert.Empty(Directory.GetFiles(writer.Storage, "decisions.db", SearchOption.AllDirectories));

        await postgres.LeaveAsync();
        (await writer.AskAsync("cluster", "limit", "t0", "1GiB")).Expect(0, "not in the writer's database yet");
        await writer.Process.HealthSaysAsync($"check that PostgreSQL is running at 127.0.0.1:{postgres.Port}");
        await writer.MetricAsync("weir_fleet_database_failures_total", failures => failures > 0);
        await fleet.Lines.FlowAsync(fleet.Hosts[0]);
        await postgres.ReturnAsync();

        await writer.Process.SaidAsync("the database has recovered");
        Assert.DoesNotContain(PostgresServer.Password, writer.Log, StringComparison.Ordinal);
    }

    /// <summary>The first writer decides. All are killed, and the second one comes back without it.</summary>
    private static async Task RememberAsync(TrialFleet fleet)
    {
        await fleet.StartAsync(writers: 2, hosts: 1);
        var (first, second, host) = (fleet.Writers[0], fleet.Writers[1], fleet.Hosts[0]);
        var revoked = await fleet.AddGuestAsync("revoked");
        (await revoked.ClusterAsync("join", fleet.HostToken, "--no-start", "--cluster.node-name", "revoked")).Expect(0);
        var lane = $"{(await first.ShowsAsync("lanes", "endpoint", "e0", "tenant", "t1"))["id"]}";
        (await first.AskAsync("cluster", "limit", "t2", "100B")).Expect(0);
        (await first.AskAsync("lanes", "pause", lane)).Expect(0);
        (await first.AskAsync("cluster", "revoke", "revoked")).Expect(0);
        await second.ShowsAsync("lanes", "id", lane, "is_paused", "true");
        await second.ShowsAsync("/api/v1/hosts", "name", "revoked", "is_revoked", "true");
        // It decides nothing new, and warns unless all is stored.
        await Eventually.SeeAsync(
            "stored decisions", () => second.AskAsync("cluster", "revoke", "revoked"), said => said.Errors.Length == 0);

        await Task.WhenAll(fleet.Writers.Select(writer => writer.Process.KillAsync()));
        fleet.Lines.Write(host.Name, 50);
        await second.StartAsync();

        await fleet.Lines.ArrivedAsync(host.Name, "t0");
        await second.ShowsAsync("/api/v1/hosts", "name", "revoked", "is_revoked", "true");
        await second.ShowsAsync("lanes", "id", lane, "state", "paused");
        await fleet.Lines.WriteDuringAsync([host], second.ShowsAsync("lanes", "tenant", "t2", "state", "throttled"));
        Assert.Equal(1, fleet.Lines.CountArrived(fleet.Sinks[0], host.Name, "t1"));

        await first.StartAsync();
        await TrialFleet.UnitedAsync(fleet.Writers);
        await first.ShowsAsync("lanes", "id", lane, "is_paused", "true");
        (await first.AskAsync("lanes", "resume", lane)).Expect(0);
        (await first.AskAsync("cluster", "limit", "t2", "0")).Expect(0);
        await fleet.Lines.ArrivedOnceAsync();
        fleet.Say("the decisions were remembered");
    }
}
