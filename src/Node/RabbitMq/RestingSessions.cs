using Weir.Routing.Foundation.Actors;

namespace Weir.Node.RabbitMq;

/// <summary>Sessions that have nothing in hand. One after the other asks whether the broker still knows it, so that
/// lost queues are noticed although nobody uses them.</summary>
internal sealed class RestingSessions(TimeProvider time)
{
    /// <summary>A broker that lost its majority lost it for all queues: any session notices it.</summary>
    public static readonly TimeSpan AskEvery = TimeSpan.FromSeconds(20);

    private readonly Lock _gate = new();
    private readonly List<Signal> _all = []; // the first one is the next to ask
    private readonly Signal _added = new();

    /// <summary>Returns when the session has something to do, or when it is its turn to ask.</summary>
    /// <param name="toAsk">Set in both cases.</param>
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

    /// <summary>One was lost: the others may be lost too.</summary>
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
