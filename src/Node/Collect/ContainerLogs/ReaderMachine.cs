using Weir.Protocol.Docker;
using Weir.Protocol.Time;

namespace Weir.Node.Collect.ContainerLogs;

/// <summary>The state machine that decides how one container's log is read. It has no I/O and no clock. A response with
/// <c>follow</c> can silently skip lines, so only a request without <c>follow</c> proves which lines the log
/// has.</summary>
/// <remarks><c>now</c> is our wall clock in Unix nanoseconds, and <c>elapsed</c> is the monotonic clock.</remarks>
/// <param name="spread">From 0 to 1. It differs between containers, so that their checks do not coincide.</param>
/// <seealso href="docs/decisions/0089-container-reader.md"/>
internal sealed class ReaderMachine(double spread, RunMachine runs)
{
    private static readonly TimeSpan CheckDelayMax = TimeSpan.FromMinutes(8);

    /// <summary>A Docker log counts as steady once its lines have kept arriving for this long, with no pause longer
    /// than half of <see cref="SteadyCheckDelay"/>. If a steady log falls silent, it is checked already after that
    /// delay.</summary>
    private static readonly TimeSpan SteadyAfter = TimeSpan.FromSeconds(8);

    private static readonly TimeSpan SteadyCheckDelay = TimeSpan.FromSeconds(5);

    /// <summary>The longest that a newly written line may take to arrive.</summary>
    private static readonly TimeSpan TransferTimeMax = TimeSpan.FromSeconds(10);

    /// <summary>How long a response must stay open to count as a recovery. Servers send status 200 before they open the
    /// log.</summary>
    private static readonly TimeSpan RecoveryTime = TimeSpan.FromSeconds(5);

    private static readonly TimeSpan PollDelayMin = TimeSpan.FromSeconds(1), PollDelayMax = TimeSpan.FromSeconds(10);

    /// <summary>A response that is silent for this long has sent all lines that it found in the log.</summary>
    private static readonly TimeSpan CatchUpPauseMax = TimeSpan.FromSeconds(3);

    private readonly DamageWatch _damage = new();
    private readonly TimeSpan _checkDelay = TimeSpan.FromSeconds(45 + 30 * spread);
    private LogTraits _traits = new(LogServer.Kubelet, IsTerminal: true);
    private LogOpening _opening = new(0, 0, 0, 0);
    private FollowerLag _lag = new(new LogTraits(LogServer.Kubelet, IsTerminal: true));
    private RunLease? _lease;
    private ReaderStep _planned;
    private LogCheck _lastCheck;
    private long _position; // the latest timestamp read; 0 once this connection has reached it
    private long _usualPause; // a shorter gap after the position is no evidence of a loss
    private long _provenUntil; // timestamp jumps up to this time are not checked for skipped lines
    private long _next; // the timestamp of the line that was last passed to Examine
    private long _readAt;
    private bool _isTruncated; // stays set across connections, until a rotation or a container restart
    private bool _isKept; // this connection was kept because no better one was found
    private bool _isFromStart; // nothing was read before this connection
    private bool _wasDrained; // the previous response had reached the end of the log
    private bool _hasProgress; // this read has brought a new line
    private TimeSpan _clockCheckedAt;
    private TimeSpan _silentSince;
    private TimeSpan _steadySince;
    private TimeSpan _checkBegan;
    private TimeSpan _checkTime;

    public ReaderState State { get; private set; }

    public LineDoubt Doubt { get; private set; }

    public ReaderStep Step { get; private set; }

    public bool IsOpen => Step is not (ReaderStep.Close or ReaderStep.Rewind or ReaderStep.Retreat);

    public bool IsTruncated => _isTruncated;

    public bool HasOpened => _opening.RequestedAt > 0;

    /// <summary>When <see cref="TakeStep"/> is due, on the monotonic clock.</summary>
    public TimeSpan DueAt { get; private set; }

    public bool IsHealthy => State is not (ReaderState.Failing or ReaderState.Stalled);

    /// <summary>Whether each line must be passed to <see cref="Examine"/>. False while the reader keeps up, so that its
    /// lines are parsed only once.</summary>
    public bool IsWatching => _position > 0 || _isTruncated || _lag.IsBehind || _lease is not null || _damage.IsEndDue;

