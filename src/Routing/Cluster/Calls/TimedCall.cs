namespace Weir.Routing.Cluster.Calls;

/// <summary>Wraps a call whose two sides take turns, and ends it when the other side takes too long for its
/// turn.</summary>
internal sealed class TimedCall<TSent, TReceived> : IDisposable
{
    private readonly ICall<TSent, TReceived> _call;
    private readonly TimeSpan _turnMax;
    private readonly CancellationToken _cancel;
    private readonly CancellationTokenSource _late;
    private readonly CancellationTokenRegistration _linked;

    /// <param name="call">Disposed together with this object.</param>
    public TimedCall(ICall<TSent, TReceived> call, TimeSpan turnMax, TimeProvider time, CancellationToken cancel)
    {
        (_call, _turnMax, _cancel) = (call, turnMax, cancel);
        _late = new CancellationTokenSource(Timeout.InfiniteTimeSpan, time);
        _linked = cancel.UnsafeRegister(static late => ((CancellationTokenSource)late!).Cancel(), _late);
    }

    /// <exception cref="CallException">The call has ended.</exception>
    public async ValueTask SendAsync(TSent message)
    {
        _late.CancelAfter(_turnMax);
        try
        {
            await _call.SendAsync(message, _late.Token);
        }
        catch (OperationCanceledException) when (!_cancel.IsCancellationRequested)
        {
            _call.NoteTimeout();
            throw new CallException($"the peer has read nothing for {_turnMax.TotalSeconds:0} s");
        }

        _late.CancelAfter(Timeout.InfiniteTimeSpan);
    }

    /// <exception cref="CallException">The call has ended.</exception>
    public ValueTask<TReceived> ReceiveAsync() => ReceiveAsync(_turnMax);

    /// <param name="within">Replaces the usual limit on the other side's turn.</param>
    /// <exception cref="CallException">The call has ended.</exception>
    public async ValueTask<TReceived> ReceiveAsync(TimeSpan within)
    {
        _late.CancelAfter(within);
        try
        {
            var message = await _call.ReceiveAsync(_late.Token);
            _late.CancelAfter(Timeout.InfiniteTimeSpan);
            return message;
        }
        catch (OperationCanceledException) when (!_cancel.IsCancellationRequested)
        {
            _call.NoteTimeout();
            throw new CallException($"the peer has sent nothing for {within.TotalSeconds:0} s");
        }
    }

    public void Dispose()
    {
        _linked.Dispose();
        _call.Dispose();
        _late.Dispose();
    }
}
