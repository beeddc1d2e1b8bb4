using Weir.Routing.Delivery.Lanes;
using Weir.Routing.Foundation.Faults;

namespace Weir.Routing.Delivery.Pushing.Sending;

/// <summary>Tracks the state of a lane runner for the status and the log. Trouble is logged when it begins, and then
/// every five minutes.</summary>
/// <remarks><see cref="State"/> is the current state, and controls delivery. <see cref="Status"/> keeps showing trouble
/// until there is evidence of recovery, and one accepted request is not enough.</remarks>
internal sealed class LaneProgress(ILaneQueue lane, LaneEvents events, TimeProvider time)
{
    private static readonly TimeSpan RepeatAfter = TimeSpan.FromMinutes(5);
    private static readonly TimeSpan RateWindow = TimeSpan.FromSeconds(30);

    /// <summary>For this long after a failure or throttling, it counts as the cause of a lane's lag.</summary>
    private static readonly TimeSpan TroubleExplainsFor = TimeSpan.FromMinutes(1);

    /// <summary>A first failure becomes a problem if its retry has not succeeded within this time.</summary>
    private static readonly TimeSpan FirstRetryWithin = TimeSpan.FromSeconds(5);

    private readonly Lock _gate = new();
    private readonly LagTracker _lag = new(time);
    private LaneState _state = LaneState.Idle;
    private Fault? _fault;
    private Wait? _wait;
    private int _inFlight;
    private double _rate;
    private long _ratedAt = time.GetTimestamp();
    private long? _troubledAt;
    private long _saidAt;
    private PastTrouble? _past;
    private bool _isAnswered; // The last request was answered. It may be only a part of its push.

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

    /// <summary>Whether the endpoint accepts requests, at least after short waits for its rate limit.</summary>
    public bool IsProgressing =>
        State is LaneState.Sending or LaneState.Throttled && UntilNextAttempt < StopGrace.Longest / 2;

    public void Waiting()
    {
        lock (_gate)
        {
            FinishPush();
            _state = LaneState.Idle;
            _inFlight = 0;
        }
    }

    public void Sending(int fragments)
    {
        lock (_gate)
        {
            FinishPush();
            if (_troubledAt is null) _state = LaneState.Sending;
            _inFlight = fragments;
        }

        SampleBacklog();
    }

    /// <summary>Records that the lane is paused until an operator resumes it.</summary>
    public void Paused()
    {
        lock (_gate)
        {
            _state = LaneState.Paused;
            _wait = null;
        }
    }

    /// <summary>Records that the endpoint has accepted or rejected a request, which shows that it is reachable and
    /// accepts the credentials.</summary>
    public void Settled(int bytes)
    {
        TimeSpan? trouble = null;
        lock (_gate)
        {
            if (_troubledAt is { } since) trouble = time.GetElapsedTime(since);
            if (_fault is not null && _state is LaneState.Throttled or LaneState.Retrying or LaneState.Misconfigured)
            {
                // A first failure is not shown as a problem, because its retry usually succeeds. If the retry stored
                // nothing, remove that mark from the fault.
                var fault = bytes > 0 ? _fault : RemoveFirstFailure(_fault);
                _past = new PastTrouble(_state, fault, time.GetTimestamp(), IsPushOpen: true);
            }

            _isAnswered = true;
            _troubledAt = null;
            _wait = null;
            _fault = null;
            _state = LaneState.Sending;
            Rate(bytes);
        }

        if (trouble is { } ended) events.LaneRecovered(lane.Key, ended);
    }

    public void Troubled(LaneState state, Fault fault, TimeSpan delay)
    {
        bool isNews;
        lock (_gate)
        {
            var now = time.GetTimestamp();
            isNews = _troubledAt is null || _state != state || time.GetElapsedTime(_saidAt) >= RepeatAfter;
            if (isNews) _saidAt = now;
            _isAnswered = false;
            _troubledAt ??= now;
            _state = state;
            _fault = fault;
            _wait = new Wait(now, delay);
        }

        if (isNews) events.LaneTroubled(lane.Key, state, fault, delay);
        SampleBacklog();
    }