    /// <summary>Starts a read, which lasts until a connection is closed without a replacement.</summary>
    public void BeginRead()
    {
        runs.BeginRead();
        _wasDrained = runs.State == RunState.Drained;
        _hasProgress = false;
    }

    /// <summary>Records that a connection was opened, either the first of a read or a replacement.</summary>
    public void NoteOpened(LogOpening opening, LogTraits traits, ContainerPlace place, TimeSpan elapsed)
    {
        if (IsHealthy) State = FirstState;
        // A power cut stops both the container and Weir, so suspect one only if both have restarted since the last line
        // read.
        var mayFollowCut = !HasOpened && traits.PredatesReader && place.Latest < runs.Status.Started;
        _damage.Begin(opening, traits, mayFollowCut ? runs.Status.Started : 0);
        runs.NoteOpened(opening.RequestedAt);
        _isFromStart = place.Resume == 0;
        _opening = opening;
        _traits = traits;
        // After a jump in the timestamps, the last line read may have been the end of a log file, because the server
        // skips only there. If rotation has deleted just that file, the position is gone but no line is missing. So a
        // gap as short as a normal pause of this log does not count as a loss.
        _usualPause = Doubt is LineDoubt.JumpInBurst or LineDoubt.JumpWhileBlocked ? _lag.WindowSpan : 0;
        _lag = new FollowerLag(traits);
        _lease = traits.DropsLinesAfterExit && !traits.IsFinite ? new RunLease(place.IsAtLine) : null;
        _position = place.IsAtLine ? place.Latest : 0;
        // Do not examine the line that caused the reconnection again. It existed before this request, whatever the
        // server's clock says.
        _provenUntil = Math.Max(opening.RequestedAt, Doubt == LineDoubt.None ? 0 : _next);
        _clockCheckedAt = elapsed;
        _isKept = false;
        SetDoubt(LineDoubt.None);
    }

    /// <summary>The server has ended the response.</summary>
    public void NoteResponseEnded()
    {
        if (_damage.IsEndDue) SetDoubt(LineDoubt.EndMissing);
        else Step = ReaderStep.Close;
    }

    /// <summary>Ends the read, also after a broken connection.</summary>
    /// <param name="hasError">The last response had an error in its body.</param>
    public LogReadOutcome EndRead(bool hasError)
    {
        var outcome = LogReadOutcome.Nothing;
        if (_hasProgress || Step is ReaderStep.Rewind or ReaderStep.Retreat) outcome = LogReadOutcome.More;
        else if (hasError || IsOpen) outcome = LogReadOutcome.Failed;
        var hasFailed = outcome == LogReadOutcome.Failed;
        if (Step == ReaderStep.Close)
        {
            if ((!hasFailed || _wasDrained) && State != ReaderState.Polling) runs.NoteDrained();
            _isTruncated = false;
        }

        Doubt = LineDoubt.None;
        if (State != ReaderState.Stalled) State = hasFailed ? ReaderState.Failing : ReaderState.Ended;
        return outcome;
    }

    public void NoteClockSetBack() => Step = ReaderStep.Rewind;

    /// <summary>Checks whether the clock was set back. Call it before using received data, and periodically while the
    /// log is silent.</summary>
    /// <returns>False if the clock was set back to before the request's <c>since</c>. Servers apply that filter to new
    /// lines too, and silently leave them out.</returns>
    public bool CheckClock(long now, TimeSpan elapsed)
    {
        var earliest = now - UnixNanoseconds.Of(elapsed - _clockCheckedAt);
        var serverNow = now + _opening.ServerAhead;
        if (serverNow < _readAt) _provenUntil = Math.Min(_provenUntil, earliest + _opening.ServerAhead);
        _clockCheckedAt = elapsed;
        _readAt = serverNow;
        if (_opening.Since > 0 && earliest < _opening.Since) NoteClockSetBack();
        return Step != ReaderStep.Rewind;
    }

    /// <summary>Examines the next line while <see cref="IsWatching"/>.</summary>
    /// <param name="next">The timestamp of the next line, or 0 if it is unknown.</param>
    public LineDoubt Examine(long next)
    {
        if (next == 0) return LineDoubt.None;
        _next = next;
        if (next <= _position) _position = 0;
        SetDoubt(FindDoubt(next));
        if (Doubt == LineDoubt.FollowerWoke) _isTruncated = false;
        return Doubt;
    }

