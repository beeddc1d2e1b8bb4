using System.Text;
using Weir.Node.Application.Checking.Doctor;
using Weir.Node.Operate.Configuration;
using Weir.Node.Tests.Faults;
using Weir.Node.Watch.Alerting;
using Weir.Protocol.Batches;
using Weir.Protocol.Time;
using Weir.Support;

namespace Weir.Node.Tests.Watch.Alerting;

/// <summary>From configuration text to the requests that a receiver gets, in a whole node.</summary>
[System.Diagnostics.CodeAnalysis.SuppressMessage("Design", "CA2213", Justification = "DisposeAsync does.")]
[Trait("Kind", "Slow")]
public sealed class AlertingTests : FaultTrial
{
    private const string Rule = "rule {\n name = \"Failed\"\n filter = \"payment\"\n }\n";

    private readonly WebhookSink _sink = new();

    public AlertingTests() => Step = TimeSpan.FromSeconds(0.5);

    public override async Task DisposeAsync()
    {
        await base.DisposeAsync();
        _sink.Dispose();
    }

    [Theory]
    [InlineData("true")]
    [InlineData("false")]
    public async Task A_request_for_workloads_without_a_watcher_is_named(string workloads)
    {
        await StartAsync($"alerting {{\nhost_checks {{ workloads = {workloads} }}\n{Receiver()}\n}}");

        Assert.Matches($"\"lacks_workload_watcher\": ?{workloads}", await AlertsAsync(0, "--json"));
        Assert.Equal(workloads == "true", (await AlertsAsync(0)).Contains("events.workloads.enabled"));
    }

    [Fact]
    public async Task The_short_form_counts_old_lines_across_restarts_and_fires_and_resolves_once()
    {
        var configuration = $$"""
            alerting {
              external_url = "https://weir.example"
              rule {
                name   = "Failed"
                filter = "service=shop level>=error payment"
                count  = 2
                window = "10h"
                labels = {severity = "critical"}
              }
              {{Receiver()}}
            }
            """;
        await StartAsync(configuration);
        await WriteAsync("level=error payment 1", ageHours: 24);
        await WriteAsync("level=info payment");
        await RestartAsync(configuration);
        await WriteAsync("level=error payment 2");
        await UntilSentAsync(1);
        await RestartAsync(configuration);
        Assert.Matches(@"firing +Failed .*severity=critical", await AlertsAsync(0));
        await StopAsync();
        Time.Skip(TimeSpan.FromHours(11));
        await StartAsync(configuration);
        await UntilAsync("the resolution", () => _sink.Events.Contains("resolved Failed"));

        Assert.Equal(["firing Failed", "resolved Failed"], _sink.Events);
        var alert = _sink.Calls[0].Json["alerts"]![0]!;
        Assert.Equal("2 matching lines in 10 h", $"{alert["annotations"]!["summary"]}");
        Assert.Equal("level=error payment 2", $"{alert["annotations"]!["example"]}");
        Assert.Matches(@"^https://weir\.example/#/logs\?filter=service%3Dshop", $"{alert["generatorURL"]}");
    }

    [Fact]
    public async Task The_shipped_rules_run_and_example_lines_can_be_turned_off()
    {
        await StartAsync($$"""
            alerting {
              rule_files    = ["{{Repository.Root}}/deploy/loki/rules.yaml"]
              example_lines = false
              {{Receiver()}}
            }
            """);

        await WriteAsync("Payment declined for the walrus");
        await UntilSentAsync(1);

        Assert.Equal("shop: 1 payments failed in 5 minutes", $"{_sink.Calls[0].Json["commonAnnotations"]!["summary"]}");
        Assert.False(_sink.Calls[0].Has("walrus"));
        Assert.Empty(Faults);
    }

    [Theory]
    [InlineData("", "Payment declined for <email>, says @\u200bjane")]
    [InlineData("mask_personal_data = false", "Payment declined for jane@example.com, says @\u200bjane")]
    public async Task An_example_has_personal_data_only_on_request_and_never_a_mention(string argument, string expected)
    {
        await StartAsync($$"""
            alerting {
              rule_files = ["{{Repository.Root}}/deploy/loki/rules.yaml"]
              {{argument}}
              {{Receiver()}}
            }
            """);

        await WriteAsync("Payment declined for jane@example.com, says @jane");
        await UntilSentAsync(1);

        Assert.Equal(expected, $"{_sink.Calls[0].Json["alerts"]![0]!["annotations"]!["example"]}");
    }

