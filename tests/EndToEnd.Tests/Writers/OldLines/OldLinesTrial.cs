using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using Weir.EndToEnd.Tests.Support;
using Weir.Routing.Cluster.Writers;
using Weir.Routing.Delivery.Pushing.Pushes;

namespace Weir.EndToEnd.Tests.Writers.OldLines;

/// <summary>A host that reads dated lines of many services, and an operator who does what the status says.</summary>
internal sealed partial class OldLinesTrial(TrialFleet fleet, bool isPromtail)
{
    /// <summary>With an hour's time shard for each of three days, they would exceed Loki's 5,000 streams.</summary>
    public const int Apps = 72;

    public const int LinesPerApp = 80;

    public FleetNode Host { get; private set; } = null!;

    /// <summary>The writer, or the host if there is none.</summary>
    public FleetNode Pusher { get; private set; } = null!;

    public List<string> Written { get; } = [];

    /// <summary>Those within Loki's age limit.</summary>
    public List<string> Acceptable { get; } = [];

    private string Log => $"{fleet.Folder}/dated.log";

    public async Task CreateAsync(bool hasWriter)
    {
        Host = await fleet.AddGuestAsync("host");
        Pusher = hasWriter ? await fleet.AddWriterAsync() : Host;
        if (!hasWriter) Host.Machine.LetOut(fleet.Sinks[0].PushUrl.Port);
        Pusher.Configuration = DescribeEndpoint();
        Host.Configuration = DescribeEndpoint() + DescribeSource();
        if (!isPromtail) return;
        foreach (var node in new[] { Host, Pusher }.Distinct()) node.Flags.Add("--config.format=promtail");
    }

    public async Task StartAsync()
    {
        if (Pusher != Host) await fleet.StartAsync(writers: 1, hosts: 0);
        await (Pusher == Host ? Host.LaunchAsync() : Host.LaunchAsync("cluster", "join", fleet.HostToken));
    }

    public void Write(double fromHours, double toHours, int count = LinesPerApp)
    {
        var now = TimeProvider.System.GetUtcNow();
        var first = Written.Count;
        for (var i = 0; i < count * Apps; i++)
        {
            var hours = fromHours + (toHours - fromHours) * (i / Apps) / count;
            var time = now.AddHours(-hours).ToUnixTimeMilliseconds();
            Written.Add($"{time} app{i % Apps} {Written.Count} {(i % 2 == 0 ? "even" : "odd")}");
            if (hours < 7 * 24) Acceptable.Add(Written[^1]);
        }

        File.AppendAllLines(Log, Written[first..]);
    }

    /// <returns>The lines that the ledger calls delivered, once all are read and none waits.</returns>
    public async Task<long> SettleAsync()
    {
        var total = await SeeLedgerAsync(seen => Count(seen, "waiting") == 0);
        Assert.Equal((0, 0), ((long)total["difference"]!, (long?)total["unverified"] ?? 0));
        return Count(total, "delivered");
    }

    public Task AwaitReadAsync() => SeeLedgerAsync(_ => true);

    /// <returns>The lines of the dead letters, by their reason.</returns>
    public async Task<ILookup<string, string>> ListDeadLettersAsync()
    {
        var lines = new List<(string Reason, string Line)>();
        foreach (var letter in await Host.ListAsync("/api/v1/deadletters"))
        {
            var (isKept, text) = await Host.GetAsync($"/api/v1/deadletters/{letter!["id"]}");
            var entries = isKept ? JsonNode.Parse(text)!["entries"]!.AsArray() : [];
            lines.AddRange(entries.Select(entry => ($"{letter["reason"]}", $"{entry!["line"]}")));
        }

        return lines.ToLookup(line => line.Reason, line => line.Line);
    }

    /// <summary>Runs the command that the remedy prints. Loki's limits stay.</summary>
    public async Task FollowRemedyAsync()
    {
        // A writer learns of a rejection only with the host's next report.
        var (status, _) = await Eventually.SeeAsync("a remedy",
            async () => (Text: (await Pusher.AskAsync("status")).Output, Own: (await Host.AskAsync("status")).Output),
            seen => Code().Match(seen.Own) is { Success: true } code && seen.Text.Contains(code.Value));
        fleet.Say(status);
        var commands = Command().Matches(status);
        var command = status.Contains("[rejected.too_old]") ? commands[^1] : commands[0];
        (await Pusher.AskAsync(command.Value.Split(' '))).Expect(0);
    }

    private static long Count(JsonNode total, string outcome) => (long)total[outcome]!["lines"]!;

    [GeneratedRegex(@"\[rejected\.\w+\]")]
    private static partial Regex Code();

    [GeneratedRegex(@"deadletters \w+ --all")]
    private static partial Regex Command();

    private Task<JsonNode> SeeLedgerAsync(Func<JsonNode, bool> holds) => Eventually.SeeAsync(
        "the ledger", async () => JsonNode.Parse((await Host.GetAsync("/api/v1/ledger")).Text)!["total"]!,
        total => Count(total, "read") == Written.Count && holds(total));

    private string DescribeEndpoint() => isPromtail ? $$"""
        clients:
          - url: {{fleet.Sinks[0].PushUrl}}
            tenant_id: {{DefaultLoki.Tenant}}
            backoff_config: {max_period: 1s}

        """ : $$"""
        loki.write "default" {
          endpoint {
            url                = "{{fleet.Sinks[0].PushUrl}}"
            tenant_id          = "{{DefaultLoki.Tenant}}"
            max_backoff_period = "1s"
          }
        }

        """;

    private string DescribeSource() => isPromtail ? $$"""
        positions: {filename: {{fleet.Folder}}/positions.yaml}
        scrape_configs:
          - job_name: dated
            static_configs:
              - labels: {__path__: {{Log}} }
            pipeline_stages:
              - regex: {expression: "^(?P<time>[0-9]+) (?P<app>[^ ]+)"}
              - timestamp: {source: time, format: UnixMs}
              - labels: {app: app}
              - labeldrop: [filename]
        """ : $$"""
        loki.source.file "dated" {
          targets    = [{ __path__ = "{{Log}}" }]
          forward_to = [loki.process.dated.receiver]
        }
        loki.process "dated" {
          stage.regex { expression = "^(?P<time>[0-9]+) (?P<app>[^ ]+)" }
          stage.timestamp {
            source = "time"
            format = "UnixMs"
          }
          stage.labels { values = { app = "" } }
          stage.label_drop { values = ["filename"] }
          forward_to = [loki.write.default.receiver]
        }
        """;
}
