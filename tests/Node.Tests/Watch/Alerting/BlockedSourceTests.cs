using System.Security.Cryptography;
using Weir.Protocol.Cluster;
using Weir.Routing.Foundation.Ports;
using Weir.Support;

namespace Weir.Node.Tests.Watch.Alerting;

/// <summary>A whole node tells its evaluator which sources are blocked, and shows what it has sent.</summary>
public sealed class BlockedSourceTests : AlertTrial
{
    [Fact]
    public async Task A_blocked_source_holds_its_alert_and_the_log_and_a_metric_follow_it()
    {
        using var sink = new WebhookSink();
        var log = Write("shop.log", "payment failed\n");
        var lokiAnswer = new TaskCompletionSource<PushAnswer>(TaskCreationOptions.RunContinuationsAsynchronously);
        Loki = new((_, cancel) => new ValueTask<PushAnswer>(lokiAnswer.Task.WaitAsync(cancel)));
        await StartAsync($$"""
            loki.source.file "shop" {
              targets    = [{__path__ = "{{log}}"}]
              forward_to = [loki.write.small.receiver]
            }
            loki.write "small" {
              endpoint {
                url = "http://127.0.0.1:2/loki/api/v1/push"
                reconcile { enabled = false }
                backlog {
                  max_bytes = "1MiB"
                  when_full = "block"
                }
              }
            }
            alerting {
              problems    = "none"
              destination = "loki.write.small"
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

        // Random text does not compress, so it fills the backlog many times over.
        await File.AppendAllLinesAsync(
            log, Enumerable.Range(0, 12_000).Select(_ => RandomNumberGenerator.GetHexString(1000)));
        await UntilAsync("a full backlog", () => events.HeldSources.Backlogged.ContainsKey("loki.source.file.shop"));
        await UntilAsync("the block", () => state.List().MissingNodes is [{ Status: CountStatus.Blocked }]);
        Time.Skip(TimeSpan.FromHours(2));
        await UntilAsync("the hold", () => state.List().Active is [{ HeldAt: > 0 }]);
        lokiAnswer.SetResult(ScriptedPushClient.Accepted);
        await UntilAsync("the resolution", () => CountSent() == 2);

        Assert.Equal(["firing Failed", "resolved Failed"], sink.Events);
        Assert.DoesNotMatch("(?m)^weir_alerts_firing", events.Metrics.Render());
    }

    private int CountSent() => Log.Lines.Count(line => line.Contains("notification sent", StringComparison.Ordinal));
}