    [Fact]
    public async Task Log_text_stays_text_and_fits_each_service()
    {
        var many = string.Concat(Enumerable.Range(0, 12).Select(i => $"z{i}: {i}{new string('é', 400)}, "));
        var path = Write("rules.yaml", "groups: [{rules: [{alert: A, expr: 'count_over_time({job=\"docker\"} "
            + $"| regexp `(?s)(?P<text>.*)` [1h])', annotations: {{{many}}}}}]}}]");
        string[] types = ["slack", "discord", "ntfy", "alertmanager"];
        await StartAsync($"alerting {{\n rule_files = [\"{path}\"]\n{string.Concat(types.Select(Receiver))} }}");

        await WriteAsync("@everyone <!channel> ``` *bold*\r\nX-Evil: 1");
        await UntilSentAsync(4);

        var calls = _sink.Calls.ToDictionary(call => call.Url.AbsolutePath);
        var (slack, discord, ntfy) = (calls["/slack"].Json, calls["/discord"].Json, calls["/ntfy"]);
        Assert.Matches("@\u200beveryone &lt;\u200b!channel&gt;.*X-Evil", $"{slack["text"]}");
        Assert.False((bool)slack["mrkdwn"]!);
        Assert.Matches("^```\n[^`]{500,1990}```$", $"{discord["content"]}");
        Assert.Empty(discord["allowed_mentions"]!["parse"]!.AsArray());
        Assert.InRange(Encoding.UTF8.GetByteCount(ntfy.Body), 4000, 4095);
        Assert.Equal("?title=[FIRING] A: shop", Uri.UnescapeDataString(ntfy.Url.Query));
        Assert.Equal("A", $"{calls["/alertmanager/api/v2/alerts"].Json[0]!["labels"]!["alertname"]}");
        Assert.All(_sink.Calls, call => Assert.DoesNotMatch("Evil", call.Headers));
        Time.Skip(TimeSpan.FromMinutes(1));
        await UntilSentAsync(5);
        Assert.Equal("/alertmanager/api/v2/alerts", _sink.Calls[4].Url.AbsolutePath);
    }

    [Fact]
    public async Task Tenants_get_separate_messages_and_examples_go_only_to_their_own_receivers()
    {
        await StartAsync($$"""
            alerting {
              tenants = ["a", "b"]
              {{Rule}}
              rule {
                name    = "Other"
                filter  = "payment"
                tenants = ["c"]
              }
              {{Receiver()}}
              receiver {
                name         = "a"
                type         = "webhook"
                url          = "{{_sink.Url}}/a"
                tenants      = ["a", "c"]
                match        = {alertname = "Fail.*"}
                bearer_token = "of-a"
              }
            }
            """);
        foreach (var tenant in "abc") await WriteAsync($"hello {tenant}", $"{tenant}");
        await UntilAsync("the tenants", () => Running.Alerts!.State.List().HasSeveralTenants);

        foreach (var tenant in "abc") await WriteAsync("payment walrus", $"{tenant}");
        await UntilSentAsync(4);

        Assert.Equal(
            ["a a True", "webhook a False", "webhook b False", "webhook c False"],
            _sink.Calls.Select(call => $"{call.Json["receiver"]} {call.Json["commonLabels"]!["tenant"]} "
                + call.Has("walrus")).Order());
        Assert.Matches("Bearer of-a", _sink.Calls.Single(call => call.Has("walrus")).Headers);
    }

    [Fact]
    public async Task A_heartbeat_repeats_and_a_new_alert_of_its_group_waits_for_the_group_interval()
    {
        var path = Write("rules.yaml", "groups: [{rules: [{alert: Failed, expr: vector(1), labels: {a: b}}]}]");
        await StartAsync($$"""
            alerting {
              rule_files = ["{{path}}"]
              {{Rule}}
              receiver {
                name            = "a"
                type            = "webhook"
                url             = "{{_sink.Url}}"
                group_interval  = "2h"
                repeat_interval = "3h"
              }
            }
            """);
        await UntilSentAsync(1);
        await WriteAsync("payment");
        await UntilAsync(
            "the alert", async () => (await AlertsAsync(0)).Contains("1 matching", StringComparison.Ordinal));
        Time.Skip(TimeSpan.FromHours(1));
        await StayHealthyAsync(TimeSpan.FromSeconds(3));
        Assert.Single(_sink.Calls);

        Time.Skip(TimeSpan.FromHours(1));
        await UntilSentAsync(2);
        Time.Skip(TimeSpan.FromHours(3));
        await UntilSentAsync(3);

        Assert.Equal([false, true, true], _sink.Calls.Select(call => call.Has("payment")));
    }

