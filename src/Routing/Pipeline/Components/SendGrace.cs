namespace Weir.Routing.Pipeline.Components;

/// <summary>Lets a stopping source finish sending data that it cannot read again. Sources stop before their
/// destinations, so only a blocked destination loses it.</summary>
internal sealed class SendGrace : IDisposable
{
    private static readonly TimeSpan Longest = TimeSpan.FromSeconds(5);

    private readonly CancellationTokenSource _overdue;
    private readonly CancellationTokenRegistration _registration;

    /// <param name="isBlocked">Called when the source stops. If it returns true, waiting would not help, and the token
    /// is cancelled at once.</param>
    public SendGrace(Func<bool> isBlocked, TimeProvider time, CancellationToken stop)
    {
        _overdue = new CancellationTokenSource(Timeout.InfiniteTimeSpan, time);
        _registration = stop.Register(() =>
        {
            if (isBlocked()) _overdue.Cancel();
            else _overdue.CancelAfter(Longest);
        });
    }

    public CancellationToken Token => _overdue.Token;

    public void Dispose()
    {
        _registration.Dispose();
        _overdue.Dispose();
    }
}
