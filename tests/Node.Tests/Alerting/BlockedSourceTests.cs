using Weir.Protocol.Cluster;
using Weir.Support;

namespace Weir.Node.Tests.Alerting;

/// <summary>A whole node tells its evaluator which sources are blocked, and shows what it has sent.</summary>
public sealed class BlockedSourceTests : AlertTrial
{
    [Fact]
    public async Task A_blocked_source_holds_its_alert_and_the_log_and_a_metric_follow_it()
    {
        using var sink = new WebhookSink();
        await StartAsync($$"""
            loki.source.file "shop" {
              targets    = [{__path__ = "{{Write("shop.log", "payment failed\n")}}"}]
              forward_to = [loki.write.out.receiver]
            }
            alerting {
              problems = "none"
              rule {
                name   = "Failed"
                filter = "payment"
                window = "1h"
              }
              receiver {
                name = "ops"
                type = "webhook"
                url  = "{{sink.Url}}"
              }
            }
            """);
        var (state, events) = (Running.Alerts!.State, Running.Alerts.Context.Events);
        await UntilAsync("the message", () => CountSent() == 1 && state.List().MissingNodes.Count == 0);
        Assert.Matches("""(?m)^weir_alerts_firing\{alertname="Failed",tenant="fake"\} 1$""", events.Metrics.Render());

        events.HeldSources.Backlogged = new Dictionary<string, string> { ["loki.source.file.shop"] = "loki.write.out" };
        await UntilAsync("the block", () => state.List().MissingNodes is [{ Status: CountStatus.Blocked }]);
        Time.Skip(TimeSpan.FromHours(2));
        await UntilAsync("the hold", () => state.List().Active is [{ HeldAt: > 0 }]);
        events.HeldSources.Backlogged = new Dictionary<string, string>();
        await UntilAsync("the resolution", () => CountSent() == 2);

        Assert.Equal(["firing Failed", "resolved Failed"], sink.Events);
        Assert.DoesNotMatch("(?m)^weir_alerts_firing", events.Metrics.Render());
    }

    private int CountSent() => Log.Lines.Count(line => line.Contains("notification sent", StringComparison.Ordinal));
}
