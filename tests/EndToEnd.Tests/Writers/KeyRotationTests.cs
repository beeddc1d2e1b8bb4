using Grpc.Core;
using Weir.EndToEnd.Tests.Support;
using Weir.Node.Fleet.Cluster.Enrolment;
using Weir.Protocol.Cluster;
using Weir.Routing.Cluster.Calls;
using Weir.Support;
using Xunit.Abstractions;

namespace Weir.EndToEnd.Tests.Writers;

/// <summary><c>weir cluster rotate</c> with real processes.</summary>
[Needs(Need.Namespaces)]
public sealed class KeyRotationTests(ITestOutputHelper output)
{
    [Fact]
    public Task A_rotation_under_load_survives_an_offline_host_and_a_killed_writer() =>
        TrialFleet.TryAsync(output, async fleet =>
    {
        await fleet.StartAsync(writers: 2, hosts: 3);
        var (first, second, offline) = (fleet.Writers[0], fleet.Writers[1], fleet.Hosts[2]);
        var old = (await first.ClusterAsync("token", "--operator", "--name=ana")).Expect(0);

        await fleet.Lines.WriteDuringAsync(fleet.Hosts, RotateAsync());

        await fleet.Lines.ArrivedOnceAsync();
        foreach (var writer in fleet.Writers) await writer.HealthyAsync();
        (await second.AskAsync("cluster", "history")).Expect(0, "rotate ", "finish-rotation");

        async Task RotateAsync()
        {
            await offline.StopAsync();
            (await first.ClusterAsync("rotate", "--yes")).Expect(0, "has started");
            await first.Process.KillAsync();
            await fleet.Lines.FlowAsync(fleet.Hosts[..2]);
            (await second.ClusterAsync("rotate", "--yes")).Expect(1, "in progress");
            (await second.ClusterAsync("rotate", "--finish")).Expect(1, "w0 ", "unreachable", "h2 ", "stopped");
            await Task.WhenAll(first.StartAsync(), offline.StartAsync());
            var renewed = (await first.ClusterAsync("token", "--operator", "--name=ana")).Expect(0);
            (await Machine.RunAsync(offline.Asking(old, "nodes"))).Expect(0);

            await Eventually.SeeAsync(
                "renewed nodes", () => second.ClusterAsync("rotate", "--finish"), it => it.ExitCode == 0);

            await TrialFleet.UnitedAsync(fleet.Writers);
            foreach (var node in (FleetNode[])[first, second, offline])
                (await Machine.RunAsync(node.Asking(old, "nodes"))).Expect(1, "before the key rotation");
            (await Machine.RunAsync(offline.Asking(renewed, "cluster", "tokens"))).Expect(0, "rotated", "active");
        }
    });

