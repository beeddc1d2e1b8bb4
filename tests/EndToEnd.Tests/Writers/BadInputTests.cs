using System.Net.Security;
using Weir.EndToEnd.Tests.RabbitMq;
using Weir.EndToEnd.Tests.Support;
using Weir.Node.Fleet.Cluster.Enrolment;
using Weir.Node.Fleet.RabbitMq;
using Weir.Routing.Cluster.Writers;
using Weir.Support;
using Xunit.Abstractions;

namespace Weir.EndToEnd.Tests.Writers;

/// <summary>What users get wrong in a fleet. Both sides say cause and remedy, and count it; no other host notices, and
/// nothing is lost.</summary>
[Needs(Need.Namespaces, Need.Faketime)]
public sealed class BadInputTests(ITestOutputHelper output)
{
    [Fact]
    [Provokes("link.copied_storage", "link.clock", "link.not_enrolled")]
    public Task Each_mistake_on_a_host_is_named_and_counted_and_costs_no_line() =>
        TrialFleet.TryAsync(output, MistakesOfHostsAsync);

    [Fact]
    [Provokes("fleet.database_failing")]
    [Trait("Kind", "Wording")]
    public async Task Each_mistake_on_a_writer_is_named_and_counted_and_costs_no_line()
    {
        using var disk = new TinyDisk(mebibytes: 48);

        await TrialFleet.TryAsync(output, fleet => TroubleWritersAsync(fleet, disk), nameof(TroubleWritersAsync));
    }

    private static async Task MistakesOfHostsAsync(TrialFleet fleet)
    {
        await fleet.StartAsync(writers: 2, hosts: 1);
        Func<TrialFleet, Task>[] mistakes =
        [
            GiveBadTokensAsync, RevokeAsync, SendForOtherTenantAsync, CopyStorageAsync, SetClockAsync, HideWritersAsync,
        ];

        await fleet.Lines.WriteDuringAsync(fleet.Hosts, Task.WhenAll(mistakes.Select(async mistake =>
        {
            await mistake(fleet);
            fleet.Say($"{mistake.Method.Name} passes");
        })));

        await fleet.Lines.ArrivedOnceAsync();
        Assert.Equal(0, await fleet.Hosts[0].Process.MetricAsync("weir_fleet_refusals_total"));
    }

    private static async Task GiveBadTokensAsync(TrialFleet fleet)
    {
        var (writer, host) = (fleet.Writers[0], await fleet.AddGuestAsync("tokens"));
        var expired = (await writer.ClusterAsync("token", "--expires", "1ms")).Expect(0);
        var other = Path.Combine(fleet.Folder, "other");
        (await Machine.RunAsync(host.Program, "cluster", "prepare", other, "--address", writer.Machine.Address))
            .Expect(0);

        (await host.ClusterAsync("join", fleet.HostToken.Remove(40, 1))).Expect(1, "mistyped", "copy the whole token");
        (await host.ClusterAsync("join", $"{other}/hosts/token"))
            .Expect(1, "belongs to a different cluster", "weir cluster token");
        // A token is good for the whole second in which it expires.
        await Eventually.SeeAsync(
            "the token's end", () => Task.FromResult(TimeProvider.System.GetUtcNow().ToUnixTimeSeconds()),
            now => now > JoinToken.Read(expired).ExpiresAt);
        (await host.ClusterAsync("join", expired)).Expect(1, "a token that expired at", "weir cluster token");

        await FleetNode.RefusalAsync(
            fleet.Writers, "writer", "foreign_token", "a token that its cluster did not issue");
        await FleetNode.RefusalAsync(fleet.Writers, "writer", "expired_token", "a token that expired at");
        Assert.Null(Membership.Read(host.Storage));
        await host.LaunchAsync("run", $"--cluster.token-file={other}/hosts/token");
        await DeadEndpointTests.SaysAsync(host, "link.not_enrolled");
    }

