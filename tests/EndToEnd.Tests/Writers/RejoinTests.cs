using System.Text.RegularExpressions;
using Weir.EndToEnd.Tests.RabbitMq;
using Weir.EndToEnd.Tests.Support;
using Weir.Node.Fleet.Cluster.Enrolment;
using Weir.Support;
using Xunit.Abstractions;

namespace Weir.EndToEnd.Tests.Writers;

/// <summary>How an enrolled host's membership changes: by join, by leave and by its token file.</summary>
[Needs(Need.Namespaces)]
public sealed class RejoinTests(ITestOutputHelper output)
{
    [Fact]
    [Trait("Kind", "Wording")]
    public Task Join_applies_new_tenants_and_addresses_unless_revoked() => TrialFleet.TryAsync(output, async fleet =>
    {
        await fleet.StartAsync(writers: 1, hosts: 0);
        var (writer, host) = (fleet.Writers[0], await fleet.AddGuestAsync("h"));
        await host.JoinAsync((await writer.ClusterAsync("token", "--tenant", "t0")).Expect(0));
        fleet.Lines.Write(host.Name, 10);
        await host.Process.SaidAsync("lane.tenant_forbidden");
        await host.StopAsync();
        var (id, alias) = (Membership.Read(host.Storage)!.Id, await writer.Machine.AddAliasAsync());
        var token = (await writer.ClusterAsync("token", "--address", alias)).Expect(0);

        (await host.ClusterAsync("join", token, "--no-start")).Expect(0);

        var member = Membership.Read(host.Storage)!;
        Assert.Equal((id, "h"), (member.Id, member.ReadGrant()!.Name));
        Assert.Equal(JoinToken.Read(token).Addresses, member.Stored.TokenAddresses);
        await host.StartAsync();
        await fleet.Lines.ArrivedAsync();
        await host.StopAsync();
        (await writer.AskAsync("cluster", "revoke", "h")).Expect(0);
        (await host.ClusterAsync("join", token, "--no-start")).Expect(1, "certificate is revoked");
        await writer.StopAsync();
        (await host.ClusterAsync("join", token, "--no-start")).Expect(0); // repeated, it needs no writer
    });

    [Fact]
    public Task A_clone_leaves_without_revoking_the_original() => TrialFleet.TryAsync(output, async fleet =>
    {
        await fleet.StartAsync(writers: 2, hosts: 1);
        var host = fleet.Hosts[0];
        var (idle, running) = (await fleet.AddGuestAsync("idle"), await fleet.AddGuestAsync("running"));
        await host.StopAsync();
        foreach (var copy in (FleetNode[])[idle, running]) FleetFixture.CopyStorage(host.Storage, copy.Storage);
        await host.StartAsync();
        await host.Process.SaidAsync("connected to a writer");

        (await idle.ClusterAsync("leave", "--force")).Expect(0, "is not revoked");
        await running.StartAsync();
        await running.Process.SaidAsync("reason=copied_storage");
        await Task.WhenAll(running.StopAsync(), host.StopAsync());
        (await running.ClusterAsync("leave", "--force")).Expect(0, "is not revoked");

        await host.StartAsync();
        await fleet.Lines.FlowAsync(host);
    });

    [Fact]
    public Task A_token_file_replaces_an_expired_certificate_unless_revoked() => TrialFleet.TryAsync(
        output, async fleet =>
    {
        await fleet.StartAsync(writers: 1, hosts: 1);
        var (writer, host) = (fleet.Writers[0], fleet.Hosts[0]);
        await host.StopAsync();
        await ExpireAsync(writer, host);
        await GiveTokenAsync(fleet, host, fleet.HostToken);

        await host.StartAsync();

        await fleet.Lines.FlowAsync(host);
        (await writer.AskAsync("cluster", "revoke", host.Name)).Expect(0);
        await host.Process.SaidAsync("reason=revoked");
        await host.StopAsync();
        await ExpireAsync(writer, host);
        await host.StartAsync();
        await host.Process.SaidAsync("token is not used: this host is revoked");
    });