    public LaneStatus Status()
    {
        var (fragments, bytes, oldest) = lane.Backlog();
        lock (_gate)
        {
            Rate(0);
            UpdateLag(bytes, oldest);
            var isIdle = fragments == 0 && _inFlight == 0 && _state != LaneState.Paused;
            if (isIdle) return new LaneStatus(lane.Key, LaneState.Idle, 0, 0, oldest, 0, _rate, "", null);
            var past = LaneStates.IsHealthy(_state) ? FindUnresolved() : null;
            var state = past?.State ?? (_state == LaneState.Idle ? LaneState.Sending : _state);
            var status = new LaneStatus(
                lane.Key, state, fragments, bytes, oldest, _inFlight, _rate, "",
                _wait is null ? null : time.GetUtcNow() + Left(_wait.Value)) { Trend = _lag.Trend };
            return status.With(ExpireFirstFailure(past?.Fault ?? _fault));
        }
    }

    private Fault? ExpireFirstFailure(Fault? fault)
    {
        if (fault is null || !LaneErrors.IsFirstFailure(fault)) return fault;
        var isOverdue = _troubledAt is not null && time.GetElapsedTime(_troubledAt.Value) >= FirstRetryWithin;
        return isOverdue || _wait?.Delay >= FirstRetryWithin ? RemoveFirstFailure(fault) : fault;
    }

    private static Fault RemoveFirstFailure(Fault fault) =>
        fault with { Facts = [.. fault.Facts.Where(fact => fact.Name != LaneErrors.FirstFailure)] };

    /// <summary>Returns past trouble that the status should still show. A failure is shown until its push has finished,
    /// and throttling is shown between 429s while the lane is behind.</summary>
    private PastTrouble? FindUnresolved()
    {
        if (_past is null) return null;
        var isUnresolved = _past.State switch
        {
            LaneState.Throttled => _lag.Trend >= LagTrend.Recovering && WasTroubledLately,
            LaneState.Retrying => _past.IsPushOpen || (_lag.Trend == LagTrend.Behind && WasTroubledLately),
            _ => false, // any answer shows that the address and the credentials are right
        };
        return isUnresolved ? _past : null;
    }

    private bool WasTroubledLately => _past is not null && time.GetElapsedTime(_past.EndedAt) < TroubleExplainsFor;

    /// <summary>Records that the last push has finished. It is called when the runner moves on after a
    /// response.</summary>
    private void FinishPush()
    {
        if (!_isAnswered) return;
        _isAnswered = false;
        _lag.NoteFinishedPush();
        if (_past is { IsPushOpen: true }) _past = _past with { IsPushOpen = false };
    }

    /// <summary>Samples the backlog for the lag trend, so that the trend does not depend on how often the status is
    /// requested.</summary>
    private void SampleBacklog()
    {
        lock (_gate)
            if (!_lag.IsSampleDue) return;
        var (_, bytes, oldest) = lane.Backlog();
        lock (_gate) UpdateLag(bytes, oldest);
    }

    private void UpdateLag(long bytes, TimeSpan oldest)
    {
        if (_state == LaneState.Paused) _lag.Reset();
        else _lag.Update(bytes, oldest, isTroubled: _troubledAt is not null || WasTroubledLately);
    }

    private TimeSpan Left(Wait wait) => wait.Delay - time.GetElapsedTime(wait.Since);

    /// <summary>Updates the delivery rate, an exponential moving average in which data older than the window has about
    /// a third of the weight.</summary>
    private void Rate(int bytes)
    {
        var elapsed = time.GetElapsedTime(_ratedAt);
        _ratedAt = time.GetTimestamp();
        _rate = _rate * Math.Exp(-elapsed / RateWindow) + bytes / RateWindow.TotalSeconds;
    }

    private readonly record struct Wait(long Since, TimeSpan Delay);

    /// <param name="IsPushOpen">Whether the push that had the trouble is still unfinished.</param>
    private sealed record PastTrouble(LaneState State, Fault Fault, long EndedAt, bool IsPushOpen);
}