    private static async Task RevokeAsync(TrialFleet fleet)
    {
        var host = await JoinAsync(fleet, "revoked");
        foreach (var writer in fleet.Writers) await writer.ShowsAsync("/api/v1/hosts", "name", host.Name);

        (await fleet.Writers[0].AskAsync("cluster", "revoke", host.Name)).Expect(0, "is revoked");
        await fleet.Writers[1].ShowsAsync("/api/v1/hosts", "name", host.Name, "is_revoked", "true");
        fleet.Lines.Write(host.Name, 10);

        await RefusedAsync(fleet, host, "revoked", "link.revoked");
        await host.ShowsAsync("lanes", "tenant", "t0", "state", "misconfigured");
        Assert.Equal(1, fleet.Lines.CountArrived(fleet.Sinks[0], host.Name, "t0"));
        await JoinAgainAsync(fleet, host);
    }

    private static async Task SendForOtherTenantAsync(TrialFleet fleet)
    {
        var host = await fleet.AddGuestAsync("limited");
        await host.JoinAsync((await fleet.Writers[0].ClusterAsync("token", "--tenant", "t0")).Expect(0));

        fleet.Lines.Write(host.Name, 10);

        await RefusedAsync(fleet, host, "tenant", "lane.tenant_forbidden");
        await fleet.Lines.ArrivedAsync(host.Name, "t0");
        Assert.Equal(0, fleet.Lines.CountArrived(fleet.Sinks[0], host.Name, "t1"));
        await JoinAgainAsync(fleet, host);
    }

    private static async Task CopyStorageAsync(TrialFleet fleet)
    {
        var (host, copy) = (await JoinAsync(fleet, "original"), await fleet.AddGuestAsync("copy"));
        await host.StopAsync();
        FleetFixture.CopyStorage(host.Storage, copy.Storage);

        await host.StartAsync();
        await copy.StartAsync();

        foreach (var twin in (FleetNode[])[host, copy])
            await RefusedAsync(fleet, twin, "copied_storage", "link.copied_storage");
        await fleet.Lines.FlowAsync(host, copy);
    }

    private static async Task SetClockAsync(TrialFleet fleet)
    {
        var host = await fleet.AddGuestAsync("late");
        host.Variables.AddRange(FleetNode.ClockOf("-1h"));

        await host.JoinAsync(fleet.HostToken);

        await RefusedAsync(fleet, host, "clock", "link.clock");
        await fleet.Lines.FlowAsync(host);
    }

    /// <summary>The host reaches no writer's own address. In the end it reaches one other address, which is not that
    /// of the owner of its lanes.</summary>
    private static async Task HideWritersAsync(TrialFleet fleet)
    {
        var (host, writer) = (await fleet.AddGuestAsync("hidden"), fleet.Writers[0]);
        var aliases = await Task.WhenAll(fleet.Writers.Select(one => one.Machine.AddAliasAsync()));
        await TrialFleet.DropAsync(fleet.Writers, [host]);
        var token = await writer.ClusterAsync("token", "--address", aliases[0], "--address", aliases[1]);
        await host.JoinAsync(token.Expect(0));
        await fleet.Lines.FlowAsync(host);
        var slot = SlotKey.Of(new(), Membership.Read(host.Storage)!.Id, ClusterBlockOptions.ShardsDefault).Slot;
        var owner = $"{(await writer.ShowsAsync("shards", "shard", $"{slot}"))["owner"]}";

        await host.Machine.DropFromAsync(aliases[owner == Membership.Read(writer.Storage)!.Id ? 0 : 1]);

        fleet.Say($"relayed lines take {(await fleet.Lines.FlowAsync(host)).TotalSeconds:0.0} s at first, then "
            + $"{(await fleet.Lines.FlowAsync(host)).TotalSeconds:0.0} s");
    }