    [Fact]
    [Trait("Kind", "Wording")]
    public Task A_token_file_follows_a_reinstalled_cluster_without_the_backlog() => TrialFleet.TryAsync(
        output, async fleet =>
    {
        await fleet.StartAsync(writers: 1, hosts: 1);
        var (writer, host, other) = (fleet.Writers[0], fleet.Hosts[0], Path.Combine(fleet.Folder, "other"));
        (await Machine.RunAsync(host.Program, "cluster", "prepare", other, "--address", writer.Machine.Address))
            .Expect(0);
        await host.StopAsync();
        await GiveTokenAsync(fleet, host, await File.ReadAllTextAsync($"{other}/hosts/token"));
        await host.StartAsync();
        await host.Process.SaidAsync("token is not used: it belongs to another cluster");
        await fleet.Lines.FlowAsync(host);
        await writer.StopAsync();
        var delivered = fleet.Sinks[0].Count;
        fleet.Lines.Write(host.Name, 10, "t0");
        await host.ShowsAsync("lanes", "tenant", "t0", "state", "retrying");

        (writer.Storage, writer.Configuration) = ($"{writer.Storage}-new", fleet.DescribeEndpoints([fleet.Sinks[0]]));
        writer.Flags.Add($"--cluster.token-file={other}/writers/token");
        await writer.StartAsync();

        await host.Process.SaidAsync("has joined another cluster");
        var status = await DeadEndpointTests.SaysAsync(writer, "send the backlog to");
        Assert.Equal(delivered, fleet.Sinks[0].Count);
        var lane = Regex.Match(status, "weir lanes move ([0-9a-f]+)").Groups[1].Value;
        (await writer.AskAsync("lanes", "move", lane)).Expect(0, "moved");
        await Eventually.SeeAsync(
            "the backlog", () => Task.FromResult(fleet.Sinks[0].Count), count => count == delivered + 10);
    });

    [Fact]
    public Task A_host_joins_delivers_and_leaves_through_a_proxy() => TrialFleet.TryAsync(output, async fleet =>
    {
        await fleet.StartAsync(writers: 1, hosts: 0);
        var (writer, host) = (fleet.Writers[0], await fleet.AddGuestAsync("h"));
        await using var proxy = new ConnectProxy(
            $"{writer.Machine.Address}:{WriterAddress.PortDefault}",
            () => writer.Machine.ConnectAsync(writer.Machine, WriterAddress.PortDefault));
        host.Machine.LetOut(proxy.Port);
        await TrialFleet.CutAsync([host], [writer]);
        host.Variables.Add($"WEIR_CLUSTER_PROXY_URL=http://weir:{ConnectProxy.Password}@127.0.0.1:{proxy.Port}");

        await host.JoinAsync(fleet.HostToken);
        await fleet.Lines.FlowAsync(host);
        await host.StopAsync();
        host.Flags.Add($"--cluster.proxy-url=http://weir:wrong-{ConnectProxy.Password}@127.0.0.1:{proxy.Port}");
        await host.StartAsync();
        var status = await DeadEndpointTests.SaysAsync(host, "link.unreachable");
        await host.StopAsync();
        var invalid = await host.ClusterAsync("leave", $"--cluster.proxy-url=http://a:1/{ConnectProxy.Password}@b");
        (await host.ClusterAsync("leave", "--force")).Expect(0, "has left");

        invalid.Expect(2, "--cluster.proxy-url is invalid");
        Assert.Contains("--cluster.proxy-url", status, StringComparison.Ordinal);
        Assert.DoesNotContain(ConnectProxy.Password, host.Log + status + invalid.Errors, StringComparison.Ordinal);
        await writer.ShowsAsync("/api/v1/hosts", "name", "h", "is_revoked", "true");
    });

    private static async Task GiveTokenAsync(TrialFleet fleet, FleetNode host, string token)
    {
        var path = Path.Combine(fleet.Folder, "token");
        await File.WriteAllTextAsync(path, token);
        host.Flags.Add($"--cluster.token-file={path}");
    }

    private static Task ExpireAsync(FleetNode writer, FleetNode host)
    {
        var (authority, member) =
            (new Authority(Membership.Read(writer.Storage)!.Stored.Key), Membership.Read(host.Storage)!);
        var issuedAt = TimeProvider.System.GetUtcNow() - Authority.CertificateLife - TimeSpan.FromHours(1);
        member.Change(stored => stored.Certificate = authority.Issue(member.PublicKey, member.ReadGrant()!, issuedAt));
        return member.SaveAsync();
    }
}
