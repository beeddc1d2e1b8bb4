using Weir.Routing.Delivery.Lanes;
using Weir.Routing.Foundation.Faults;
using Weir.Routing.Foundation.Ports;

namespace Weir.Routing.Delivery.Writers;

/// <summary>The state of a writer for status and log. Trouble is logged when it begins, and then from time to
/// time.</summary>
internal sealed class LaneProgress(LaneKey lane, LaneEvents events, TimeProvider time)
{
    private static readonly TimeSpan RepeatAfter = TimeSpan.FromMinutes(5);
    private static readonly TimeSpan RateWindow = TimeSpan.FromSeconds(30);

    private readonly Lock _gate = new();
    private LaneState _state = LaneState.Idle;
    private Fault? _fault;
    private Wait? _wait;
    private int _inFlight;
    private double _rate;
    private long _ratedAt = time.GetTimestamp();
    private long? _troubledAt;
    private long _saidAt;

    public LaneState State
    {
        get
        {
            lock (_gate) return _state;
        }
    }

    /// <summary>Time until the next attempt, whatever the wall clock does; zero while none is planned.</summary>
    public TimeSpan UntilNextAttempt
    {
        get
        {
            lock (_gate) return _wait is { } wait && Left(wait) is var left && left > TimeSpan.Zero ? left : default;
        }
    }

    public void Waiting()
    {
        lock (_gate)
        {
            _state = LaneState.Idle;
            _inFlight = 0;
        }
    }

    public void Sending(int fragments)
    {
        lock (_gate)
        {
            if (_troubledAt is null) _state = LaneState.Sending;
            _inFlight = fragments;
        }
    }

    /// <summary>Nothing is sent until an operator resumes the lane.</summary>
    public void Paused()
    {
        lock (_gate)
        {
            _state = LaneState.Paused;
            _wait = null;
        }
    }

    /// <summary>The endpoint has decided about a push: it can be reached and accepts the credentials.</summary>
    public void Settled(int bytes)
    {
        TimeSpan? trouble = null;
        lock (_gate)
        {
            if (_troubledAt is { } since) trouble = time.GetElapsedTime(since);
            _troubledAt = null;
            _wait = null;
            _fault = null;
            _state = LaneState.Sending;
            Rate(bytes);
        }

        if (trouble is { } ended) events.LaneRecovered(lane, ended);
    }

    public void Troubled(LaneState state, Fault fault, TimeSpan delay)
    {
        bool isNews;
        lock (_gate)
        {
            var now = time.GetTimestamp();
            isNews = _troubledAt is null || _state != state || time.GetElapsedTime(_saidAt) >= RepeatAfter;
            if (isNews) _saidAt = now;
            _troubledAt ??= now;
            _state = state;
            _fault = fault;
            _wait = new Wait(now, delay);
        }

        if (isNews) events.LaneTroubled(lane, state, fault, delay);
    }

    public LaneStatus Status(ILaneQueue of)
    {
        var (fragments, bytes, oldest) = of.Backlog();
        lock (_gate)
        {
            Rate(0);
            var isIdle = fragments == 0 && _inFlight == 0 && _state != LaneState.Paused;
            if (isIdle) return new LaneStatus(of.Key, LaneState.Idle, 0, 0, oldest, 0, _rate, "", null);
            var state = _state == LaneState.Idle ? LaneState.Sending : _state;
            return new LaneStatus(
                of.Key, state, fragments, bytes, oldest, _inFlight, _rate, "",
                _wait is null ? null : time.GetUtcNow() + Left(_wait.Value)).With(_fault);
        }
    }

    private TimeSpan Left(Wait wait) => wait.Delay - time.GetElapsedTime(wait.Since);

    /// <summary>An exponential average: what is older than the window counts for a third.</summary>
    private void Rate(int bytes)
    {
        var elapsed = time.GetElapsedTime(_ratedAt);
        _ratedAt = time.GetTimestamp();
        _rate = _rate * Math.Exp(-elapsed / RateWindow) + bytes / RateWindow.TotalSeconds;
    }

    private readonly record struct Wait(long Since, TimeSpan Delay);
}
