using System.Text.RegularExpressions;
using Weir.Cluster.Tests.Support;
using Weir.Support;

namespace Weir.Cluster.Tests.Releases.Behaviour;

/// <summary>Observes what scripts read: the exit codes and table cells of commands, while a fleet is healthy, while its
/// endpoint fails, and after the loss of a writer and a host.</summary>
internal static class PipedOutputScenario
{
    private static readonly string[] Commands = ["nodes", "lanes", "tenants", "services", "deadletters list", "ledger"];

    public static async Task PlayAsync(ComparedNode first)
    {
        await using var sink = await LokiSink.StartAsync();
        await using var second = first.CreatePeer();
        await using var host = first.CreatePeer();
        await using var file = new FileSender(host, "app");
        var endpoint = ComparedNode.DescribeEndpoint(sink.PushUrl);
        await first.EnrolAsync("first", ["create"], endpoint, isWriter: true);
        await host.EnrolAsync(
            "host", ["join", await first.RunClusterAsync("token")], file.Describe("") + "loki.write \"out\" { }");
        await file.WriteAsync(["INFO served"]);
        await SeeAsync(first, "ledger", "\"delivered\":{\"lines\":1");
        await ObserveAsync(first, "healthy", Commands);

        sink.MoodOf = _ => SinkMood.Refuse;
        await file.WriteAsync(["INFO rejected"]);
        await SeeAsync(first, "ledger", "\"deadLetters\":{\"lines\":1");
        sink.MoodOf = _ => SinkMood.Throttle;
        await file.WriteAsync(["INFO waiting"]);
        await SeeAsync(first, "cluster", "\"throttled\"");
        await ObserveAsync(first, "failing", Commands);

        var token = await first.RunClusterAsync("token", "--writer");
        await host.Process.StopAsync();
        await second.EnrolAsync("second", ["join", token], endpoint, isWriter: true);
        await SeeAsync(first, "nodes", "\"second\"");
        await second.Process.KillAsync();
        await SeeAsync(first, "nodes", "\"gone\"");
        await ObserveAsync(first, "lost", ["nodes"]);
    }

    private static Task<string> SeeAsync(ComparedNode node, string route, string text) => Eventually.SeeAsync(
        $"{text} in {route}", async () => (await node.GetAsync($"api/v1/{route}")).ToJsonString(),
        json => json.Contains(text, StringComparison.Ordinal));

    /// <summary>Reads the first table of each command. Amounts and times vary, so only their place counts.</summary>
    private static async Task ObserveAsync(ComparedNode node, string state, string[] commands)
    {
        foreach (var command in commands)
        {
            var (exitCode, output, _) = await node.AskAsync(command.Split(' '));
            var key = $"{state}/{command.Split(' ')[0]}";
            node.Observe($"{key}/exit", exitCode);
            var rows = output.Split('\n').Select(line => Regex.Split(line.Trim(), " {2,}"))
                .SkipWhile(cells => cells.Length < 3).TakeWhile(cells => cells.Length >= 3).ToList();
            foreach (var (number, row) in rows.Index().Skip(1))
            {
                foreach (var (column, (header, cell)) in rows[0].Zip(row).Index())
                {
                    var value = Regex.Replace(cell, @"\S*\d\S*( [KM]?i?B\S*)?", "N");
                    node.Observe($"{key}/{number}/{column}-{header.Replace(' ', '-')}", value);
                }
            }
        }
    }
}
