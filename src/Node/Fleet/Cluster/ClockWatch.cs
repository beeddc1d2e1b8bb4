using Weir.Routing.Foundation.Faults;
using Weir.Routing.Pipeline.Components;

namespace Weir.Node.Fleet.Cluster;

/// <summary>Detects that the wall clock was set back. The check runs whenever <see cref="Shown"/> is read.
/// Thread-safe.</summary>
internal sealed class ClockWatch(TimeProvider time)
{
    /// <summary>Clock steps smaller than this are harmless corrections by time synchronisation, and are
    /// ignored.</summary>
    private static readonly TimeSpan StepMin = TimeSpan.FromSeconds(5);

    /// <summary>How long a backward step of the clock is reported. After that, the new time is accepted as
    /// correct.</summary>
    private static readonly TimeSpan ShownFor = TimeSpan.FromHours(1);

    private readonly Lock _gate = new();
    private DateTimeOffset _clock = time.GetUtcNow();
    private long _lookedAt = time.GetTimestamp();
    private TimeSpan _behind;
    private DateTimeOffset _setBackAt;
    private long _noticedAt;

    /// <summary>The fault for a clock that was set back; empty if there is none.</summary>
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
        // A later step forward cancels a step back.
        _behind = _behind - step > TimeSpan.Zero ? _behind - step : TimeSpan.Zero;
        if (step < TimeSpan.Zero) (_setBackAt, _noticedAt) = (clock, looked);
    }
}