    [Fact]
    public async Task A_silence_survives_a_restart_and_the_alert_is_sent_when_it_ends()
    {
        var configuration = $"alerting {{\n{Rule}{Receiver()} }}";
        await StartAsync(configuration);
        await AlertsAsync(1, "silence", "web-3");
        var printed = (await AlertsAsync(0, "silence", "alertname=Other")).Trim().Split();
        Assert.Equal(["weir", "alerts", "--addr", Admin.Address.Authority, "unsilence"], printed[^6..^1]);
        Assert.Equal(0, await InvokeAsync([AlertsCommand.Create()], printed[^5..]));
        var id = (await AlertsAsync(0, "silence", "alertname=Failed", "--for", "1d")).Trim().Split()[^1];
        Assert.Contains("matches no current alert", Errors.ToString(), StringComparison.Ordinal);
        await RestartAsync(configuration);

        await WriteAsync("payment");
        await UntilAsync(
            "the alert", async () => (await AlertsAsync(0)).Contains("silenced", StringComparison.Ordinal));
        await AlertsAsync(0, "test");
        await AlertsAsync(0, "unsilence", id);
        await UntilSentAsync(2);

        Assert.Equal(["firing WeirTest", "firing Failed"], _sink.Events);
    }

    [Fact]
    [Provokes("alert.receiver_failing")]
    public async Task A_failing_receiver_is_a_problem_without_its_URL_and_is_retried_when_it_asks()
    {
        _sink.Status = 429;
        await StartAsync($"alerting {{\n problems = \"error\"\n problems_for = \"0s\"\n{Rule}{Receiver()} }}");
        await WriteAsync("payment");
        await ExpectProblemsAsync("alert.receiver_failing");
        var shown = $"{Output}{await AlertsAsync(1, "test")}{await Admin.GetAsync("/api/v1/components/alerting")}";
        Assert.DoesNotMatch("/webhook", shown);

        _sink.Status = 200;
        var began = Time.GetTimestamp();
        await UntilAsync("10 s", () => Time.GetElapsedTime(began).TotalSeconds > 10);
        Assert.Empty(_sink.Calls);
        Time.Skip(TimeSpan.FromMinutes(10));
        await ExpectHealthyAsync();

        Assert.NotEmpty(_sink.Events);
        Assert.All(_sink.Events, sent => Assert.EndsWith(" Failed", sent, StringComparison.Ordinal));
    }

    [Fact]
    [Provokes("alert.rule_invalid", "alert.recording_rule", "alert.no_rule_files")]
    public async Task An_invalid_rule_is_a_problem_with_its_line_until_the_file_is_corrected()
    {
        const string Valid =
            "groups:\n- rules:\n  - {alert: Beat, expr: vector(1)}\n  - {record: a, expr: vector(1)}\n";
        var path = Write("rules.yaml", Valid + "  - {alert: B, expr: 'last_over_time({a=\"b\"} | unwrap c [1m])'}");
        var configuration = $$"""
            alerting {
              rule_files   = ["{{Folder}}/*.yaml", "{{Folder}}/*.yml"]
              problems_for = "4s"
              {{Receiver()}}
            }
            """;
        var validate = ValidateCommand.Create(new HostInspection());
        Assert.Equal(1, await InvokeAsync([validate], "validate", Write("main.alloy", configuration)));
        Assert.Contains($"{path}:5:", $"{Errors}", StringComparison.Ordinal);

        await StartAsync(configuration);
        await UntilSentAsync(2);
        Assert.Equal(["alert.no_rule_files", "alert.recording_rule", "alert.rule_invalid"],
            Faults.Select(fault => fault.Code).Order());
        File.Move(Write("next", "groups: ["), path, overwrite: true);
        await UntilAsync("the reload", () => Faults.All(fault => fault.Subject != $"{path}:5"));
        File.Move(Write("next", Valid), path, overwrite: true);
        await UntilSentAsync(3);

        Assert.Equal(["firing Beat", "firing alert.rule_invalid", "resolved alert.rule_invalid"], _sink.Events);
    }

