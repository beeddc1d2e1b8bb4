using System.Diagnostics.CodeAnalysis;
using System.Threading.Channels;

namespace Weir.Routing.Foundation.Loops;

/// <summary>The state and message handler of a <see cref="Worker{T}"/>. Only the worker's loop calls it, so it needs no
/// locks.</summary>
public interface IBehavior<in T> : IAsyncDisposable
{
    ValueTask HandleAsync(T message, CancellationToken cancel);
}

/// <summary>A bounded mailbox with one loop that handles its messages. After a fault, the behavior is created again,
/// and the mailbox keeps its messages.</summary>
/// <param name="supervisor">The worker's place in the tree.</param>
/// <param name="capacity">The most messages in the mailbox. When it is full, senders wait.</param>
public sealed class Worker<T>(
    Supervisor supervisor, int capacity, Func<IBehavior<T>> create, RestartPolicy restarts)
{
    private readonly Channel<T> _mailbox =
        Channel.CreateBounded<T>(new BoundedChannelOptions(capacity) { SingleReader = true });

    /// <summary>Posts a message. Waits while the mailbox is full.</summary>
    /// <exception cref="ChannelClosedException">The worker has stopped. The caller still owns the message.</exception>
    public ValueTask PostAsync(T message, CancellationToken cancel) => _mailbox.Writer.WriteAsync(message, cancel);

    public bool TryPost(T message) => _mailbox.Writer.TryWrite(message);

    /// <summary>Removes a message that was never handled. Call it after <see cref="RunAsync"/> has ended.</summary>
    public bool TryTake([MaybeNullWhen(false)] out T message) => _mailbox.Reader.TryRead(out message);

    public void Complete() => _mailbox.Writer.TryComplete();

    /// <exception cref="Exception">The last fault, when no restart is left. The parent decides what to do.</exception>
    public async Task RunAsync(CancellationToken cancel)
    {
        try
        {
            await supervisor.RunAsync(RunOnceAsync, restarts, cancel);
        }
        finally
        {
            Complete(); // senders to a dead worker must fail, not hang
        }
    }

    private async Task RunOnceAsync(CancellationToken cancel)
    {
        await using var behavior = create();
        // Avoid ReadAllAsync, which resumes outside the caller's synchronization context. Simulation tests need that
        // context to order all steps.
        while (await _mailbox.Reader.WaitToReadAsync(cancel))
        {
            while (_mailbox.Reader.TryRead(out var message)) await behavior.HandleAsync(message, cancel);
        }
    }
}