    /// <summary>Records a line that was not read before.</summary>
    public void NoteLine(long timestamp, int bytes)
    {
        _hasProgress = true;
        _lag.NoteLine(timestamp, bytes, _readAt);
        if (State is ReaderState.Following or ReaderState.Polling) return;
        State = timestamp > _provenUntil && !_lag.IsBehind && !_isTruncated ? ReaderState.Following : FirstState;
    }

    /// <summary>Records how long the reader waited for the pipeline to accept a batch.</summary>
    public void NoteSent(TimeSpan waited, long now) => _lag.NoteSent(waited, now + _opening.ServerAhead);

    /// <summary>Describes the gap at <see cref="ReaderStep.PassGap"/>.</summary>
    public LogGap GetGap() => new(_position, _next, _opening.IsAfterDamage ? GapCause.Damaged : GapCause.PositionGone)
    {
        MayBeCleared = _isTruncated || _next > _opening.RequestedAt || _traits.HasNoSizeLimit,
        UsualPause = _usualPause,
    };

    public void NoteGap(bool isAccepted)
    {
        _position = 0;
        SetDoubt(LineDoubt.None);
        if (!isAccepted) Step = ReaderStep.Retreat;
    }

    /// <summary>Resumes reading after <see cref="ReaderStep.SearchDamage"/> has found no better connection.</summary>
    public void NoteIntact()
    {
        _damage.Dismiss(Doubt);
        SetDoubt(LineDoubt.None);
    }

    /// <summary>Call this when the engine confirms that the container is running. Renews the lease, and releases a line
    /// that <see cref="LineDoubt.MayHaveExited"/> has held back.</summary>
    public void NoteRunning(long askedAt)
    {
        _lease?.Renew(askedAt + _opening.ServerAhead);
        SetDoubt(LineDoubt.None);
    }

    /// <summary>Whether to switch to a new connection. Its first line must be early enough that no unread line is
    /// skipped. Otherwise the old connection is better, because it may still be reading log files that have been
    /// deleted.</summary>
    /// <param name="first">The timestamp of the new connection's first line.</param>
    public bool Prefers(long first) => Doubt switch
    {
        LineDoubt.None => State == ReaderState.Polling || first <= _lag.Last,
        _ => first <= _next,
    };

    /// <summary>Continues with the old connection after no better one was found.</summary>
    /// <param name="first">The timestamp of the first line that the log still has, or 0 if the log cannot be
    /// opened.</param>
    /// <returns>The range in which lines may be missing; null if there is none.</returns>
    public LogGap? Keep(long first)
    {
        var doubt = Doubt;
        _isKept = true;
        SetDoubt(LineDoubt.None);
        if (doubt == LineDoubt.None) return null;
        if (doubt == LineDoubt.FollowerWoke) State = ReaderState.Following;
        _lease = null;
        var isInFirstFile = doubt == LineDoubt.JumpInBurst && _isFromStart && !_lag.MayHaveFilledFile;
        if (isInFirstFile)
        {
            _provenUntil = _next;
            return null;
        }

        _provenUntil = Math.Max(_next, first == 0 ? _readAt : first - 1);
        // A kubelet serves only its newest file, so it is routine that a new connection begins later.
        var isRoutine = doubt == LineDoubt.JumpWhileBlocked && first > 0 && !_lag.IsInBurst;
        return isRoutine ? null : new LogGap(_lag.Last, _provenUntil, GapCause.Unverified);
    }

    /// <summary>Plans the next step when the reader starts to wait for data. Time spent waiting for the pipeline does
    /// not count as silence.</summary>
    public void NoteWaiting(TimeSpan elapsed)
    {
        if (elapsed - _silentSince > SteadyCheckDelay / 2) _steadySince = elapsed;
        _silentSince = elapsed;
        var isSteady = _traits.Server == LogServer.Docker && elapsed - _steadySince >= SteadyAfter;
        if (_damage.IsEndDue) Plan(ReaderStep.SearchDamage, elapsed + CatchUpPauseMax);
        else if (State == ReaderState.Failing) Plan(ReaderStep.Read, elapsed + RecoveryTime);
        else if (MayHaveMissedRotation && _lag.IsInBurst && !_isKept) Plan(ReaderStep.Replace, elapsed + PollDelayMin);
        else if (isSteady && State == ReaderState.Following) Plan(ReaderStep.Check, elapsed + SteadyCheckDelay);
        else PlanCheck(elapsed);
    }