    [Fact]
    [Provokes("fleet.writer_left_out")]
    [Provokes("link.rotated_key")]
    public Task Nodes_that_miss_a_rotation_are_reported_and_join_again_with_their_backlog() =>
        TrialFleet.TryAsync(output, async fleet =>
    {
        await fleet.StartAsync(writers: 2, hosts: 1);
        var (kept, leaked, host) = (fleet.Writers[0], fleet.Writers[1], fleet.Hosts[0]);
        var (before, tokenFile) = (Membership.Read(leaked.Storage)!, Path.Combine(fleet.Folder, "token"));
        await host.StopAsync();
        await File.WriteAllTextAsync(tokenFile, fleet.HostToken);
        host.Flags.Add($"--cluster.token-file={tokenFile}");
        (await kept.ClusterAsync("rotate", "--writer=w0")).Expect(1, "no writer has the id");
        (await kept.ClusterAsync("rotate", "--finish")).Expect(1, "no key rotation");

        (await kept.ClusterAsync("rotate", "--writer", Membership.Read(kept.Storage)!.Id)).Expect(0);
        (await kept.ClusterAsync("rotate", "--finish", "--force")).Expect(0, "h0 ");

        await DeadEndpointTests.SaysAsync(leaked, "fleet.writer_left_out");
        Assert.False((await leaked.GetAsync("/-/ready")).IsOk);
        Assert.Equal(before.Stored.Key, Membership.Read(leaked.Storage)!.Stored.Key);
        var delivered = fleet.Sinks[0].Count;
        fleet.Lines.Write(host.Name, 10);
        await host.StartAsync();
        await DeadEndpointTests.SaysAsync(kept, "fleet.host_rejected");
        await kept.ShowsAsync("/api/v1/hosts", "name", "h0", "status", "rejected");
        await DeadEndpointTests.SaysAsync(host, "link.rotated_key");
        (await host.AskAsync("status", "--check", "error")).Expect(1);
        Assert.Equal(delivered, fleet.Sinks[0].Count);

        await File.WriteAllTextAsync(tokenFile, (await kept.ClusterAsync("token")).Expect(0));
        await leaked.StopAsync();
        var founding = (await kept.ClusterAsync("token", "--founding")).Expect(0);
        (await leaked.ClusterAsync("join", founding, "--no-start")).Expect(1, "weir cluster leave");
        (await leaked.ClusterAsync("leave", "--force")).Expect(0);
        await leaked.JoinAsync(founding);
        await fleet.Lines.ArrivedOnceAsync();
        await TrialFleet.UnitedAsync(fleet.Writers);
        await kept.HealthyAsync();
    });

    [Fact]
    public Task Whoever_has_the_old_key_gets_neither_the_new_one_nor_a_certificate() =>
        TrialFleet.TryAsync(output, async fleet =>
    {
        var (writer, port) = (await fleet.AddWriterAsync(), LoopbackPort.Pick());
        writer.Machine.LetIn(port);
        writer.Flags.Add($"--cluster.listen-addr=127.0.0.1:{port}");
        await writer.StartAsync("cluster", "create");
        var old = new Authority(Membership.Read(writer.Storage)!.Stored.Key);
        using WriterChannel asWriter = Connect(isWriter: true), listed = Connect(false), unlisted = Connect(false);
        var peers = new Peers.PeersClient(asWriter.Grpc);
        Assert.Equal(old.Key, await peers.ReadKeyAsync(new Hello()));
        Assert.NotNull((await AttendAsync(listed)).Directory);
        await DeniedAsync(peers.RotateKeyAsync(new RotationOrder()));

        (await writer.ClusterAsync("rotate", "--yes")).Expect(0);

        await DeniedAsync(peers.ReadKeyAsync(new Hello()));
        await DeniedAsync(peers.MergeDecisionsAsync(new ClusterDecisions()));
        Assert.Equal(Refusals.RotatedKey, (await AttendAsync(unlisted)).Refusal);
        Assert.NotEmpty((await AttendAsync(listed)).Certificate);

        WriterChannel Connect(bool isWriter)
        {
            var member = Membership.Create(fleet.Folder);
            member.Change(stored => stored.Certificate =
                old.Issue(member.PublicKey, new Caller { IsWriter = isWriter }, TimeProvider.System.GetUtcNow()));
            return new WriterChannel($"127.0.0.1:{port}", old.Trust, member.CreateCallerContext());
        }
    });

    private static async Task DeniedAsync<T>(AsyncUnaryCall<T> call) => Assert.Equal(
        StatusCode.PermissionDenied, (await Assert.ThrowsAsync<RpcException>(() => call.ResponseAsync)).StatusCode);

    /// <returns>The writer's first message on a new link.</returns>
    private static async Task<LinkMessage> AttendAsync(WriterChannel channel)
    {
        using var call = new Links.LinksClient(channel.Grpc).Attend();
        // A refusal does not wait for it.
        await call.RequestStream.WriteAsync(new LinkMessage { Hello = new Hello() })
            .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        Assert.True(await call.ResponseStream.MoveNext());
        return call.ResponseStream.Current;
    }
}
