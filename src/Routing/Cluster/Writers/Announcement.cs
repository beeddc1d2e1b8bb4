namespace Weir.Routing.Cluster.Writers;

/// <summary>An offer whose bytes are still on its host. It connects the gRPC call that serves the host with the Akka
/// stream of a slot: the stream signals when it has room for the offer, and the call then fetches the bytes and hands
/// the offer to the stream. Thread-safe.</summary>
/// <param name="requestBytes">The uncompressed size of the offer.</param>
internal sealed class Announcement(int requestBytes)
{
    private readonly TaskCompletionSource _demanded = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly TaskCompletionSource<Offer?> _fetched = new();

    public int RequestBytes => requestBytes;

    /// <summary>Signals that the slot's stream has room for the offer, so that the call requests the bytes from the
    /// host.</summary>
    /// <returns>The offer with its bytes. Null when the call has failed or the slot is closed.</returns>
    public Task<Offer?> FetchAsync()
    {
        _demanded.TrySetResult();
        return _fetched.Task;
    }

    /// <summary>Waits until the stream demands the offer, or the announcement is withdrawn.</summary>
    public async Task AwaitDemandAsync(CancellationToken cancel)
    {
        await using var stopped = cancel.UnsafeRegister(
            static (demanded, token) => ((TaskCompletionSource)demanded!).TrySetCanceled(token), _demanded);
        await _demanded.Task;
    }

    /// <param name="offer">The offer with its bytes. Null withdraws the announcement.</param>
    public void Complete(Offer? offer)
    {
        _demanded.TrySetResult();
        _fetched.TrySetResult(offer);
    }
}
