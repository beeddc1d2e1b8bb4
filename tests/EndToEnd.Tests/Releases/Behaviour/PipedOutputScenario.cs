using System.Text.RegularExpressions;
using Weir.EndToEnd.Tests.Support;
using Weir.Support;

namespace Weir.EndToEnd.Tests.Releases.Behaviour;

/// <summary>Observes what scripts read: the exit codes and table cells of commands, while a fleet is healthy, while its
/// endpoint fails, and after the loss of a writer and a host.</summary>
internal static class PipedOutputScenario
{
    private static readonly string[] Commands = ["nodes", "lanes", "tenants", "services", "deadletters", "ledger"];

    /// <summary>Their cells depend on the moment of the command, so only their headers are compared.</summary>
    private static readonly string[] TimedColumns =
    [
        "nodes/last seen", "nodes/read lag", "lanes/lag", "lanes/rate", "lanes/next attempt",
        "tenants/rate", "services/lines/min", "services/bytes/day", "services/backlog",
        "services/last line",
    ];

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
        // A line that was there when the file was opened counts for no rate.
        await file.WriteAsync(["INFO served again"]);
        await SeeAsync(first, "ledger", "\"delivered\":{\"lines\":2");
        await SeeLanesAsync(first, "idle");
        await SeeCellsAsync(first, "services", "state", "logging");
        // The writer warns that its batch_wait does not apply to the host's lines.
        await SeeCellsAsync(first, "nodes", "health", "N degraded", "ok");
        await ObserveAsync(first, "healthy", Commands);

        sink.MoodOf = _ => SinkMood.Refuse;
        await file.WriteAsync(["INFO rejected"]);
        await SeeAsync(first, "ledger", "\"deadLetters\":{\"lines\":1");
        sink.MoodOf = _ => SinkMood.Throttle;
        await file.WriteAsync(["INFO waiting"]);
        await SeeLanesAsync(first, "throttled");
        await SeeCellsAsync(first, "nodes", "health", "N degraded", "N unhealthy");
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

    /// <summary>The host reports its lane later than the writer, so this waits for both.</summary>
    private static Task<string> SeeLanesAsync(ComparedNode node, string state) => Eventually.SeeAsync(
        $"two {state} lanes",
        async () => string.Join(
            ' ', (await node.GetAsync("api/v1/cluster"))["lanes"]!.AsArray().Select(lane => $"{lane!["state"]}")),
        states => states == $"{state} {state}");

    /// <summary>Components report their health, and services their rates, some seconds after a change.</summary>
    private static Task<string> SeeCellsAsync(ComparedNode node, string command, string column, params string[] cells)
    {
        var wanted = string.Join(", ", cells);
        return Eventually.SeeAsync($"{wanted} in {command}/{column}", async () =>
        {
            var (_, output, _) = await node.AskAsync(command);
            var lines = FindTable(output);
            var header = FindCells(lines.FirstOrDefault("")).Find(cell => cell.Value == column);
            if (header is null) return output;
            return string.Join(", ", lines.Skip(1).Select(line => ReadCell(command, line, header)));
        }, seen => seen == wanted);
    }

    /// <summary>Reads the first table of each command. Amounts and times vary, so only their place counts.</summary>
    private static async Task ObserveAsync(ComparedNode node, string state, string[] commands)
    {
        foreach (var command in commands)
        {
            var (exitCode, output, _) = await node.AskAsync(command);
            node.Observe($"{state}/{command}/exit", exitCode);
            var lines = FindTable(output);
            var headers = FindCells(lines.FirstOrDefault(""));
            // Lanes come in the order of random node ids.
            var rows = lines.Skip(1).Select(line => headers.Select(header => ReadCell(command, line, header)).ToList())
                .OrderBy(row => string.Join('\t', row), StringComparer.Ordinal);
            foreach (var (index, row) in rows.Index())
            {
                foreach (var (column, header) in headers.Index())
                {
                    var key = $"{state}/{command}/{index + 1}/{column}-{header.Value.Replace(' ', '-')}";
                    node.Observe(key, row[column]);
                }
            }
        }
    }

    private static List<string> FindTable(string output) => output.Split('\n')
        .SkipWhile(line => FindCells(line).Count < 3).TakeWhile(line => FindCells(line).Count >= 3).ToList();

    private static List<Match> FindCells(string line) => Regex.Matches(line, @"\S+( \S+)*").ToList();

    private static string ReadCell(string command, string line, Match header)
    {
        if (TimedColumns.Contains($"{command}/{header.Value}")) return "any";
        var cell = FindCells(line).Find(one => one.Index == header.Index)?.Value ?? "";
        return Regex.Replace(cell, @"\S*\d\S*( [KM]?i?B\S*)?|^[a-f]{4,}$|^now$", "N");
    }
}
