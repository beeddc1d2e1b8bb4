using Weir.Routing.Foundation.Loops;

namespace Weir.Node.Fleet.RabbitMq;

/// <summary>Tracks the sessions that hold no messages. They take turns checking that the broker still has their
/// consumers, so that lost queues are noticed even when they are unused.</summary>
internal sealed class RestingSessions(TimeProvider time)
{
    /// <summary>The interval between two liveness checks. Checking one session at a time is enough, because a broker
    /// that loses its majority loses it for all queues.</summary>
    public static readonly TimeSpan AskEvery = TimeSpan.FromSeconds(20);

    private readonly Lock _gate = new();
    private readonly List<Signal> _all = []; // one signal for each idle session; the first session checks next
    private readonly Signal _added = new();

    /// <summary>Waits until an idle session has work, or until it is that session's turn to check its
    /// consumers.</summary>
    /// <param name="toAsk">The session's signal, which ends the wait. This class sets it when the session should check
    /// its consumers.</param>
    public async ValueTask RestAsync(Signal toAsk, CancellationToken cancel)
    {
        lock (_gate) _all.Add(toAsk);
        _added.Set();
        try
        {
            await toAsk.WaitAsync(cancel);
        }
        finally
        {
            lock (_gate) _all.Remove(toAsk);
        }
    }

    /// <summary>Makes all idle sessions check their consumers now. Call it when one session is lost, because the others
    /// may be lost too.</summary>
    public void AskAll()
    {
        lock (_gate) _all.ForEach(toAsk => toAsk.Set());
    }

    public async Task RunAsync(CancellationToken cancel)
    {
        while (true)
        {
            await Task.Delay(CommonPeriod.Rest(AskEvery, time), time, cancel);
            if (!TryAskNext()) await _added.WaitAsync(cancel);
        }
    }

    private bool TryAskNext()
    {
        lock (_gate)
        {
            if (_all.Count > 0) _all[0].Set();
            return _all.Count > 0;
        }
    }
}
