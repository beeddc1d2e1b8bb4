using Weir.Node.Watch.Alerting.Evaluation;
using Weir.Node.Watch.Alerting.Rules;
using Weir.Node.Watch.Alerting.State;
using Weir.Routing.Foundation.Faults;

namespace Weir.Node.Watch.Alerting.Notifying;

/// <summary>Delivers one due message to a receiver. A message that is too large or is rejected is split in halves,
/// until the alerts that cause the rejection are isolated.</summary>
/// <param name="post">Makes one request.</param>
internal sealed class MessageSender(
    AlertState state, AlertReceiver receiver, Func<Notification, Task<SendOutcome>> post)
{
    /// <returns>A failure after which the rest of the message must be retried; otherwise the default value.</returns>
    public async Task<SendOutcome> SendAsync(DueMessage message)
    {
        // Do not split a message to a chat because of its size: the standard text shows only the first alerts.
        var isTooLarge = !receiver.Type.IsChat && message.Updates.Count > 1
            && message.Bytes > AlertLimits.MessageBytesMax;
        if (!isTooLarge)
        {
            var externalUrl = state.Settings.Options.ExternalUrl;
            var outcome = await post(new(message.Alerts, externalUrl, message.Now) { IsFiring = message.IsFiring });
            if (outcome.Failure is { } failure && !IsRejection(failure)) return outcome;
            if (outcome.Failure is null || message.Updates.Count == 1)
            {
                state.NoteAnswer(receiver, message, outcome.Failure);
                return default;
            }
        }

        var (first, second) = message.Split();
        var firstOutcome = await SendAsync(first);
        return firstOutcome.Failure is null ? await SendAsync(second) : firstOutcome;
    }

    /// <summary>Whether the receiver rejected the content. Statuses 401, 403 and 404 do not count, because they end
    /// once the receiver is fixed.</summary>
    private static bool IsRejection(Fault failure) =>
        failure["status"] is "400" or "413" or "422" || failure["template"].Length > 0;
}
