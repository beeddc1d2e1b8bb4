namespace Weir.Node.Tests.Watch.Alerting;

/// <summary>What a person on call reads and types.</summary>
public sealed class OnCallTests : AlertTrial
{
    private const string Rule =
        "rule {\n name = \"Failed\"\n filter = \"payment\"\n by = [\"service\"]\n window = \"1h\"\n }\n";

    [Fact]
    public async Task Rules_are_listed_with_their_values_and_receivers_before_they_fire()
    {
        var path = Write("rules.yaml", """
            groups:
            - rules:
              - {alert: Spike, expr: 'sum(count_over_time({job="docker"} [1h])) > 20', labels: {severity: critical}}
              - {alert: Broken, expr: rate}
            """);
        using var service = new ServiceStandIn((_, _) => 200);
        await StartAsync($$"""
            alerting {
              rule_files = ["{{path}}"]
              problems   = "none"
              {{Rule}}
              receiver {
                name  = "ops"
                type  = "webhook"
                url   = "{{service.Url}}"
                match = {severity = "critical"}
              }
            }
            """);

        foreach (var line in "abc") await WriteLineAsync($"hello {line}");

        await UntilAsync("the value", async () => (await AlertsAsync(0, "rules")).Contains(" 3 "));
        Assert.Matches(@"\nFailed +inactive +no data +no receiver .*\nSpike +inactive +3 +ops +all +sum", $"{Output}");
        Assert.Contains($"{path}:4", $"{Output}");
        Assert.Contains("1 rule has no receiver", await AlertsAsync(0));
        // Scripts search this answer for the name of an alert.
        Assert.DoesNotContain("Failed", await AlertsAsync(0, "--json"));
    }

    [Fact]
    public async Task A_second_service_is_a_second_alert_and_a_name_silences_both()
    {
        await StartAsync($"alerting {{\n problems = \"none\"\n{Rule} }}");
        await AlertsAsync(1, "silence", "Faild");
        Assert.Contains("did you mean \"Failed\"", $"{Errors}");
        await AlertsAsync(0, "silence", "endpoint.server_error");

        await WriteLineAsync("payment", service: "shop");
        await WriteLineAsync("payment", service: "cart");
        await UntilAsync("both alerts", async () => (await AlertsAsync(0)).Split("\nfiring ").Length == 3);

        Assert.Contains("service=cart", $"{Output}");
        Assert.Contains("service=shop tenant=fake", $"{Output}");
        Assert.Contains("fake", await AlertsAsync(0, "--json"));
        await AlertsAsync(0, "silence", "Failed");
        Assert.Equal(3, (await AlertsAsync(0)).Split("\nsilenced ").Length);
    }

    [Fact]
    public async Task An_alert_whose_labels_reach_no_receiver_is_noted_while_it_fires()
    {
        var path = Write("rules.yaml", "groups: [{rules: [{alert: A, expr: vector(1), labels: {a: '{{ $value }}'}}]}]");

        await StartAsync($$"""
            alerting {
              rule_files = ["{{path}}"]
              receiver {
                name  = "ops"
                type  = "webhook"
                url   = "http://127.0.0.1:1/"
                match = {a = "2"}
              }
            }
            """);

        await UntilAsync("the note", () => Faults.Any(fault => fault is { Code: "alert.no_receiver", Subject: "A" }));
        Assert.Matches("No receiver .* A", await AlertsAsync(0));
    }

    [Fact]
    [Trait("Kind", "Wording")]
    public async Task An_outage_of_Loki_says_that_logs_are_waiting()
    {
        Loki = Always(503);
        using var slack = new ServiceStandIn((_, _) => 200);
        // Only pushes are scripted. A lookup would meet a closed port, and the lane would report that instead.
        await StartAsync($$"""
            loki.source.file "shop" {
              targets    = [{__path__ = "{{Write("shop.log", "hello\n")}}"}]
              forward_to = [loki.write.down.receiver]
            }
            loki.write "down" {
              endpoint {
                url = "http://127.0.0.1:2/loki/api/v1/push"
                reconcile { enabled = false }
              }
            }
            alerting {
              problems_for = "2s"
              receiver {
                name = "ops"
                type = "slack"
                url  = "{{slack.Url}}"
              }
            }
            """);

        await UntilAsync("the message", () => slack.Calls.Count > 0);

        var text = $"{slack.Calls[0].Call.Json["text"]}";
        Assert.Matches(@"\nLogs are not being delivered: \d+ bytes waiting.* Cause: .*503", text);
    }
}
