using System.Collections.Concurrent;
using Weir.Node.Watch.Alerting.Rules;
using Weir.Node.Watch.Alerting.State;
using Weir.Routing.Foundation.Faults;
using Weir.Routing.Foundation.Loops;
using Weir.Routing.Foundation.Metrics;
using Weir.Routing.Foundation.Ports;

namespace Weir.Node.Watch.Alerting.Notifying;

/// <summary>Sends the due notifications. Each receiver with due messages has its own task, so a failing receiver does
/// not delay the others.</summary>
internal sealed class Notifier(AlertState state, ReceiverPaths paths, NodeEvents events, TimeProvider time)
    : IAsyncDisposable
{
    private static readonly Backoff Retry = new(TimeSpan.FromSeconds(1), TimeSpan.FromMinutes(1));
    private static readonly TimeSpan RetryAfterMax = TimeSpan.FromMinutes(15);
    private static readonly TimeSpan ReviewEvery = TimeSpan.FromSeconds(10);

    /// <summary>The backoff for an unreachable receiver in a fleet. It is shorter, because any writer may regain
    /// connectivity, and until then a retry only opens a connection.</summary>
    private static readonly Backoff UnreachableRetry = Retry with { Max = TimeSpan.FromSeconds(10) };

    private readonly Dictionary<string, Task> _sending = [];
    private readonly ConcurrentDictionary<string, Fault> _failures = [];
    private readonly CancellationTokenSource _stop = new();
    private Task _review = Task.CompletedTask;

    public IEnumerable<Fault> Faults => _failures.Values.Concat(paths.Faults);

    /// <summary>Starts a sending task for each receiver that has none, without waiting for it. Rethrows the exception
    /// of a finished task.</summary>
    public async Task DispatchAsync()
    {
        foreach (var (name, task) in _sending.Where(one => one.Value.IsCompleted))
        {
            _sending.Remove(name);
            await task;
        }

        foreach (var receiver in state.Settings.Receivers.Where(receiver => !_sending.ContainsKey(receiver.Name)))
            _sending[receiver.Name] = SendDueAsync(receiver.Name);

        if (!_review.IsCompleted || !paths.NeedsReview) return;
        var previous = _review;
        _review = ReviewAsync();
        await previous;
    }

    public async ValueTask DisposeAsync()
    {
        await _stop.CancelAsync();
        await Task.WhenAll(_sending.Values.Append(_review)).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        _stop.Dispose();
    }

    private async Task ReviewAsync()
    {
        await Task.Delay(ReviewEvery, time, _stop.Token);
        await paths.ReviewAsync(state.Settings.Receivers, _stop.Token);
    }

    /// <summary>Sends a receiver's due messages. Each retry reads the settings again, so that it uses a corrected
    /// URL.</summary>
    private async Task SendDueAsync(string name)
    {
        using var client = paths.OpenClient();
        for (var failures = 0; state.Settings.Receivers.Find(one => one.Name == name) is { } receiver;)
        {
            if (state.FindDue(receiver, skipped: failures) is not { } due) break;
            var requests = 0;
            var sender = new MessageSender(state, receiver, async message =>
            {
                if (requests++ > 0) await Task.Delay(receiver.Pause, time, _stop.Token);
                return await PostAsync(client, receiver, message);
            });
            var outcome = await sender.SendAsync(due);
            var (failure, retryAfter) = outcome;
            var pause = receiver.Pause;
            if (failure is null)
            {
                _failures.TryRemove(name, out _);
                failures = 0;
            }
            else
            {
                _failures[name] = failure;
                var backoff = outcome.IsUnreachable && paths.HasOtherWriters ? UnreachableRetry : Retry;
                pause = new(Math.Clamp(retryAfter.Ticks, backoff.Delay(++failures).Ticks, RetryAfterMax.Ticks));
            }

            state.Wake.Set();
            await Task.Delay(pause, time, _stop.Token);
        }

        _failures.TryRemove(name, out _);
    }

    private async Task<SendOutcome> PostAsync(IReceiverClient client, AlertReceiver receiver, Notification message)
    {
        var outcome = await paths.SendAsync(client, receiver, message, _stop.Token);
        events.Metrics
            .Counter("weir_alert_notifications_total", "Attempts to notify a receiver.", "receiver", "outcome")
            .With(receiver.Name, outcome.Failure is null ? "sent" : "failed").Increment();
        // Do not log a failure here. It becomes a fault, which is logged once and not at each retry.
        if (outcome.Failure is not null) return outcome;
        var firing = message.Alerts.Count(alert => alert.ResolvedAt == 0);
        events.Log.Write(LogSeverity.Info, "alerts", "notification sent",
            new("receiver", receiver.Name), new("alert", message.Name), new("tenant", message.Tenant),
            new("firing", firing), new("resolved", message.Alerts.Count - firing));
        return outcome;
    }
}
