using Weir.EndToEnd.Tests.Support;
using Weir.Support;
using Xunit.Abstractions;

namespace Weir.EndToEnd.Tests.Writers;

/// <summary>Types the commands of the tutorial on machines with their own ports. Only <c>/var/log</c> is replaced.
/// </summary>
[Needs(Need.Namespaces)]
public sealed class FirstHourTests(ITestOutputHelper output) : IAsyncLifetime
{
    private const string Page = "first-hour.md", StoreUrl = "http://127.0.0.1:12345/loki/api/v1/push";

    private readonly List<WeirProcess> _started = [];
    private TrialFleet _fleet = null!;

    public Task InitializeAsync() => Task.CompletedTask;

    public async Task DisposeAsync()
    {
        foreach (var process in _started) await process.DisposeAsync();
    }

    [Fact]
    public Task The_tutorial_ends_with_a_green_status_and_a_visible_error() => TrialFleet.TryAsync(output, FollowAsync);

    private static List<string[]> ReadCommands(string heading) => Guide.ReadBlocks(Page, heading, "sh")
        .ConvertAll(block => block.Split('\n', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries));

    private async Task FollowAsync(TrialFleet fleet)
    {
        _fleet = fleet;
        await fleet.GrowAsync(writers: 2, hosts: 1);
        fleet.Hosts[0].Machine.LetOut(fleet.Sinks[0].PushUrl.Port);
        var configuration = Guide.ReadBlocks(Page, "A host", "alloy")[0];
        await SetUpHostAsync(fleet.Hosts[0], configuration);
        Save(fleet.Hosts[0], "host.alloy", configuration.Split("loki.write \"")[0] + "loki.write \"default\" { }");
        await SetUpFleetAsync(fleet.Hosts[0], fleet.Writers[0], fleet.Writers[1]);
        foreach (var process in _started.Where(one => !one.HasExited)) await process.KillAsync();
    }

    private async Task SetUpHostAsync(FleetNode host, string configuration)
    {
        var steps = ReadCommands("A host");
        Save(host, "host.alloy", configuration);
        Save(host, "log/boot.log", "INFO booted\n");
        await RunAsync(host, steps[0][0]);
        await (await StartAsync(host, steps[0][1], "booted")).StopAsync();
        var node = await StartAsync(host, steps[0][2]);
        await RunAsync(host, steps[1]);

        Save(host, "host.alloy", PointAtLoki(configuration));
        await RunAsync(host, steps[2]);
        await SeeErrorAsync(host, host, "quokka");
        Assert.Equal(0, await node.StopAsync());
    }

    private async Task SetUpFleetAsync(FleetNode host, FleetNode first, FleetNode second)
    {
        var steps = ReadCommands("A fleet");
        var configuration = Guide.ReadBlocks(Page, "A fleet", "alloy")[0];
        Save(first, "writer.alloy", configuration);
        var writer = await StartAsync(first, steps[0][0]);
        await writer.SaidAsync("The tokens expire");
        var tokens = writer.Log.Split().Where(word => word.StartsWith("weir1-", StringComparison.Ordinal)).ToList();
        var node = await StartAsync(host, steps[1][0].Replace("weir1-…", tokens[0]));
        await SeeErrorAsync(host, first, "walrus");
        await RunAsync(first, steps[2]);

        Save(first, "writer.alloy", PointAtLoki(configuration));
        Save(second, "writer.alloy", PointAtLoki(configuration));
        await RunAsync(first, steps[3][0]);
        // The writer's store gets nothing any more, and the host keeps no copy yet.
        (await Machine.RunAsync(Type(first, "weir errors --seconds 1"))).Expect(2, "--store.copy");
        await node.StopAsync();
        await StartAsync(host, steps[3][1]);
        await StartAsync(second, steps[3][2].Replace("weir1-…", tokens[1]));
        await SeeErrorAsync(host, first, "zebra");
        await Eventually.SeeAsync(
            "the lines in Loki", () => Task.FromResult(string.Concat(_fleet.Sinks[0].Arrivals.Select(one => one.Line))),
            lines => lines.Contains("quokka") && lines.Contains("zebra"));
    }

    private async Task SeeErrorAsync(FleetNode host, FleetNode asked, string word)
    {
        await RunAsync(host, $"echo 'ERROR {word} escaped' >> /var/log/boot.log");
        await Eventually.SeeAsync(word, () => Machine.RunAsync(Type(asked, "weir errors")),
            result => result.ExitCode == 0 && result.Output.Contains(word));
        await RunAsync(asked, "weir status --check");
    }

    private string PointAtLoki(string configuration) => configuration.Replace(StoreUrl, $"{_fleet.Sinks[0].PushUrl}");

    /// <summary>Repeats a command until it succeeds, because a user types more slowly.</summary>
    private async Task RunAsync(FleetNode node, params string[] commands)
    {
        foreach (var command in commands)
            await Eventually.SeeAsync(command, () => Machine.RunAsync(Type(node, command)), done => done.ExitCode == 0);
    }

    private async Task<WeirProcess> StartAsync(FleetNode node, string command, string awaited = "msg=listening")
    {
        var line = Type(node, $"exec {command}");
        var process = WeirProcess.RunAs(line[0], _fleet.Folder, line[1..]);
        _started.Add(process);
        await process.SaidAsync(awaited);
        return process;
    }

    private void Save(FleetNode node, string name, string text)
    {
        Directory.CreateDirectory($"{GetHome(node)}/log");
        File.WriteAllText($"{GetHome(node)}/{name}", text.Replace("/var/log", $"{GetHome(node)}/log"));
        if (!Path.Exists($"{GetHome(node)}/weir")) File.CreateSymbolicLink($"{GetHome(node)}/weir", node.Program);
    }

    private string GetHome(FleetNode node) => $"{_fleet.Folder}/{node.Name}-home";

    private string[] Type(FleetNode node, string command) =>
    [
        .. node.Machine.Prefix, "unshare", "--uts", "sh", "-ec",
        $"hostname {node.Name}; cd {GetHome(node)}; PATH=$PWD:$PATH; "
            + command.Replace("/var/log", "log").Replace("sudo ", ""),
    ];
}
