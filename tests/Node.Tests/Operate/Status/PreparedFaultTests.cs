using System.Text.RegularExpressions;
using Weir.Node.Fleet.Cluster;
using Weir.Node.Operate.Configuration;
using Weir.Node.Operate.Requests;
using Weir.Node.Operate.Top;
using Weir.Node.OperatingSystem.Linux;
using Weir.Node.OperatingSystem.Terminal;
using Weir.Node.Tests.Fleet.Cluster;
using Weir.Routing.Cluster;
using Weir.Routing.Cluster.Membership;
using Weir.Routing.Cluster.Overview;
using Weir.Routing.Foundation.Faults;
using Weir.Routing.Foundation.Metrics;
using Weir.Routing.Foundation.Ports;
using Weir.Routing.Pipeline.Components;
using Weir.Support;

namespace Weir.Node.Tests.Operate.Status;

/// <summary>Faults that every operator meets: the API, <c>weir status</c> and <c>weir top</c> name cause and remedy of
/// each, so that nobody has to read the log.</summary>
public sealed partial class PreparedFaultTests : OperatorTrial
{
    private const string StreamLimit =
        "Maximum active stream limit exceeded when trying to create stream {user=\"7\"}, reduce the number of active "
        + "streams";

    public static TheoryData<string, string, string> Faults => new()
    {
        { "wrong password",
            "the endpoint returns status 401: unauthorized", "check user, password or token of the endpoint" },
        { "full disk", "its disk is full, 1 MiB are free: sources are blocked", "free space on the disk" },
        { "label explosion", "Maximum active stream limit exceeded", "cardinality_guard { action = \"demote\" }" },
        { "dead endpoint", "Connection refused (loki:3100)", "check that the server is running and listening" },
        { "broken reload", "a.alloy failed to load at", "fix the problems that `weir doctor" },
        { "broker down", "be reached: Connection refused (rabbit:5672)", "check that RabbitMQ is running" },
        { "unreadable file", "/var/log/a.log: permission denied", "let the user that runs weir read the file" },
        { "clock set back", "it was set back by 2 h", "check its time synchronisation" },
        { "shard without owner",
            "no live writer has endpoints for this destination", "start a writer that has endpoints" },
        { "refused tenant",
            "the endpoint returns status 403: tenant acme is not allowed", "they may write for this tenant" },
    };

    [Theory]
    [MemberData(nameof(Faults))]
    [Trait("Kind", "Wording")]
    public async Task Cause_and_remedy_are_named_everywhere(string fault, string cause, string remedy)
    {
        var time = new WallClock();
        await using var rig = await ClusterRig.StartAsync("a", LinksFor(fault), time);
        await CauseAsync(fault, rig, time);
        rig.Part.Participation.Presence.Changed();
        await rig.UntilAsync("/api/v1/overview", overview => overview.GetProperty("problems").EnumerateArray()
            .Any(problem => problem.GetProperty("cause").GetString()!.Contains(cause, StringComparison.Ordinal)
                && problem.GetProperty("remedy").GetString()!.Contains(remedy, StringComparison.Ordinal)));

        var code = await RunAsync(rig, "status");
        var client = new AdminClient(rig.Admin.Client, new Screen(Output, null, HasColour: false), Errors);
        var frame = new TopFrame(new TopState(), (80, 24), hasColour: false).Render(
            await TopData.ReadAsync(client, TopView.Flow, null, default), "");

        Assert.Equal(0, code);
        Assert.Equal(24, frame.Count);
        Assert.All(frame, line => Assert.InRange(line.Length, 0, 80));
        foreach (var expected in new[] { cause, remedy })
        {
            Assert.Contains(expected, Output.ToString(), StringComparison.Ordinal);
            Assert.Contains(expected, Spaces().Replace(string.Join(' ', frame), " "), StringComparison.Ordinal);
        }
    }

    private static ClusterLinks LinksFor(string fault) => fault switch
    {
        "broker down" => new ClusterLinks(Broker: () => new BrokerStatus(
            false, "", "", "Connection refused (rabbit:5672)") { TroubledSince = DateTimeOffset.UnixEpoch }),
        "shard without owner" => new ClusterLinks(ShardCount: 4) { Roles = [NodeSelf.Agent] },
        _ => new ClusterLinks(),
    };

    private static async Task CauseAsync(string fault, ClusterRig rig, WallClock time)
    {
        switch (fault)
        {
            case "wrong password":
                await RefuseAsync(rig, ScriptedPushClient.Status(401, "unauthorized"));
                break;
            case "refused tenant":
                await RefuseAsync(rig, ScriptedPushClient.Status(403, "tenant acme is not allowed"));
                break;
            case "label explosion":
                await RefuseAsync(rig, ScriptedPushClient.Status(429, StreamLimit));
                break;
            case "dead endpoint":
                await RefuseAsync(
                    rig, PushAnswer.CreateUnsent(EndpointFaults.ConnectionRefused, "Connection refused (loki:3100)"));
                break;
            case "full disk":
                rig.Spool.Committing = _ => throw new SpoolFullException(SpoolLimit.Disk, rig.Spool.Usage, 1 << 20);
                await RefuseAsync(rig, ScriptedPushClient.Accepted);
                break;
            case "broken reload":
                var state = new ConfigurationState("a.alloy", new MetricRegistry(), time);
                state.Refused(["a.alloy:2:3: error: no component is called loki.writ"]);
                rig.Beside.AddRange(state.Shown);
                break;
            case "unreadable file":
                var denied = FileFaults.Denied.Create("/var/log/a.log");
                rig.Beside.Add(ComponentState.Create("loki.source.file.a", denied, time.GetUtcNow()));
                break;
            case "clock set back":
                time.Offset = TimeSpan.FromHours(-2);
                break;
            case "shard without owner":
                await rig.ApplyAsync();
                break;
        }
    }

    private static async Task RefuseAsync(ClusterRig rig, PushAnswer answer)
    {
        await rig.ApplyAsync(("loki", new ScriptedPushClient((_, _) => ValueTask.FromResult(answer))));
        await rig.SendAsync("acme", "1");
    }

    [GeneratedRegex(" +")]
    private static partial Regex Spaces();

    /// <summary>The system's time, with a clock that somebody sets.</summary>
    private sealed class WallClock : TimeProvider
    {
        public TimeSpan Offset { get; set; }

        public override DateTimeOffset GetUtcNow() => System.GetUtcNow() + Offset;
    }
}
