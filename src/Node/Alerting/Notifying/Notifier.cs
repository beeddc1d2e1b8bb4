using System.Collections.Concurrent;
using Weir.Node.Alerting.Rules;
using Weir.Node.Alerting.State;
using Weir.Protocol.Cluster;
using Weir.Routing.Foundation.Actors;
using Weir.Routing.Foundation.Faults;
using Weir.Routing.Foundation.Metrics;

namespace Weir.Node.Alerting.Notifying;

/// <summary>Sends the due messages. Each receiver has its own task while it has some, so a failing one delays no
/// other.</summary>
/// <param name="getSettings">The current settings. A retry uses a URL that was corrected in the meantime.</param>
internal sealed class Notifier(
    AlertState state, Func<AlertSettings> getSettings, MetricRegistry metrics, TimeProvider time) : IAsyncDisposable
{
    private static readonly Backoff Retry = new(TimeSpan.FromSeconds(1), TimeSpan.FromMinutes(1));
    private static readonly TimeSpan RetryAfterMax = TimeSpan.FromMinutes(15);

    private readonly Dictionary<string, Task> _sending = [];
    private readonly ConcurrentDictionary<string, Fault> _failures = [];
    private readonly CancellationTokenSource _stop = new();

    public IEnumerable<Fault> Faults => _failures.Values;

    /// <summary>Starts the tasks without waiting for them, and rethrows the exception of an earlier one.</summary>
    public async Task DispatchAsync()
    {
        foreach (var (name, task) in _sending.Where(one => one.Value.IsCompleted))
        {
            _sending.Remove(name);
            await task;
        }

        foreach (var receiver in getSettings().Receivers.Where(receiver => !_sending.ContainsKey(receiver.Name)))
            _sending[receiver.Name] = SendDueAsync(receiver.Name);
    }

    public async ValueTask DisposeAsync()
    {
        await _stop.CancelAsync();
        await Task.WhenAll(_sending.Values).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        _stop.Dispose();
    }

    private async Task SendDueAsync(string name)
    {
        using var client = new ReceiverClient(time);
        for (var failures = 0; getSettings().Receivers.Find(one => one.Name == name) is { } receiver;)
        {
            var schedule = new NotificationSchedule(state, receiver, time.GetUtcNow().ToUnixTimeMilliseconds());
            List<AlertRecord> alerts;
            Notification message;
            lock (state.Gate)
            {
                if (schedule.FindDue() is not [_, ..] due) break;
                alerts = due[failures % due.Count]; // a message that is always rejected must not block the others
                message = schedule.Create(alerts, getSettings().Options.ExternalUrl);
            }

            var (failure, retryAfter) = await client.SendAsync(receiver, message, _stop.Token);
            metrics.Counter("weir_alert_notifications_total", "Attempts to notify a receiver.", "receiver", "outcome")
                .With(name, failure is null ? "sent" : "failed").Increment();
            var pause = ReceiverRequests.GetPause(receiver.Type);
            if (failure is null)
            {
                lock (state.Gate) schedule.Confirm(alerts, message);
                _failures.TryRemove(name, out _);
                failures = 0;
            }
            else
            {
                _failures[name] = failure;
                pause = new(Math.Clamp(retryAfter.Ticks, Retry.Delay(++failures).Ticks, RetryAfterMax.Ticks));
            }

            state.Wake.Set();
            await Task.Delay(pause, time, _stop.Token);
        }

        _failures.TryRemove(name, out _);
    }
}
