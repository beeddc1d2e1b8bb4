namespace Weir.Routing.Delivery.Pushing.Sending;

/// <summary>Delays the cancellation of a push after a stop, for example until the requests in flight are answered.
/// Otherwise it would be unknown whether the endpoint has stored their entries.</summary>
internal sealed class StopGrace : IDisposable
{
    /// <summary>After this time the push is cancelled, and is in doubt as after a crash.</summary>
    public static readonly TimeSpan Longest = TimeSpan.FromSeconds(12);

    private static readonly TimeSpan CheckEvery = TimeSpan.FromMilliseconds(50);

    // Never disposed, because EndAsync can still cancel it. It has no timer, so nothing leaks.
    private readonly CancellationTokenSource _ended = new();
    private readonly CancellationTokenRegistration _registration;
    private volatile bool _isDisposed;

    /// <param name="isFinishing">Returns whether the push is making progress that is worth waiting for. It is called on
    /// any thread.</param>
    public StopGrace(Func<bool> isFinishing, TimeProvider time, CancellationToken stop) =>
        _registration = stop.Register(() => _ = EndAsync(isFinishing, time));

    public CancellationToken Token => _ended.Token;

    public void Dispose()
    {
        _isDisposed = true;
        _registration.Unregister();
    }

    private async Task EndAsync(Func<bool> isFinishing, TimeProvider time)
    {
        var stoppedAt = time.GetTimestamp();
        while (!_isDisposed && isFinishing() && time.GetElapsedTime(stoppedAt) < Longest)
            await Task.Delay(CheckEvery, time, CancellationToken.None);
        _ended.Cancel();
    }
}
