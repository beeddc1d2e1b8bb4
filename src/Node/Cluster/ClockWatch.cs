using Weir.Routing.Foundation.Faults;
using Weir.Routing.Pipeline.Components;

namespace Weir.Node.Cluster;

/// <summary>Notices that the clock was set back, whenever it is asked. Any thread.</summary>
internal sealed class ClockWatch(TimeProvider time)
{
    /// <summary>Time synchronisation corrects less than this without harm.</summary>
    private static readonly TimeSpan StepMin = TimeSpan.FromSeconds(5);

    /// <summary>By then its new time is what counts.</summary>
    private static readonly TimeSpan ShownFor = TimeSpan.FromHours(1);

    private readonly Lock _gate = new();
    private DateTimeOffset _clock = time.GetUtcNow();
    private long _lookedAt = time.GetTimestamp();
    private TimeSpan _behind;
    private DateTimeOffset _setBackAt;
    private long _noticedAt;

    /// <summary>Empty while all is well.</summary>
    public IReadOnlyList<ComponentState> Shown
    {
        get
        {
            lock (_gate)
            {
                Look();
                if (_behind < StepMin) return [];
                var fault = NodeFaults.ClockSetBack.Create().With("step", _behind);
                return [ComponentState.Create("clock", fault, _setBackAt)];
            }
        }
    }

    private void Look()
    {
        var (clock, looked) = (time.GetUtcNow(), time.GetTimestamp());
        var step = clock - _clock - time.GetElapsedTime(_lookedAt, looked);
        (_clock, _lookedAt) = (clock, looked);
        if (_behind > TimeSpan.Zero && time.GetElapsedTime(_noticedAt, looked) >= ShownFor) _behind = TimeSpan.Zero;
        if (step.Duration() < StepMin) return;
        // Set forward again, it is right again.
        _behind = _behind - step > TimeSpan.Zero ? _behind - step : TimeSpan.Zero;
        if (step < TimeSpan.Zero) (_setBackAt, _noticedAt) = (clock, looked);
    }
}
