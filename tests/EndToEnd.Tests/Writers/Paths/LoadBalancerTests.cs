using Weir.EndToEnd.Tests.Support;
using Weir.Node.Fleet.Cluster.Enrolment;
using Weir.Node.Fleet.Cluster.Hosts;
using Weir.Support;
using Xunit.Abstractions;

namespace Weir.EndToEnd.Tests.Writers.Paths;

[Needs(Need.Namespaces, Need.Haproxy)]
public sealed class LoadBalancerTests(ITestOutputHelper output)
{
    [Fact]
    public Task A_host_behind_haproxy_survives_the_power_loss_of_its_writer() => TrialFleet.TryAsync(output, FailAsync);

    private static async Task FailAsync(TrialFleet fleet)
    {
        await fleet.StartAsync(writers: 2, hosts: 0);
        var (balancer, host) = (await fleet.AddGuestAsync("lb"), await fleet.AddGuestAsync("h"));
        await using var haproxy = await StartHaproxyAsync(fleet, balancer.Machine);
        await TrialFleet.CutAsync([host], fleet.Writers);
        await host.JoinAsync(
            (await fleet.Writers[0].ClusterAsync("token", "--address", balancer.Machine.Address)).Expect(0));
        await fleet.Lines.FlowAsync(host);
        await fleet.Writers[0].ChecksAsync(0);

        var isOnFirst = await fleet.Writers[0].Process.MetricAsync("weir_fleet_hosts") > 0;
        var (dead, survivor) = (fleet.Writers[isOnFirst ? 0 : 1], fleet.Writers[isOnFirst ? 1 : 0]);
        await TrialFleet.CutAsync([dead], [survivor, balancer]);
        await dead.Process.KillAsync();
        fleet.Say($"delivery resumed after {await fleet.Lines.FlowAsync(host)}");
        await fleet.Lines.ArrivedOnceAsync();

        await Eventually.SeeAsync(
            "forget", () => survivor.AskAsync("cluster", "forget", dead.Name), result => result.ExitCode == 0);
        await Eventually.SeeAsync("the addresses of the token and the survivor",
            () => Task.FromResult(string.Join(' ', Membership.Read(host.Storage)!.Addresses)),
            addresses => addresses == $"{balancer.Machine.Address}:12346 {survivor.Machine.Address}:12346");
        AssertOnlySilentConnectionsAreReplaced(Membership.Read(host.Storage)!);

        // The forgotten writer does not hide a later node of the same name.
        var namesake = await fleet.AddGuestAsync("namesake");
        var token = (await survivor.ClusterAsync("token", "--address", survivor.Machine.Address)).Expect(0);
        (await namesake.ClusterAsync("join", token, "--no-start", "--cluster.node-name", dead.Name)).Expect(0);
        (await survivor.AskAsync("cluster", "forget", dead.Name)).Expect(0, Membership.Read(namesake.Storage)!.Id);
    }

    /// <summary>Pings would find the dead connection too, only later. This opens no connection.</summary>
    private static void AssertOnlySilentConnectionsAreReplaced(Membership member)
    {
        var time = new ManualTime();
        var address = member.Addresses.First();
        using var calls = new WriterCalls(member, streams: null!, time, proxy: null);
        using var channel = calls.ChannelTo(address);

        calls.NoteTimeout(address);
        time.Advance(TimeSpan.FromSeconds(8));
        Assert.Same(channel, calls.ChannelTo(address));
        calls.NoteTimeout(address);
        Assert.NotSame(channel, calls.ChannelTo(address));
    }

    private static async Task<WeirProcess> StartHaproxyAsync(TrialFleet fleet, Machine machine)
    {
        var path = Path.Combine(fleet.Folder, "haproxy.cfg");
        await File.WriteAllLinesAsync(path,
        [
            "global", "maxconn 100", "listen weir", "mode tcp", "balance roundrobin", "bind :12346",
            "timeout connect 5s", "timeout client 10m", "timeout server 10m",
            .. fleet.Writers.Select(writer => $"server {writer.Name} {writer.Machine.Address}:12346 check inter 1s"),
        ]);
        string[] command = [.. machine.Prefix, "/usr/sbin/haproxy", "-f", path];
        return WeirProcess.RunAs(command[0], fleet.Folder, command[1..]);
    }
}