    public ReaderStep TakeStep(TimeSpan elapsed)
    {
        var step = _planned;
        if (step == ReaderStep.SearchDamage) SetDoubt(LineDoubt.EndMissing);
        if (step == ReaderStep.Replace) Step = step;
        if (State == ReaderState.Failing) State = FirstState;
        // The log counts as stalled only if the last check found unread lines or timed out. Any other error may have
        // affected just the check's own request, and the next connection will show whether the log is readable.
        if (step == ReaderStep.Abandon && _lastCheck is LogCheck.HasUnread or LogCheck.TimedOut)
            State = ReaderState.Stalled;
        _checkBegan = elapsed;
        PlanCheck(elapsed);
        return step;
    }

    public void NoteChecked(LogCheck check, TimeSpan elapsed)
    {
        _lastCheck = check;
        _isTruncated |=
            check is LogCheck.TruncatedAndQuiet or LogCheck.TruncatedWithUnread or LogCheck.TruncatedUnverified;
        _checkTime = State == ReaderState.Polling ? elapsed - _checkBegan : TimeSpan.Zero;
        switch (check)
        {
            case LogCheck.Quiet:
                if (State == ReaderState.Stalled) State = FirstState;
                PlanCheck(elapsed);
                break;
            case LogCheck.TruncatedAndQuiet:
                State = ReaderState.Polling;
                PlanCheck(elapsed);
                break;
            case LogCheck.TruncatedWithUnread:
                State = ReaderState.Polling;
                Plan(ReaderStep.Replace, elapsed);
                break;
            default:
                Plan(ReaderStep.Abandon, elapsed + TransferTimeMax);
                break;
        }
    }

    private ReaderState FirstState => _isTruncated ? ReaderState.Polling : ReaderState.CatchingUp;

    private bool MayHaveMissedRotation => State == ReaderState.CatchingUp && _traits.MissesEarlyRotation;

    private void SetDoubt(LineDoubt doubt)
    {
        Doubt = doubt;
        Step = doubt switch
        {
            LineDoubt.None => ReaderStep.Read,
            LineDoubt.PositionGone => ReaderStep.PassGap,
            LineDoubt.MayHaveExited => ReaderStep.RenewLease,
            LineDoubt.EndMissing or LineDoubt.MayBeDamaged => ReaderStep.SearchDamage,
            _ => ReaderStep.Replace,
        };
    }

    private LineDoubt FindDoubt(long next)
    {
        if (_lease?.TryAdmitLine(_readAt) == false) return LineDoubt.MayHaveExited;
        var damage = _damage.Examine(next, _position);
        if (damage != LineDoubt.None) return damage;
        if (_position > 0) return LineDoubt.PositionGone;
        if (next <= _provenUntil) return LineDoubt.None;
        // In a truncated log, a line written after the response began shows that streaming has resumed. A future
        // timestamp does not count: it was written before the clock was set back.
        if (_isTruncated)
            return next > _opening.AnsweredAt && next <= _readAt ? LineDoubt.FollowerWoke : LineDoubt.None;
        if (_lag.IsJumpWhileBlocked(next)) return LineDoubt.JumpWhileBlocked;
        var maySkip = _lag.IsJumpInBurst(next) && (_lag.WasWaiting(next) || MayHaveMissedRotation);
        return maySkip ? LineDoubt.JumpInBurst : LineDoubt.None;
    }

    private void PlanCheck(TimeSpan elapsed)
    {
        var silence = elapsed - _silentSince;
        // Docker cannot tail a truncated log, so each poll scans it twice: for the check, and for the read. Waiting 20
        // times the duration of the check limits the scans to a tenth of the time, unless CheckDelayMax is reached.
        var delay = State == ReaderState.Polling
            ? Clamp(20 * _checkTime, Clamp(silence / 4, PollDelayMin, PollDelayMax), CheckDelayMax)
            : Clamp(silence, _checkDelay, CheckDelayMax);
        Plan(ReaderStep.Check, elapsed + delay);
    }

    private void Plan(ReaderStep step, TimeSpan dueAt)
    {
        _planned = step;
        DueAt = dueAt;
    }

    private static TimeSpan Clamp(TimeSpan value, TimeSpan min, TimeSpan max) =>
        new(Math.Clamp(value.Ticks, min.Ticks, max.Ticks));
}
