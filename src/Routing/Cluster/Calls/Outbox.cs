using Weir.Protocol.Cluster;
using Weir.Routing.Foundation.Loops;

namespace Weir.Routing.Cluster.Calls;

/// <summary>The queue of outgoing messages for one link, which is the long-lived call between a host and a writer or
/// between two writers. Senders never wait: if the peer does not read and the queue overflows, the link ends.</summary>
internal sealed class Outbox(long bytesMax)
{
    private const int MessageBytes = 64; // overhead per message, in addition to its content

    private readonly Queue<(LinkMessage Message, int Bytes)> _waiting = new();
    private readonly Signal _more = new();
    private readonly Signal _emptied = new();
    private long _bytes;
    private Action? _overflow;

    /// <summary>Whether more was posted than the queue can hold.</summary>
    public bool HasOverflowed { get; private set; }

    /// <summary>Queues a message, or returns false if the outbox has overflowed. Thread-safe, and never
    /// waits.</summary>
    /// <param name="message">Must not be changed afterwards, because several links may share it.</param>
    public bool TryPost(LinkMessage message)
    {
        var bytes = MessageBytes + (message.Envelope?.Message.Length ?? 0);
        lock (_waiting)
        {
            HasOverflowed |= _bytes + bytes > bytesMax;
            if (!HasOverflowed)
            {
                _bytes += bytes;
                _waiting.Enqueue((message, bytes));
            }
        }

        if (HasOverflowed) _overflow?.Invoke();
        else _more.Set();
        return !HasOverflowed;
    }

    /// <summary>Waits until all posted messages have been sent.</summary>
    public async ValueTask FlushAsync(CancellationToken cancel)
    {
        while (Volatile.Read(ref _bytes) > 0) await _emptied.WaitAsync(cancel);
    }

    /// <summary>Sends the posted messages and passes received ones to <paramref name="take"/>, until the call
    /// ends.</summary>
    /// <exception cref="CallException">The call has ended. The message says why.</exception>
    public async Task RunAsync(
        ICall<LinkMessage, LinkMessage> call, Func<LinkMessage, CancellationToken, ValueTask> take,
        CancellationToken cancel)
    {
        // This token source is not disposed, because a late TryPost may still cancel it. Nothing leaks: it has no
        // timer, and the registration below is disposed.
        var ended = new CancellationTokenSource();
        await using var linked = cancel.UnsafeRegister(static end => ((CancellationTokenSource)end!).Cancel(), ended);
        _overflow = () => _ = ended.CancelAsync(); // asynchronous, because the caller of TryPost may hold a lock
        var sending = SendAsync(call, ended);
        try
        {
            while (true) await take(await call.ReceiveAsync(ended.Token), ended.Token);
        }
        catch (OperationCanceledException) when (!cancel.IsCancellationRequested)
        {
            throw new CallException(HasOverflowed ? "the peer is not reading" : "the connection was lost");
        }
        finally
        {
            ended.Cancel();
            await sending.ConfigureAwait(
                ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext);
        }
    }

    private async Task SendAsync(ICall<LinkMessage, LinkMessage> call, CancellationTokenSource ended)
    {
        try
        {
            while (!HasOverflowed)
            {
                (LinkMessage Message, int Bytes) next;
                bool isTaken;
                lock (_waiting) isTaken = _waiting.TryDequeue(out next);
                if (!isTaken)
                {
                    _emptied.Set();
                    await _more.WaitAsync(ended.Token);
                    continue;
                }

                await call.SendAsync(next.Message, ended.Token);
                lock (_waiting) _bytes -= next.Bytes;
            }
        }
        finally
        {
            ended.Cancel();
        }
    }
}
