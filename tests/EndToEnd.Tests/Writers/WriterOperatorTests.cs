using System.Text;
using Weir.EndToEnd.Tests.Support;
using Weir.Support;
using Xunit.Abstractions;

namespace Weir.EndToEnd.Tests.Writers;

/// <summary>What operators do with a fleet of writers: see and steer it, and move nodes into it.</summary>
[Needs(Need.Namespaces)]
public sealed class WriterOperatorTests(ITestOutputHelper output)
{
    /// <summary>WEIR_OLD names the program of the version before; without it this one stands for it.</summary>
    private static readonly string Former =
        Environment.GetEnvironmentVariable("WEIR_OLD") is { Length: > 0 } old ? old : WeirProcess.Binary;

    private delegate Task<CommandResult> Ask(params string[] arguments);

    [Fact]
    public Task Operators_steer_the_fleet_from_any_node() => TrialFleet.TryAsync(output, SteerAsync);

    [Fact]
    [Needs(Need.RabbitMq)]
    public Task Nodes_move_into_the_fleet_with_their_backlog() => TrialFleet.TryAsync(output, MoveInAsync);

    private static async Task SteerAsync(TrialFleet fleet)
    {
        await fleet.GrowAsync(writers: 2, hosts: 2);
        await AddStoreAsync(fleet);
        await fleet.StartAsync(writers: 2, hosts: 2);
        var (writer, desk, host) = (fleet.Writers[0], fleet.Hosts[0], fleet.Hosts[1]);
        var token = (await writer.ClusterAsync("token", "--operator")).Expect(0);
        Ask ask = arguments => Machine.RunAsync(desk.Asking(token, arguments));
        foreach (var one in fleet.Writers)
            foreach (var node in fleet.Hosts) await one.ShowsAsync("lanes", "node", await IdOfAsync(one, node));

        foreach (var any in (Ask[])[writer.AskAsync, ask]) await SeeAsync(fleet, any);
        Assert.DoesNotMatch(@"\bh1\b", (await desk.AskAsync("nodes")).Expect(0, "h0"));
        Assert.NotEqual(0, (await desk.AskAsync("drain", "h1")).ExitCode);
        (await desk.AskAsync("cluster", "revoke", "h1")).Expect(1, "use a writer");
        (await Machine.RunAsync(desk.Asking($"{token}0", "nodes"))).Expect(1, "invalid operator or reader token");
        await TailAsync(fleet, desk.Asking(token, "tail", """{host="h1"}"""));
        await SteerLanesAsync(fleet, ask);
        await ResendAsync(fleet, ask);
        await AssertNoSecretsAsync(fleet, host);

        fleet.Lines.Write(host.Name, 100);
        await fleet.Lines.PassedOnAsync(host);
        (await ask("drain", "h1")).Expect(0);
        await host.Process.ExitedAsync();
        (await host.ClusterAsync("leave")).Expect(0, "has left");
        await writer.ShowsAsync("/api/v1/hosts", "name", "h1", "is_revoked", "true");
        (await writer.AskAsync("drain", "w1")).Expect(0);
        await fleet.Writers[1].Process.ExitedAsync();
        await fleet.Lines.FlowAsync(desk);
        await fleet.Lines.ArrivedOnceAsync();
    }

    /// <summary>A second destination, for the audit: the embedded store of the first writer can count lines.</summary>
    private static async Task AddStoreAsync(TrialFleet fleet)
    {
        var (store, path) = (fleet.Writers[0], Path.Combine(fleet.Folder, "stored.log"));
        await File.WriteAllTextAsync(path, "one\ntwo\n");
        store.Flags.Add("--store.enabled");
        fleet.Writers[1].Machine.LetOut(store.Port);
        foreach (var writer in fleet.Writers)
        {
            writer.Configuration += $$"""
                loki.write "store" {
                  endpoint { url = "http://127.0.0.1:{{store.Port}}/loki/api/v1/push" }
                }
                """;
        }

        fleet.Hosts[0].Configuration += $$"""
            loki.source.file "stored" {
              targets    = [{ __path__ = "{{path}}", job = "stored" }]
              forward_to = [loki.write.store.receiver]
            }
            loki.write "store" { }
            """;
    }