    private static async Task TroubleWritersAsync(TrialFleet fleet, TinyDisk disk)
    {
        await fleet.GrowAsync(writers: 2, hosts: 2);
        var (whole, odd) = (fleet.Writers[0], fleet.Writers[1]);
        (odd.Configuration, odd.Storage) = (fleet.DescribeEndpoints([fleet.Sinks[0]]), disk.Folder);
        odd.Variables.AddRange(FleetNode.ClockOf("+1h"));

        await fleet.StartAsync(writers: 2, hosts: 2);

        await odd.Process.HealthSaysAsync(
            "the writer w0 has the endpoint e1 in loki.write.default, but this one does not");
        await FleetNode.RefusalAsync([odd], "writer", "different_endpoints", "give all writers the same endpoints");
        await DeadEndpointTests.SaysAsync(whole, "give all writers the same endpoints");
        (await whole.AskAsync("status")).Expect(0, "give all writers the same endpoints", "clock");
        await CallActorPortAsync(fleet.Hosts[0], whole);

        disk.Fill();
        (await odd.AskAsync("cluster", "limit", "t0", "1GiB")).Expect(0, "not in the writer's database yet");
        await odd.Process.HealthSaysAsync("check the disk of");
        await DeadEndpointTests.SaysAsync(odd, "fleet.database_failing");
        await odd.MetricAsync("weir_fleet_database_failures_total", failures => failures > 0);
        await fleet.Lines.FlowAsync(fleet.Hosts);
        disk.Free();
        await odd.Process.SaidAsync("the database has recovered");
        await fleet.Lines.ArrivedOnceAsync();
    }

    private static async Task CallActorPortAsync(FleetNode host, FleetNode writer)
    {
        var member = Membership.Read(host.Storage)!;
        using var certificate = member.OpenCertificate()!;
        Assert.DoesNotContain("actor_port", await writer.Process.MetricsAsync(), StringComparison.Ordinal);
        await using var tls = new SslStream(
            await host.Machine.ConnectAsync(writer.Machine, WriterAddress.PortDefault + WriterAddress.ActorPortAfter));

        var read = 0;
        var broken = await Record.ExceptionAsync(async () =>
        {
            await tls.AuthenticateAsClientAsync(new SslClientAuthenticationOptions
            {
                TargetHost = "writer",
                ClientCertificateContext = SslStreamCertificateContext.Create(certificate, null, offline: true),
                CertificateChainPolicy = NodeCertificates.NoChain,
                RemoteCertificateValidationCallback = (_, shown, _, _) => shown is not null,
            });
            read = await tls.ReadAsync(new byte[1]).AsTask().WaitAsync(Eventually.Patience);
        });

        Assert.True(read == 0 && broken is not TimeoutException, $"the connection stays: {broken}");
        await FleetNode.RefusalAsync([writer], "writer", "actor_port", "is only for writers");
    }

    private static async Task<FleetNode> JoinAsync(TrialFleet fleet, string name)
    {
        var host = await fleet.AddGuestAsync(name);
        await host.JoinAsync(fleet.HostToken);
        await fleet.Lines.FlowAsync(host);
        return host;
    }

    /// <summary>The remedy: what has waited in the spool arrives after it.</summary>
    private static async Task JoinAgainAsync(TrialFleet fleet, FleetNode host)
    {
        await host.StopAsync();
        (await host.ClusterAsync("leave")).Expect(1, "undelivered lines");
        (await host.ClusterAsync("leave", "--force")).Expect(0, "has left");
        await host.JoinAsync(fleet.HostToken);
        await fleet.Lines.ArrivedAsync(host.Name);
    }

    private static Task RefusedAsync(TrialFleet fleet, FleetNode host, string reason, string code) => Task.WhenAll(
        DeadEndpointTests.SaysAsync(host, code),
        FleetNode.RefusalAsync([host], "host", reason, $"reason={reason}"),
        FleetNode.RefusalAsync(fleet.Writers, "writer", reason, $"reason={reason}"));
}
