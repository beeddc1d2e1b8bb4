using System.Collections.Concurrent;
using Weir.Node.Watch.Alerting.Rules;
using Weir.Protocol.Cluster;
using Weir.Routing.Foundation.Faults;
using Weir.Routing.Foundation.Loops;

namespace Weir.Node.Watch.Alerting.Notifying;

/// <summary>Asks other writers to send notifications on this node's behalf, and does the same for them. It keeps no
/// alert state. Thread-safe.</summary>
/// <param name="send">Sends a message to the writer with the given id. Returns false if the message certainly will not
/// arrive.</param>
/// <seealso href="docs/formats/alerts.md"/>
internal sealed class NotificationRelay(
    Func<AlertSettings> getSettings, Func<IReceiverClient> openClient,
    Func<string, RelayMessage, ValueTask<bool>> send, TimeProvider time)
{
    /// <summary>The limit on concurrent requests from other writers. An evaluator has one in progress for each
    /// receiver.</summary>
    private const int ServedMax = 256;

    // These limits ensure that a message is sent within a minute, even if this node's own 30 s attempt fails and one
    // relaying writer then loses the message.
    private static readonly TimeSpan TicketLife = TimeSpan.FromSeconds(3);
    private static readonly TimeSpan PostWithin = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan Transit = TimeSpan.FromSeconds(1);

    /// <summary>If the receiver has not responded after this long, the relaying writer asks the evaluator to extend its
    /// timeout to that of a direct message.</summary>
    private static readonly TimeSpan ExtendAfter = TimeSpan.FromSeconds(3);

    /// <summary>The timeout of a relayed test. It is below the 100 s that a command waits.</summary>
    private static readonly TimeSpan TestWithin = TimeSpan.FromSeconds(90);

    private readonly ConcurrentDictionary<ulong, Pending> _pending = [];
    private long _lastId = Random.Shared.NextInt64();
    private int _served;

    /// <summary>Sends the test message from this node, as the evaluator.</summary>
    public required Func<CancellationToken, Task<List<TestedReceiver>>> TestHereAsync { get; init; }

    /// <returns>A ticket that lets that writer send one message within the next few seconds; null if it cannot connect
    /// to an identical receiver.</returns>
    public async Task<long?> ConnectAsync(string writer, AlertReceiver receiver, CancellationToken cancel)
    {
        var request = new RelayMessage { Receiver = receiver.Identity, Connect = true };
        return (await AskAsync(writer, request, IReceiverClient.ConnectWithin, cancel))?.Ticket;
    }

    /// <returns>Null if that writer did not answer or could not try. It will not send the message later.</returns>
    public async Task<SendOutcome?> PostAsync(
        string writer, AlertReceiver receiver, Notification message, CancellationToken cancel)
    {
        var ticket = await ConnectAsync(writer, receiver, cancel);
        if (ticket is null) return null;

        var post = new RelayedNotification
        {
            Ticket = ticket.Value, Alerts = { message.Alerts }, ExternalUrl = message.ExternalUrl, NowMs = message.Now,
            IsFiring = message.IsFiring,
        };
        var request = new RelayMessage { Receiver = receiver.Identity, Post = post };
        var answer = await AskAsync(writer, request, TicketLife + PostWithin, cancel);
        if (answer is null) return null;
        var failure = answer.Failure is null ? null : FaultMessages.Read(answer.Failure);
        return new SendOutcome(failure, TimeSpan.FromMilliseconds(answer.RetryAfterMs));
    }

    /// <returns>Null if the evaluator does not answer.</returns>
    public async Task<List<TestedReceiver>?> TestAsync(string evaluator, CancellationToken cancel) =>
        (await AskAsync(evaluator, new RelayMessage { Test = true }, TestWithin, cancel))?.Tested.ToList();

    public async Task ReceiveAsync(string writer, RelayMessage message, CancellationToken cancel)
    {
        if (message.Answer is not null)
        {
            if (!_pending.TryGetValue(message.Id, out var pending)) return;
            pending.Answer = message.Answer;
            pending.Answered.Set();
            return;
        }

        var answer = new RelayAnswer();
        try
        {
            if (Interlocked.Increment(ref _served) <= ServedMax) answer = await ServeAsync(writer, message, cancel);
        }
        catch (OperationCanceledException)
        {
            // The receiver is too slow or this writer is stopping, so the evaluator tries another path.
        }
        finally
        {
            Interlocked.Decrement(ref _served);
            await send(writer, new RelayMessage { Id = message.Id, Answer = answer });
        }
    }

    private async Task<RelayAnswer> ServeAsync(string writer, RelayMessage request, CancellationToken cancel)
    {
        if (request.HasExtend) return new RelayAnswer { IsDone = TryExtend(request.Extend) };
        if (request.Test) return new RelayAnswer { IsDone = true, Tested = { await TestHereAsync(cancel) } };
        var receiver = getSettings().Receivers.Find(own => own.Identity == request.Receiver);
        if (receiver is null) return new RelayAnswer();

        using var client = openClient();
        if (request.Connect)
        {
            var error = await client.ConnectAsync(receiver, IReceiverClient.ConnectWithin, cancel);
            return new RelayAnswer { IsDone = error is null, Ticket = time.GetTimestamp() };
        }

        var post = request.Post;
        if (post is null || time.GetElapsedTime(post.Ticket).Duration() > TicketLife) return new RelayAnswer();
        var message = new Notification(post.Alerts, post.ExternalUrl, post.NowMs) { IsFiring = post.IsFiring };
        using var late = new CancellationTokenSource(PostWithin, time);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(late.Token, cancel);
        var extended = new Deadline(time, IReceiverClient.SendWithin);
        var sending = client.SendAsync(receiver, message, either.Token);
        await Task.WhenAny(sending, Task.Delay(ExtendAfter, time, cancel));
        if (!sending.IsCompleted)
        {
            // Without the evaluator's consent, a late message could overtake those that it sends on another path.
            var extension = new RelayMessage { Extend = request.Id };
            var consent = await AskAsync(writer, extension, PostWithin - ExtendAfter, cancel);
            var left = extended.Left;
            if (consent is not null && left > TimeSpan.Zero) late.CancelAfter(left);
        }

        var (failure, retryAfter) = await sending;
        return new RelayAnswer
        {
            IsDone = true, Failure = failure is null ? null : FaultMessages.Write(failure),
            RetryAfterMs = (long)retryAfter.TotalMilliseconds,
        };
    }

    private bool TryExtend(ulong id)
    {
        if (!_pending.TryGetValue(id, out var pending)) return false;
        pending.IsExtended = true;
        return true;
    }

    private async Task<RelayAnswer?> AskAsync(
        string writer, RelayMessage request, TimeSpan within, CancellationToken cancel)
    {
        request.Id = (ulong)Interlocked.Increment(ref _lastId);
        var pending = _pending[request.Id] = new Pending();
        try
        {
            if (await send(writer, request)) await pending.Answered.WaitAsync(within + Transit, time, cancel);
            if (pending.Answer is null && pending.IsExtended)
                await pending.Answered.WaitAsync(IReceiverClient.SendWithin - PostWithin, time, cancel);
            return pending.Answer?.IsDone == true ? pending.Answer : null;
        }
        finally
        {
            _pending.TryRemove(request.Id, out _);
        }
    }

    private sealed class Pending
    {
        public Signal Answered { get; } = new();

        public RelayAnswer? Answer { get; set; }

        public bool IsExtended { get; set; }
    }
}
