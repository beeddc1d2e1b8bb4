using System.CommandLine;
using System.Text.Json;
using Weir.Node.Fleet.Cluster;
using Weir.Node.Operate.Monitoring;
using Weir.Node.Operate.Nodes;
using Weir.Node.OperatingSystem;
using Weir.Node.OperatingSystem.Http.Server;
using Weir.Node.OperatingSystem.Terminal;
using Weir.Node.Tests.Fleet.Cluster;
using Weir.Node.Tests.OperatingSystem.Http.Server;
using Weir.Routing.Cluster;
using Weir.Routing.Cluster.Membership;
using Weir.Routing.Delivery.Builders;
using Weir.Routing.Delivery.Lanes;
using Weir.Routing.Foundation.Faults;
using Weir.Routing.Foundation.Ports;
using Weir.Routing.Pipeline.Components;
using Weir.Support;

namespace Weir.Node.Tests.Operate;

/// <summary>The commands that ask a running node, against a real listener.</summary>
[Trait("Kind", "Slow")]
public sealed class OperatorCommandTests : OperatorTrial
{
    [Fact]
    public async Task Status_shows_nodes_destinations_and_lanes_in_trouble()
    {
        await using var rig = await TroubledAsync();

        var code = await RunAsync(rig, "status");

        var text = Output.ToString();
        Assert.Equal((0, ""), (code, Errors.ToString()));
        Assert.Contains(" waiting on disk", text, StringComparison.Ordinal);
        Assert.Contains("\n\nStandalone node\n", text, StringComparison.Ordinal);
        Assert.Contains("\"waiting\" counts fragments", text, StringComparison.Ordinal);
        Assert.Matches($@"(?m)^{Host} +alive +agent,writer +\d+\.\d+\.\d+\S* +now ", text);
        Assert.Matches(@"(?m)^loki\.write\.default +1 +\d+B +\S+ +loki$", text);
        Assert.Matches(
            $@"(?m)^[0-9a-f]{{16}} +{Host} +loki\.write\.default +loki +acme +0 +misconfigured .* in \w+ +.*status 401",
            text);
    }