    private static async Task<string> IdOfAsync(FleetNode writer, FleetNode node) =>
        $"{(await writer.ShowsAsync("members", "name", node.Name))["id"]}";

    private static async Task SeeAsync(TrialFleet fleet, Ask ask)
    {
        await fleet.Writers[0].Process.BalanceAsync();
        (await ask("status")).Expect(0, "4 nodes, 2 writers");
        (await ask("nodes")).Expect(0, "w0", "w1", "h0", "h1", "Cluster of writers");
        (await ask("shards")).Expect(0, "loki.write.default");
        (await ask("lanes")).Expect(0, "e0", "e1", "t2");
        (await ask("ledger", "--by", "node")).Expect(0, "h0", "h1");
        (await ask("nodes", "h1")).Expect(0, "loki.source.file.logs");
        (await ask("audit", """{job="stored"}""")).Expect(0, "of 2 lines in 1 streams every one is there once");
    }

    private static async Task TailAsync(TrialFleet fleet, string[] command)
    {
        await using var tail = WeirProcess.RunAs(command[0], fleet.Folder, command[1..]);
        await fleet.Lines.WriteDuringAsync(fleet.Hosts, tail.SaidAsync("the request is served"));
        Assert.DoesNotMatch(@"\bh0\b", tail.Log);
        await fleet.Lines.ArrivedAsync();
    }

    private static async Task SteerLanesAsync(TrialFleet fleet, Ask ask)
    {
        var (writer, host, sink) = (fleet.Writers[0], fleet.Hosts[1], fleet.Sinks[0]);
        var lane = $"{(await writer.ShowsAsync("lanes", "endpoint", "e0", "tenant", "t1"))["id"]}";
        var before = fleet.Lines.CountArrived(sink, host.Name, "t1");

        (await ask("lanes", "pause", lane)).Expect(0);
        foreach (var one in fleet.Writers) await one.ShowsAsync("lanes", "id", lane, "is_paused", "true");
        fleet.Lines.Write(host.Name, 10);
        await host.ShowsAsync("lanes", "tenant", "t1", "state", "paused");
        await fleet.Lines.ArrivedAsync(host.Name, "t0");
        Assert.Equal(before, fleet.Lines.CountArrived(sink, host.Name, "t1"));

        sink.Mood = () => SinkMood.Fail;
        (await ask("lanes", "resume", lane)).Expect(0);
        await host.ShowsAsync("lanes", "tenant", "t1", "state", "retrying");
        await Eventually.SeeAsync(
            "a writer that tries at once", () => ask("lanes", "retry", lane),
            said => said.ExitCode == 0 && fleet.Writers.Exists(one => said.Output.Contains(one.Name)));
        await AssertNoSecretsAsync(fleet, host);
        sink.Mood = () => SinkMood.Accept;
        await fleet.Lines.ArrivedAsync();
    }

    private static async Task ResendAsync(TrialFleet fleet, Ask ask)
    {
        fleet.Sinks[1].Mood = () => SinkMood.Refuse;
        fleet.Lines.Write("h1", 1, "t2");
        await fleet.Hosts[1].MetricAsync("weir_spool_dead_letters", letters => letters == 1);
        fleet.Sinks[1].Mood = () => SinkMood.Accept;

        (await ask("deadletters")).Expect(0, "h1", "t2", "400");
        (await ask("deadletters", "resend", "--all")).Expect(0);

        await fleet.Lines.ArrivedAsync();
    }

    /// <summary>No address or credential of an endpoint is in what a host stores, logs or answers.</summary>
    private static async Task AssertNoSecretsAsync(TrialFleet fleet, FleetNode host)
    {
        var all = new StringBuilder(host.Log);
        foreach (var path in (string[])["components", "lanes", "cluster", "overview", "destinations", "deadletters"])
            all.Append((await host.GetAsync($"/api/v1/{path}")).Text);
        all.Append(await host.Process.MetricsAsync());
        string[] secrets =
        [
            TrialFleet.Password, fleet.Sinks[0].Authorization["Basic ".Length..],
            .. fleet.Sinks.Select(sink => sink.PushUrl.Authority),
        ];

        Assert.All(secrets, secret => Assert.DoesNotContain(secret, all.ToString(), StringComparison.Ordinal));
        // With grep: .NET would respect the node's locks.
        Assert.Equal("", (await Machine.RunAsync("grep", "-rlsF", string.Join('\n', secrets), host.Storage)).Output);
    }