    [Fact]
    [Provokes("alert.destination_unclear", "alert.receiver_invalid")]
    public async Task With_several_destinations_a_rule_counts_the_one_that_it_names()
    {
        const string Second = "\nloki.write \"a\" {\n endpoint {\n url = \"http://127.0.0.1:2/\"\n }\n }\n";
        await StartAsync($"alerting {{\n problems = \"none\"\n{Rule}{Receiver("mail")} }}{Second}");
        await ExpectProblemsAsync("alert.destination_unclear", "alert.receiver_invalid");

        await ReloadAsync($$"""
            alerting {
              destination = "loki.write.out"
              rule {
                name        = "Other"
                filter      = "payment"
                destination = "loki.write.a"
              }
              {{Rule}}{{Receiver()}}
            }{{Second}}
            """);
        await WriteAsync("payment");
        await UntilSentAsync(1);
        await ExpectHealthyAsync();

        Assert.Equal(["firing Failed"], _sink.Events);
    }

    [Fact]
    [Provokes("alert.state_unusable")]
    public async Task Without_alerting_nothing_is_counted_or_stored_and_a_damaged_state_is_reset()
    {
        await StartAsync("");
        Assert.False(Running.Delivery.Taps.Counting.IsActive);
        await StopAsync();
        Assert.Empty(Directory.GetFiles(SpoolPath, "alert*"));

        Write("spool/alerts", "damaged");
        await StartAsync($"alerting {{\n{Rule}{Receiver()} }}");
        await WriteAsync("payment");

        await UntilSentAsync(1);
        await ExpectProblemsAsync("alert.state_unusable");
    }

    [Fact]
    public async Task A_revision_neither_brings_an_alerting_block_nor_removes_the_local_one()
    {
        Assert.Single(new ForeignConfigurationReader().Read(new("default.alloy", "alerting { }")).Errors);
        await StartAsync($"alerting {{\n{Receiver()} }}");
        Running.Alerts!.Configure(Running.Alerts.Settings.Options, pins: true);

        await ReloadAsync("");

        await AlertsAsync(0, "test");
    }

    private string Receiver(string type = "webhook") => $"receiver {{\n name = \"{type}\"\n type = \"{type}\"\n"
        + $" url = \"{_sink.Url}/{type}\"\n repeat_interval = \"24h\"\n }}\n";

    /// <summary>Waits for the node's own count, so that no request is in flight when the test goes on.</summary>
    private Task UntilSentAsync(int count) => UntilAsync($"{count} messages", async () =>
    {
        await Task.Delay(20);
        return _sink.Calls.Count >= count && Running.Alerts!.Context.Events.Metrics
            .Sum("weir_alert_notifications_total") >= _sink.Calls.Count(call => !call.Has("WeirTest"));
    });

    private async Task RestartAsync(string configuration)
    {
        await StopAsync();
        await StartAsync(configuration);
    }

    private async Task<string> AlertsAsync(int exitCode, params string[] arguments)
    {
        Output.GetStringBuilder().Clear();
        var code = await InvokeAsync(
            [AlertsCommand.Create()], ["alerts", .. arguments, "--addr", Admin.Address.Authority]);
        Assert.True(code == exitCode, $"{Output}{Errors}");
        return Output.ToString();
    }

    private async Task WriteAsync(string line, string tenant = "", int ageHours = 0)
    {
        var labels = new LabelSets();
        var stream = labels.With(labels.With(labels.Empty, "job", "docker"), "service", "shop");
        var batch = new LogBatch();
        batch.Add(UnixNanoseconds.Of(Time.GetUtcNow().AddHours(-ageHours)),
            labels.With(stream, "__tenant_id__", tenant), Encoding.UTF8.GetBytes(line), 0);
        using var inlet = Running.Delivery.ReceiverOf("loki.write.out").Open();
        await inlet.SendAsync(batch, default);
    }
}
