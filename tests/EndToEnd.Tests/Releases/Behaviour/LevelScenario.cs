using System.Text.Json.Nodes;
using Weir.EndToEnd.Tests.Support;
using Weir.Support;

namespace Weir.EndToEnd.Tests.Releases.Behaviour;

/// <summary>Crosses layouts of lines with the components that wrap them, and observes levels and alerts.</summary>
internal static class LevelScenario
{
    private const string Rules = """
        groups:
          - name: all
            rules:
              - alert: Any
                expr: sum by (job) (count_over_time({job=~".+"} [1h])) > 0
              - alert: Errors
                expr: sum by (job) (count_over_time({job=~".+"} | detected_level=~"error|critical|fatal" [1h])) > 0
              - alert: OwnSpelling
                expr: sum by (job) (count_over_time({job=~".+"} | detected_level="warning" [1h])) > 0
        """;

    private const string OwnLevel = """
        stage.json { expressions = { level = "" } }
        stage.structured_metadata { values = { detected_level = "level" } }
        """;

    /// <summary>These also pass every wrapper.</summary>
    private static readonly Dictionary<string, string> CommonLayouts = new()
    {
        ["header"] = "2026-01-01 10:00:00 ERROR payment declined",
        ["json"] = """{"level":"error","msg":"declined"}""",
        ["logfmt"] = "level=error msg=declined",
        ["harmless"] = "serving /img/error.png",
    };

    private static readonly Dictionary<string, string> OtherLayouts = new()
    {
        ["access"] = "10.0.0.1 - - [01/Jan/2026:10:00:00 +0000] \"GET /cart HTTP/1.1\" 502 17",
        ["commas"] = "time=2026-01-01T10:00:00Z,level=ERROR,msg=declined",
        ["dictionary"] = "{'level': 'error', 'event': 'declined'}",
        ["klog"] = "W0101 10:00:00.000000       1 cart.go:7] stock is low",
        ["nested"] = """{"kubernetes":{"pod":"a"},"log_processed":{"level":"error","msg":"declined"}}""",
        ["nginx"] = "2026/01/01 10:00:00 [error] 7#7: *1 connect() failed",
        ["null"] = """{"error":null,"msg":"paid"}""",
        ["php"] = "NOTICE: PHP message: PHP Fatal error:  Uncaught Error: no function pay() in /srv/a.php:3",
        ["pino"] = """{"level":50,"time":1767261600000,"msg":"declined"}""",
        ["postgres"] = "2026-01-01 10:00:00.123 UTC [77] LOG:  checkpoint starting: time",
    };

    public static async Task PlayAsync(ComparedNode node)
    {
        using var receiver = new WebhookSink();
        var cells = CreateCells(node).ToList();
        try
        {
            await File.WriteAllTextAsync(Path.Combine(node.Folder, "rules.yaml"), Rules);
            var sources = cells.Select(cell => cell.Sender.Describe(cell.Stages, cell.Receiver));
            await node.StartAsync(string.Concat(sources) + Describe(node, receiver), "--store.enabled");
            await Task.WhenAll(cells.Select(cell => cell.Sender.OpenAsync()));

            // Rules count only the lines that come after they are loaded.
            await Eventually.SeeAsync("an alert for each stream", async () =>
            {
                foreach (var cell in cells) await cell.Sender.WriteAsync([cell.Line]);
                await Task.Delay(TimeSpan.FromSeconds(1));
                return await ListAlertsAsync(node);
            }, alerts => alerts.Count(job => job.Contains("Any")) == cells.Count);
            await ObserveAsync(node, cells);
        }
        finally
        {
            foreach (var cell in cells) await cell.Sender.DisposeAsync();
        }
    }

    private static IEnumerable<Cell> CreateCells(ComparedNode node)
    {
        foreach (var (layout, line) in CommonLayouts.Concat(OtherLayouts))
            yield return new(new FileSender(node, $"plain_{layout}"), line);
        foreach (var (layout, line) in CommonLayouts)
        {
            yield return new(new FileSender(node, $"pack_{layout}"), line, """stage.pack { labels = ["team"] }""");
            yield return new(new FileSender(node, $"otel_{layout}"), line, Receiver: "otelcol.receiver.loki.in");
            yield return new(new SyslogSender(node, $"syslog_{layout}", "tcp", "use_rfc5424_message = true"), line);
        }

        yield return new(new FileSender(node, "own_level"), """{"level":"warning","msg":"stock is low"}""", OwnLevel);
    }

    private static string Describe(ComparedNode node, WebhookSink receiver) => $$"""
        {{ComparedNode.DescribeEndpoint($"http://{node.Address}/loki/api/v1/push")}}
        otelcol.receiver.loki "in" {
          output { logs = [otelcol.exporter.loki.out.input] }
        }
        otelcol.exporter.loki "out" { forward_to = [loki.write.out.receiver] }
        alerting {
          rule_files = ["{{node.Folder}}/rules.yaml"]
          receiver {
            name = "ops"
            type = "webhook"
            url  = "{{receiver.Url}}"
          }
        }
        """;

    private static async Task ObserveAsync(ComparedNode node, List<Cell> cells)
    {
        var levels = await Eventually.SeeAsync(
            "a stored line of each stream", () => ListLevelsAsync(node), found => found.Count == cells.Count);
        var alerts = await ListAlertsAsync(node);
        foreach (var job in cells.Select(cell => cell.Sender.Name))
        {
            node.ObserveSet($"{job}/level", levels[job].Where(level => level.Length > 0));
            node.ObserveSet($"{job}/alerts", alerts[job].Except(["Any"]));
        }

        var piped = (await node.AskAsync("alerts")).Output;
        node.Observe("piped-alerts-name-the-tenant", piped.Contains("tenant=fake", StringComparison.Ordinal));
        node.Observe("status-check", (await node.AskAsync("status", "--check")).ExitCode);
        node.ObserveSet("problems", await node.ListProblemsAsync());
    }

    /// <returns>The levels of the stored lines, by job.</returns>
    private static async Task<ILookup<string, string>> ListLevelsAsync(ComparedNode node) =>
        (await node.AskAsync("logs", """{job=~".+"}""", "--json")).Output
            .Split('\n', StringSplitOptions.RemoveEmptyEntries).Select(line => JsonNode.Parse(line)!)
            .ToLookup(line => $"{line["labels"]!["job"]}", line => $"{line["level"]}");

    /// <returns>The names of the alerts, by job.</returns>
    private static async Task<ILookup<string, string>> ListAlertsAsync(ComparedNode node) =>
        ((await node.GetAsync("api/v1/alerts"))["alerts"]?.AsArray() ?? [])
            .ToLookup(alert => $"{alert!["labels"]!["job"]}", alert => $"{alert!["name"]}");

    private sealed record Cell(LineSender Sender, string Line, string Stages = "", string Receiver = "loki.write.out");
}