    private static async Task MoveInAsync(TrialFleet fleet)
    {
        var starting = RabbitMqServer.StartAsync();
        try
        {
            await fleet.GrowAsync(writers: 1, hosts: 0);
            await HandOverAsync(fleet, fleet.Writers[0]);
            await fleet.StartAsync(writers: 1, hosts: 0);
            await Task.WhenAll(MoveLoneNodeAsync(fleet), MoveAgentAsync(fleet, await starting));
        }
        finally
        {
            await (await starting).DisposeAsync();
        }

        await fleet.Lines.ArrivedOnceAsync();
    }

    /// <summary>Where the tests have a native build, the writer is started by that, as the packages do it.</summary>
    private static async Task HandOverAsync(TrialFleet fleet, FleetNode writer)
    {
        var native = Path.GetDirectoryName(WeirProcess.Binary)!;
        if (File.Exists(Path.Combine(native, "weir.dll"))) return; // test.sh counts that as a skip
        (await Machine.RunAsync("cp", "-r", native, Path.Combine(fleet.Folder, "weir"))).Expect(0);
        writer.Program = Path.Combine(fleet.Folder, "weir", "weir");

        (await writer.ClusterAsync("create")).Expect(1, "cannot be a writer", "install the package weir-writer");

        Directory.CreateSymbolicLink(
            Path.Combine(fleet.Folder, "weir-writer"), Path.GetDirectoryName(FleetNode.OrdinaryBuild)!);
        fleet.Say("the native build hands over");
    }

    /// <summary>Its machine does not reach its endpoints.</summary>
    private static async Task MoveLoneNodeAsync(TrialFleet fleet)
    {
        var node = await fleet.AddGuestAsync("alone");
        (node.Program, node.Configuration) =
            (Former, fleet.DescribeFiles("alone") + fleet.DescribeEndpoints(fleet.Sinks));
        await node.StartAsync();

        await MoveAsync(fleet, node, linesBefore: 0);
    }

    private static async Task MoveAgentAsync(TrialFleet fleet, RabbitMqServer broker)
    {
        var (agent, writer) = (await fleet.AddGuestAsync("agent"), await fleet.AddGuestAsync("writer"));
        writer.Configuration = fleet.DescribeEndpoints(fleet.Sinks);
        foreach (var sink in fleet.Sinks) writer.Machine.LetOut(sink.PushUrl.Port);
        foreach (var node in (FleetNode[])[writer, agent])
        {
            node.Machine.LetOut(broker.Port);
            node.Program = Former;
            node.Configuration += $$"""
                cluster {
                  brokers = ["{{broker.Url}}"]
                  roles   = ["{{node.Name}}"]
                  shards  = 2
                }
                """;
            await node.StartAsync();
        }

        await fleet.Lines.FlowAsync(agent);
        await agent.MetricAsync("weir_forwarder_entries_total", forwarded => forwarded == FleetLines.Tenants.Length);
        await writer.StopAsync();
        await broker.KillAsync();

        await MoveAsync(fleet, agent, linesBefore: 1);
    }

    /// <summary>The node reads lines that it cannot deliver, and joins when they are in its spool alone.</summary>
    private static async Task MoveAsync(TrialFleet fleet, FleetNode node, int linesBefore)
    {
        const int Backlog = 2000;
        fleet.Lines.Write(node.Name, Backlog);
        await fleet.Lines.PassedOnAsync(node);
        await node.StopAsync();
        foreach (var tenant in FleetLines.Tenants) File.Delete(fleet.Lines.PathOf(node.Name, tenant));
        fleet.Lines.Write(node.Name, 10);
        Assert.Equal(linesBefore, fleet.Lines.CountArrived(fleet.Sinks[0], node.Name, "t0"));

        (node.Program, node.Configuration) =
            (WeirProcess.Binary, fleet.DescribeFiles(node.Name) + "loki.write \"default\" { }\n");
        await node.JoinAsync(fleet.HostToken);

        await fleet.Lines.ArrivedAsync(node.Name);
        fleet.Say($"{node.Name} has moved in");
    }
}
