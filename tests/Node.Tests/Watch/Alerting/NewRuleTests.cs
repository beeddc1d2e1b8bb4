using Weir.Node.Application.Checking.Trials;
using Weir.Node.Operate.Configuration;
using Weir.Support;

namespace Weir.Node.Tests.Watch.Alerting;

/// <summary>A rule with <c>new = true</c>, from configuration text to a receiver and the commands.</summary>
public sealed class NewRuleTests : AlertTrial
{
    [Fact]
    [Trait("Kind", "Slow")]
    public async Task A_rule_learns_for_an_hour_across_a_restart_and_then_sends_what_it_has_not_seen()
    {
        using var sink = new WebhookSink();
        var configuration = $$"""
            alerting {
              problems = "none"
              rule {
                name   = "NewError"
                filter = "level>=error"
                new    = true
              }
              receiver {
                name = "ops"
                type = "webhook"
                url  = "{{sink.Url}}"
              }
            }
            """;
        await StartAsync(configuration);
        await WriteLineAsync("level=error msg=\"cache is cold\"");
        await UntilAsync("the known kind", () => Running.Alerts!.ListRules()[0].Values is [{ Value: 1 }]);
        Assert.Matches(@"NewError +learning +1 kind", await AlertsAsync(0, "rules"));
        await StopAsync();
        Time.Skip(TimeSpan.FromHours(2));
        await StartAsync(configuration);

        await WriteLineAsync("level=error msg=\"cache is cold\"");
        await WriteLineAsync("2026-01-02 10:00:00,123 ERROR Payment failed");
        await UntilAsync("the message", () => sink.Calls.Count > 0);

        Assert.True(Assert.Single(sink.Calls).Has("Payment failed"));
        Assert.Matches(@"NewError +watching +2 kinds", await AlertsAsync(0, "rules"));
        Assert.Matches("[0-9a-f]{12} .*Payment failed", await AlertsAsync(0));
    }

    [Theory]
    [InlineData("count = 2", 1)]
    [InlineData("window = \"1h\"", 1)]
    [InlineData("by = [\"host\"]", 1)]
    [InlineData("by = [\"service\"]", 0)]
    [Trait("Kind", "Slow")]
    public Task Validation_rejects_the_arguments_of_counting(string argument, int exitCode) => ValidateAsync(
        exitCode, $"alerting {{\n rule {{\n name = \"A\"\n filter = \"a\"\n new = true\n {argument}\n }}\n }}");

    [Theory]
    [InlineData("problems,eror", 1)]
    [InlineData("problems,errors,host", 0)]
    [InlineData(null, 0)]
    public void Validation_rejects_an_unknown_topic(string? topics, int errors) =>
        Assert.Equal(errors, AlertingTrial.CheckTopics(ReadConfiguration.Of([], []), topics).Errors.Count);
}
