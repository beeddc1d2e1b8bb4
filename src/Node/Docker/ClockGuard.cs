using Weir.Protocol.Time;
using Weir.Routing.Foundation.Actors;

namespace Weir.Node.Docker;

/// <summary>Cancels a connection to a log when the clock is set back to before its <c>since</c> parameter. Servers
/// apply that filter to new lines too, and would silently leave them out.</summary>
internal sealed class ClockGuard : IAsyncDisposable
{
    private static readonly TimeSpan CheckInterval = TimeSpan.FromSeconds(10);

    private readonly long _since;
    private readonly TimeProvider _time;
    private readonly CancellationTokenSource _stop;
    private readonly ITimer? _timer;
    private long _checkedAt;
    private volatile bool _isSetBack;

    /// <param name="since">Unix nanoseconds, not in the future. 0: the connection has no filter.</param>
    public ClockGuard(long since, TimeProvider time, CancellationToken cancel)
    {
        (_since, _time, _checkedAt) = (since, time, time.GetTimestamp());
        _stop = CancellationTokenSource.CreateLinkedTokenSource(cancel);
        if (since > 0)
            _timer = time.CreateTimer(_ => Check(), null, CommonPeriod.Rest(CheckInterval, time), CheckInterval);
    }

    public CancellationToken Token => _stop.Token;

    public bool IsSetBack => _isSetBack;

    public void Check()
    {
        if (_since == 0) return;
        var at = _time.GetTimestamp();
        var elapsed = _time.GetElapsedTime(Interlocked.Exchange(ref _checkedAt, at), at);
        // The earliest time that the clock can have shown since the last check.
        if (UnixNanoseconds.Of(_time.GetUtcNow() - elapsed) >= _since) return;
        _isSetBack = true;
        _stop.Cancel();
    }

    public async ValueTask DisposeAsync()
    {
        if (_timer is not null) await _timer.DisposeAsync();
        _stop.Dispose();
    }
}
