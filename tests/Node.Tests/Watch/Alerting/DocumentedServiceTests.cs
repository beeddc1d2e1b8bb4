using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;
using Weir.Support;

namespace Weir.Node.Tests.Watch.Alerting;

/// <summary>Runs the configurations of <c>docs/alert-webhooks.md</c> against stand-ins that reject what the service
/// documents as invalid.</summary>
public sealed class DocumentedServiceTests : AlertTrial
{
    private const string Line = "payment \"failed\", \"routing_key\": \"x\\ [a](b) {{ .ID }} \u0001 é😀";
    private const string Key = "0123456789abcdef0123456789abcdef";

    [Fact]
    public async Task Telegram_gets_plain_text_for_its_chat()
    {
        Environment.SetEnvironmentVariable("TELEGRAM_TOKEN", "1:abc");
        using var telegram = CreateService(200, call => call.Url.AbsolutePath == "/bot1:abc/sendMessage"
            && call.Json["chat_id"] is not null && call.Json["parse_mode"] is null
            && $"{call.Json["text"]}".Length is >= 1 and <= 4096);

        var (firing, resolved) = await RunAsync("Telegram", "https://api.telegram.org", telegram);

        Assert.StartsWith("[FIRING] Failed\n", $"{firing["text"]}", StringComparison.Ordinal);
        Assert.Contains(Line.Replace('\u0001', ' '), $"{firing["text"]}", StringComparison.Ordinal);
        Assert.StartsWith("[RESOLVED] Failed\n", $"{resolved["text"]}", StringComparison.Ordinal);
    }

    [Fact]
    public async Task Teams_gets_an_adaptive_card_without_Markdown()
    {
        using var teams = CreateService(202, call => $"{call.Json["type"]}" == "message"
            && Encoding.UTF8.GetByteCount(call.Body) <= 28_000
            && $"{call.Json["attachments"]?[0]?["contentType"]}" == "application/vnd.microsoft.card.adaptive"
            && $"{call.Json["attachments"]?[0]?["content"]?["type"]}" == "AdaptiveCard");
        Environment.SetEnvironmentVariable("TEAMS_URL", $"{teams.Url}/workflows/1?sig=a");

        var (firing, _) = await RunAsync("Microsoft Teams", teams.Url, teams);

        var card = firing["attachments"]![0]!["content"]!;
        var runs = card["body"]!.AsArray().Select(block => block!["inlines"]![0]!).ToList();
        Assert.All(runs, run => Assert.Equal("TextRun", $"{run["type"]}"));
        Assert.Equal("[FIRING] Failed", $"{runs[0]["text"]}");
        Assert.Equal($"Example: {Line.Replace('\u0001', ' ')}", $"{runs[^1]["text"]}");
        Assert.StartsWith("https://weir.example/#/logs?", $"{card["actions"]![0]!["url"]}", StringComparison.Ordinal);
    }

    [Fact]
    public async Task PagerDuty_gets_a_trigger_and_a_resolve_with_one_key()
    {
        Environment.SetEnvironmentVariable("PAGERDUTY_KEY", Key);
        using var pagerDuty = CreateService(202, call => call.Url.AbsolutePath == "/v2/enqueue"
            && $"{call.Json["routing_key"]}" == Key && $"{call.Json["dedup_key"]}".Length is > 0 and <= 255
            && $"{call.Json["payload"]?["summary"]}".Length is > 0 and <= 1024
            && $"{call.Json["payload"]?["source"]}".Length > 0
            && $"{call.Json["payload"]?["severity"]}" is "critical" or "error" or "warning" or "info");

        var (firing, resolved) = await RunAsync("PagerDuty", "https://events.pagerduty.com", pagerDuty);

        Assert.Equal("trigger resolve", $"{firing["event_action"]} {resolved["event_action"]}");
        Assert.Equal($"{firing["dedup_key"]}", $"{resolved["dedup_key"]}");
        Assert.Equal("critical", $"{firing["payload"]!["severity"]}");
    }

    [Fact]
    [Provokes("alert.body_invalid")]
    public async Task A_body_is_checked_and_never_shown()
    {
        const string Receiver = "alerting {\n receiver {\n name = \"a\"\n url = \"http://127.0.0.1:1/\"\n body = ";

        Assert.Contains("invalid JSON", await ValidateAsync(0, Receiver + "`{\"a\": {{ .Text }}}`\n }\n }"));
        await ValidateAsync(1, Receiver + "`{{ .Text | uper }}`\n }\n }");
        await StartAsync(Receiver + "`walrus {{ end }}`\n }\n }");

        await ExpectProblemsAsync("alert.body_invalid");
        var shown = $"{Output}{await AlertsAsync(1, "test")}{await Admin.GetAsync("/api/v1/components/alerting")}";
        Assert.DoesNotContain("walrus", shown);
    }

    private static ServiceStandIn CreateService(int status, Func<WebhookCall, bool> isValid) => new((call, _) =>
    {
        try
        {
            return call.Headers.Contains("application/json", StringComparison.Ordinal) && isValid(call) ? status : 400;
        }
        catch (JsonException)
        {
            return 400;
        }
    });

    /// <summary>Changes only the service's address, and adds a rule.</summary>
    private async Task<(JsonNode Firing, JsonNode Resolved)> RunAsync(string heading, string address, ServiceStandIn to)
    {
        var page = await File.ReadAllTextAsync(Path.Combine(Repository.Root, "docs/alert-webhooks.md"));
        var printed = page.Split($"\n## {heading}\n")[1].Split("```alloy\n")[1].Split("```")[0]
            .Replace(address, to.Url);
        Assert.DoesNotContain("https://", printed);
        Assert.DoesNotContain("warning", await ValidateAsync(0, printed));
        await StartAsync(printed.Replace("alerting {", """
            alerting {
              external_url = "https://weir.example"
              rule {
                name   = "Failed"
                filter = "payment"
                window = "1h"
                labels = {severity = "page"}
              }
            """));

        await WriteLineAsync(Line);
        await UntilAsync("the alert", () => to.Calls.Count > 0);
        Time.Skip(TimeSpan.FromMinutes(62));
        await UntilAsync("the resolution", () => to.Calls[^1].Call.Has("[RESOLVED]"));

        Assert.All(to.Calls, one => Assert.True(one.Status < 300, one.Call.Body));
        return (to.Calls[0].Call.Json, to.Calls[^1].Call.Json);
    }
}