    [Fact]
    [Trait("Kind", "Wording")]
    public async Task Status_says_what_is_wrong_on_a_node_in_lines_of_their_own()
    {
        await using var rig = await ClusterRig.StartAsync();
        var failed = ConfigurationFaults.LoadFailed.Create().With("error", "a.alloy was not taken over");
        var hint = new FaultKind("test.hint", FaultLevel.Warning)
        {
            Meaning = "", Cause = "0 of 5 targets kept", Remedy = "compare its rules with the labels",
        };
        rig.Beside.Add(ComponentState.Create("configuration", failed, DateTimeOffset.UnixEpoch));
        rig.Beside.Add(ComponentState.Create("discovery.relabel.c", hint.Create(), DateTimeOffset.UnixEpoch));
        rig.Part.Participation.Presence.Changed();
        await rig.UntilAsync("/api/v1/nodes", nodes => nodes[0].GetProperty("degraded").GetArrayLength() == 1);

        var code = await RunAsync(rig, "status");

        Assert.Equal(0, code);
        Assert.Matches($@"(?m)^{Host} .* 1 unhealthy, 1 degraded$", Output.ToString());
        Assert.StartsWith(
            $"The latest configuration failed to load; 1 more problem.\n\n{Host}: configuration [config.load_failed]\n"
            + $"  a.alloy was not taken over\n  → fix the problems that `weir doctor --addr {Address(rig)}` ",
            Output.ToString(), StringComparison.Ordinal);
        Assert.Contains(
            $"\n\n{Host}: discovery.relabel.c [test.hint]\n  0 of 5 targets kept\n  → ",
            Output.ToString(), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Status_as_json_is_the_answer_of_the_api()
    {
        await using var rig = await TroubledAsync();

        var code = await RunAsync(rig, "status", "--json");

        Assert.Equal(0, code);
        using var json = JsonDocument.Parse(Output.ToString());
        Assert.Equal("a", json.RootElement.GetProperty("node").GetString());
    }

    [Fact]
    public async Task Nodes_shards_and_lanes_are_listed()
    {
        await using var rig = await TroubledAsync();

        var codes = (
            await RunAsync(rig, "nodes"), await RunAsync(rig, "nodes", Host), await RunAsync(rig, "shards"),
            await RunAsync(rig, "shards", "rebalance"), await RunAsync(rig, "lanes"),
            await RunAsync(rig, "lanes", "--json"));

        Assert.Equal((0, 0, 0, 0, 0, 0), codes);
        Assert.Contains("component  health  message  read lag\n", Output.ToString(), StringComparison.Ordinal);
        Assert.Matches($@"(?m)^writer +handed back +error\n{Host} +0\n", Output.ToString());
        Assert.Contains("\"is_paused\": false", Output.ToString(), StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_lane_is_paused_and_resumed()
    {
        await using var rig = await TroubledAsync();
        var lane = LanePauses.IdOf(ClusterRig.Destination, "loki", "acme");

        var paused = await RunAsync(rig, "lanes", "pause", lane);
        var isPaused = rig.Delivery.Pauses.IsPaused(lane);
        var resumed = await RunAsync(rig, "lanes", "resume", lane);
        var unknown = await RunAsync(rig, "lanes", "pause", "nothing");

        Assert.Equal((0, true, 0, 1), (paused, isPaused, resumed, unknown));
        Assert.False(rig.Delivery.Pauses.IsPaused(lane));
        Assert.Equal($"lane {lane} is paused on all nodes\nlane {lane} is resumed\n", Output.ToString());
        Assert.Contains("returned 404: lane nothing not found", Errors.ToString(), StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_lane_that_waits_for_an_hour_tries_at_once_when_asked()
    {
        var isWell = false;
        await using var rig = await ClusterRig.StartAsync();
        await rig.ApplyAsync(("loki", new ScriptedPushClient((_, _) => ValueTask.FromResult(
            isWell ? ScriptedPushClient.Accepted
                : ScriptedPushClient.Status(429) with { RetryAfter = TimeSpan.FromHours(1) }))));
        await rig.SendAsync("acme", "1");
        var lane = LanePauses.IdOf(ClusterRig.Destination, "loki", "acme");
        await rig.UntilAsync("/api/v1/cluster", answer => answer.GetProperty("lanes").EnumerateArray()
            .Any(one => one.GetProperty("state").GetString() == "throttled"));

        isWell = true;
        var retried = await RunAsync(rig, "lanes", "retry", lane);
        await rig.UntilAsync("/api/v1/cluster", answer => answer.GetProperty("lanes").EnumerateArray()
            .All(one => one.GetProperty("backlog_fragments").GetInt64() == 0));
        var again = await RunAsync(rig, "lanes", "retry", lane);
        var unknown = await RunAsync(rig, "lanes", "retry", "nothing");

        Assert.Equal((0, 0, 1), (retried, again, unknown));
        Assert.Equal(
            $"lane {lane} is retrying now on {Host}\nlane {lane} has nothing to retry\n", Output.ToString());
    }

    [Fact]
    public async Task A_list_that_is_watched_is_printed_again()
    {
        await using var rig = await ClusterRig.StartAsync();
        using var stop = new CancellationTokenSource();
        var shown = new SignallingWriter();
        var running = Root().Parse(["nodes", "--watch", "--addr", Address(rig)]).InvokeAsync(
            new InvocationConfiguration { Output = shown, Error = Errors }, stop.Token);

        await shown.Changed.UntilAsync(
            "the list twice", () => shown.Text.Split("\nnode ", StringSplitOptions.None).Length == 2);
        await stop.CancelAsync();

        Assert.Equal((0, ""), (await running, Errors.ToString()));
    }

    [Fact]
    [Trait("Kind", "Slow")]
    public async Task A_standalone_node_drains_until_its_backlog_is_delivered()
    {
        await using var rig = await ClusterRig.StartAsync();
        var answer = new TaskCompletionSource<PushAnswer>(TaskCreationOptions.RunContinuationsAsynchronously);
        await rig.ApplyAsync(("one", new ScriptedPushClient((_, cancel) => new(answer.Task.WaitAsync(cancel)))));
        await rig.SendAsync("acme", "a line");
        await rig.UntilAsync("/api/v1/cluster", cluster => cluster.GetProperty("lanes").EnumerateArray()
            .Any(lane => lane.GetProperty("lag_seconds").GetDouble() >= 1));

        Assert.Equal(0, await RunAsync(rig, "drain", "--yes"));
        await Task.Delay(TimeSpan.FromSeconds(1)); // the endpoint stays silent for longer than an idle drain takes

        Assert.False(rig.Stopped.Task.IsCompleted);
        Assert.Contains("backlog: ", Output.ToString());
        answer.SetResult(ScriptedPushClient.Accepted);
        await rig.Stopped.Task.WaitAsync(Signals.Patience);
    }

    [Fact]
    public async Task Drain_takes_an_id_or_a_name()
    {
        await using var rig = await ClusterRig.StartAsync();

        var unknown = await RunAsync(rig, "drain", "elsewhere");
        var named = await RunAsync(rig, "drain", HostName.Short);
        await rig.Stopped.Task.WaitAsync(Signals.Patience);

        Assert.Equal((1, 0), (unknown, named));
        Assert.Contains("node elsewhere is unknown or offline", Errors.ToString(), StringComparison.Ordinal);
        Assert.Equal($"node {Host} is draining and will stop\n", Output.ToString());
    }

    [Theory]
    [InlineData(null, 0, "")]
    [InlineData("n", 1, "nothing was drained")]
    [InlineData("", 1, "nothing was drained")]
    [InlineData("y", 0, "Drain HOST?")]
    [InlineData("n", 0, "", "--yes")]
    public async Task Drain_without_a_name_asks_back_where_there_is_a_terminal(
        string? answer, int expected, string said, params string[] options)
    {
        await using var rig = await ClusterRig.StartAsync();
        using var terminal = answer is null ? null : new StringReader(answer + "\n");

        var code = await InvokeAsync(
            [DrainCommand.Create(terminal)], ["drain", "--addr", Address(rig), .. options]);

        Assert.Equal(expected, code);
        Assert.Contains(
            said.Replace("HOST", Host, StringComparison.Ordinal), Errors.ToString(), StringComparison.Ordinal);
        if (expected == 0) await rig.Stopped.Task.WaitAsync(Signals.Patience);
        else Assert.False(rig.Part.Participation.Presence.IsDraining);
    }

    [Theory]
    [InlineData(null, 1, "add --yes to confirm")]
    [InlineData("n", 1, "for gone? This cannot be undone. [y/N] weir: nothing was discarded")]
    [InlineData("y", 0, "Discard 1 fragments")]
    [InlineData(null, 0, "", "--yes")]
    [Trait("Kind", "Wording")]
    public async Task Orphaned_lanes_are_discarded_after_a_confirmation_and_show_in_the_health_until_then(
        string? answer, int expected, string said, params string[] options)
    {
        var down = new ScriptedPushClient((_, _) => ValueTask.FromResult(ScriptedPushClient.Status(503)));
        await using var rig = await ClusterRig.StartAsync();
        await rig.ApplyAsync(("gone", down));
        await rig.SendAsync("", "one");
        await rig.UntilAsync("/api/v1/cluster", cluster => cluster.GetProperty("lanes").GetArrayLength() == 1);
        var lane = LanePauses.IdOf(ClusterRig.Destination, "gone", "");
        var used = await RunAsync(rig, "lanes", "discard", lane, "--yes");
        await rig.ApplyAsync(("other", down));
        await rig.UntilAsync("/api/v1/cluster", cluster =>
            cluster.GetProperty("lanes")[0].GetProperty("state").GetString() == "orphaned");
        var shown = Assert.Single(rig.Part.Shown);

        using var terminal = answer is null ? null : new StringReader(answer + "\n");
        var code = await InvokeAsync(
            [LanesCommand.Create(terminal)], ["lanes", "discard", lane, "--addr", Address(rig), .. options]);

        Assert.Equal((1, expected), (used, code));
        Assert.Contains("only orphaned lanes can be discarded", Errors.ToString(), StringComparison.Ordinal);
        Assert.Contains(said, Errors.ToString(), StringComparison.Ordinal);
        Assert.Equal(HealthState.Degraded, shown.Health.State);
        Assert.Contains($"weir lanes discard {lane}", shown.Health.Message, StringComparison.Ordinal);
        if (expected == 0)
        {
            Assert.Equal($"1 entries of lane {lane} were discarded\n", Output.ToString());
            Assert.Empty(rig.Part.Shown);
        }
        else Assert.Single(rig.Part.Shown);
    }

    [Fact]
    public async Task Nodes_of_one_name_are_told_apart_by_their_ids()
    {
        var network = new NodeNetwork();
        await using var a = await ClusterRig.StartAsync("a", new ClusterLinks(network.Join("a")) { Name = "web-1" });
        await using var b = await ClusterRig.StartAsync("b", new ClusterLinks(network.Join("b")) { Name = "web-1" });
        await using var c = await ClusterRig.StartAsync("c", new ClusterLinks(network.Join("c")) { Name = "db-1" });
        await a.UntilAsync("/api/v1/nodes", nodes => nodes.GetArrayLength() == 3);

        var codes = (
            await RunAsync(a, "nodes"), await RunAsync(a, "nodes", "db-1"), await RunAsync(a, "nodes", "web-1@b"),
            await RunAsync(a, "nodes", "web-1"), await RunAsync(a, "drain", "web-1"),
            await RunAsync(a, "deadletters", "--node", "db-1"), await RunAsync(a, "deadletters", "--node", "web-1"));

        Assert.Equal((0, 0, 0, 1, 1, 0, 1), codes);
        Assert.Matches(@"(?m)^web-1@a +alive ", Output.ToString());
        Assert.Matches(@"(?m)^db-1 +alive ", Output.ToString());
        Assert.Equal(3, Errors.ToString().Split(
            "2 nodes are named web-1: specify one of web-1@a, web-1@b", StringSplitOptions.None).Length - 1);
    }

    [Fact]
    public async Task Tail_prints_lines_without_what_would_steer_a_terminal()
    {
        await using var rig = await ClusterRig.StartAsync();
        await rig.ApplyAsync(("loki", new ScriptedPushClient()));
        using var stop = new CancellationTokenSource();
        var shown = new SignallingWriter();
        var running = Root().Parse(["tail", """{job="test"} |= "e" """, "--addr", Address(rig)]).InvokeAsync(
            new InvocationConfiguration { Output = shown, Error = Errors }, stop.Token);
        await Signals.PollAsync("the tail is open", () => rig.Delivery.Taps.Open is not null);

        await rig.SendAsync("", "one", "two", "three \u001b[2J");
        await shown.Changed.UntilAsync("two lines", () => shown.Text.Count(letter => letter == '\n') == 2);
        await stop.CancelAsync();

        Assert.Equal(0, await running);
        Assert.Equal("{job=\"test\"} one\n{job=\"test\"} three \\x1b[2J\n", shown.Text);
    }

    [Theory]
    [InlineData("tail", "{job=", "returned 400: selector: parse error")]
    [InlineData("nodes", "nobody", "returned 404: node nobody is unknown or offline")]
    public async Task What_the_node_refuses_is_said_in_a_line(string command, string argument, string expected)
    {
        await using var rig = await ClusterRig.StartAsync();

        var code = await RunAsync(rig, command, argument);

        Assert.Equal((1, ""), (code, Output.ToString()));
        Assert.Contains(expected, Errors.ToString(), StringComparison.Ordinal);
        Assert.Single(Errors.ToString().TrimEnd().Split('\n'));
    }

    [Fact]
    public async Task A_node_that_asks_for_a_token_gets_that_of_the_file()
    {
        const string token = "0123456789abcdef";
        await using var rig = await ClusterRig.StartAsync();
        await using var guarded = await AdminRig.StartAsync(
            new AdminAccess(new HttpBlockOptions(), AdminToken.Read(null, token), isPublic: true, TimeProvider.System),
            new ClusterRoutes(rig.Part.Participation));
        var file = Path.Combine(Folder.FullName, "token");
        File.WriteAllText(file, token + "\n");
        string[] ask = ["nodes", "--addr", guarded.Address.Authority];

        var without = await InvokeAsync(Root(), ask);
        var with = await InvokeAsync(Root(), [.. ask, "--token-file", file]);
        File.WriteAllText(file, "another one");
        var wrong = await InvokeAsync(Root(), [.. ask, "--token-file", file]);
        var missing = await InvokeAsync(Root(), [.. ask, "--token-file", file + ".none"]);

        Assert.Equal((1, 0, 1, 1), (without, with, wrong, missing));
        var errors = Errors.ToString().TrimEnd().Split('\n');
        Assert.Contains(
            "requires a token: use --token-file, or set WEIR_TOKEN", errors[0], StringComparison.Ordinal);
        Assert.EndsWith("the supplied token is invalid", errors[1], StringComparison.Ordinal);
        Assert.Contains("Could not find file", errors[2], StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("status", "127.0.0.1:1", 1, "weir: cannot reach a node at 127.0.0.1:1: ")]
    [InlineData("status", "http://", 2, "weir: --addr http://: expected an address such as 127.0.0.1:12345")]
    [InlineData("status", "htp://ann:secret@node:1", 2, "weir: --addr htp://node:1: expected an address")]
    [InlineData("status", "127.0.0.1:1/a&token=secret", 1, "weir: cannot reach a node at 127.0.0.1:1/a&token=***: ")]
    [InlineData("health", "127.0.0.1:1", 1, "weir: cannot reach a node at 127.0.0.1:1: ")]
    [InlineData("health", "http://", 2, "weir: --addr http://: expected an address such as 127.0.0.1:12345")]
    public async Task A_node_that_is_not_there_is_named(
        string command, string address, int exitCode, string expected)
    {
        var code = await InvokeAsync(Root(), [command, "--addr", address]);

        Assert.Equal(exitCode, code);
        Assert.StartsWith(expected, Errors.ToString(), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(0, "-")]
    [InlineData(-5, "-")]
    [InlineData(double.NaN, "-")]
    [InlineData(0.85, "850ms")]
    [InlineData(59.9, "59s")]
    [InlineData(192, "3m12s")]
    [InlineData(18180, "5h3m")]
    [InlineData(187200, "2d4h")]
    public void Durations_are_short(double seconds, string expected) =>
        Assert.Equal(expected, Readable.Duration(seconds));

    [Theory]
    [InlineData(0, "0B")]
    [InlineData(double.NaN, "0B")]
    [InlineData(912, "912B")]
    [InlineData(1536, "1.5KiB")]
    [InlineData(12 * 1024 * 1024, "12MiB")]
    [InlineData(1e18, "888PiB")]
    public void Sizes_are_short(double bytes, string expected) => Assert.Equal(expected, Readable.Bytes(bytes));

    private static async Task<ClusterRig> TroubledAsync()
    {
        var rig = await ClusterRig.StartAsync();
        await rig.ApplyAsync(("loki", Always(401)));
        await rig.SendAsync("acme", "1");
        await rig.UntilAsync("/api/v1/cluster", answer => answer.GetProperty("lanes").EnumerateArray()
            .Any(lane => lane.GetProperty("state").GetString() == "misconfigured"));
        return rig;
    }
}
