using Weir.Routing.Delivery.Lanes;

namespace Weir.Routing.Delivery.Pushing.Backends.Tempo;

/// <summary>The backlog and the input of one lane, for <see cref="TracePace"/>. Times are seconds, and amounts are
/// compressed bytes, so that live traffic is never decoded.</summary>
internal sealed class TraceSource
{
    public const double InputWindow = 600;

    /// <summary>The shortest time over which input is averaged.</summary>
    private const double AverageMin = 30;

    /// <summary>Readings of the total input, oldest first. Only the first is older than the window.</summary>
    private readonly List<Reading> _history = [];

    private SourceBacklog _backlog = new("", 0, TimeSpan.Zero);
    private double _input; // the total input, in bytes
    private Reading _drainStart;
    private double _aroseAtStart;

    public bool IsDraining { get; private set; }

    public double DrainBeganAt => _drainStart.At;

    /// <summary>The size of the backlog when the drain began.</summary>
    public long DrainBytes { get; private set; }

    public double DeliveredAt { get; private set; } = double.NegativeInfinity;

    public double SeenAt { get; private set; }

    /// <summary>The rate in bytes per second at which the backlog arose; 0 unless it is in this node's own
    /// spool.</summary>
    public double AroseRate =>
        _backlog.IsLocal ? Math.Max(_aroseAtStart, GetBacklogRate(_backlog.InputTime, secondsMin: 1)) : 0;

    public void Observe(SourceBacklog backlog, double now)
    {
        if (_history.Count == 0)
        {
            _history.Add(new Reading(now - backlog.Age.TotalSeconds, 0));
            _input = backlog.AddedBytes is null ? 0 : backlog.Bytes;
            _history.Add(new Reading(now, _input));
        }
        else if (backlog.AddedBytes is { } added)
        {
            // Add the growth of the lane's byte counter, which restarts from 0 when its node restarts.
            var before = _backlog.AddedBytes ?? 0;
            _input += added >= before ? added - before : Math.Min(added, backlog.Bytes);
        }

        _backlog = backlog;
        SeenAt = now;
        if (now - _history[^1].At >= AverageMin) _history.Add(new Reading(now, _input));
        while (_history[1].At < now - InputWindow) _history.RemoveAt(0);
    }

    public void BeginDrain()
    {
        IsDraining = true;
        DrainBytes = _backlog.Bytes;
        _drainStart = new Reading(SeenAt, _input);
        _aroseAtStart = GetBacklogRate(_backlog.InputTime, secondsMin: 1);
    }

    public void EndDrain() => IsDraining = false;

    public void NoteDelivered(int bytes, double now)
    {
        DeliveredAt = now;
        if (_backlog.AddedBytes is null && _backlog.Age.TotalSeconds < InputWindow) _input += bytes;
    }

    /// <returns>Bytes per second: the higher of the averages over the window and since the drain began.</returns>
    public double GetInputRate(double now)
    {
        var inWindow = (_input - GetInputAt(now - InputWindow)) / InputWindow;
        // Without a count of the input, as with RabbitMQ, estimate it from the recent data that was sent or is waiting.
        if (_backlog.AddedBytes is null) return inWindow + GetBacklogRate(_backlog.Age, secondsMin: InputWindow);
        if (!IsDraining) return inWindow;
        return Math.Max(inWindow, (_input - _drainStart.Input) / Math.Max(now - _drainStart.At, AverageMin));
    }

    private double GetBacklogRate(TimeSpan over, double secondsMin) =>
        _backlog.Bytes / Math.Max(over.TotalSeconds, secondsMin);

    private double GetInputAt(double time)
    {
        var before = _history[0];
        if (time <= before.At) return before.Input;
        foreach (var reading in _history)
        {
            if (reading.At > time)
                return double.Lerp(before.Input, reading.Input, (time - before.At) / (reading.At - before.At));
            before = reading;
        }

        return _input;
    }

    private readonly record struct Reading(double At, double Input);
}
