namespace Weir.Node.Collect.ContainerLogs;

/// <summary>A container's state as the engine reports it. Times are Unix nanoseconds, or 0 for never.</summary>
internal sealed record InspectedRun(bool IsRunning, long Started, long Finished);

internal enum RunState : byte
{
    /// <summary>No run is being read: there was none, or the last one is complete.</summary>
    Idle,

    /// <summary>The log may have unread lines.</summary>
    Unread,

    /// <summary>The server has ended the last response normally, and no request has failed since.</summary>
    Drained,
}

/// <summary>What a tail does between two reads.</summary>
internal enum RunStep : byte
{
    Inspect,
    Follow,

    /// <summary>Reads the log again at once, because the last response may have ended before the last line. The
    /// container is not inspected first: with <c>--rm</c>, the inspection would block until the container and its log
    /// are gone.</summary>
    Reread,

    /// <summary>Reads the log of a stopped container.</summary>
    Confirm,

    /// <summary>Waits briefly, because the log of a running container has ended with nothing new.</summary>
    Pause,

    /// <summary>Reports that the log of a running container brings only an error.</summary>
    Fail,

    /// <summary>Stores that the run was read completely.</summary>
    Complete,

    WaitForStart,

    /// <summary>Ends the tail of a removed container, and reports any lines that may be lost.</summary>
    End,
}

/// <summary>The part of <see cref="ReaderMachine"/> that outlasts connections. It tracks which runs of a container
/// (from a start to the exit) were read to their end. A response can complete only the runs that had started before its
/// request was sent.</summary>
/// <remarks>Any thread may call <see cref="NoteStarted"/>. A pod's tail does not use <see cref="Step"/>, and derives
/// its steps from the pod's status.</remarks>
internal sealed class RunMachine
{
    private long _announced; // the time of a start event that arrived after the last read began, or 0
    private long _awaited; // the time of the container start that triggered this read, or 0
    private long _coveredUntil; // the last response covered all runs started up to this time
    private RunStep _lastRead = RunStep.Inspect;

    public RunState State { get; private set; }

    public RunStep Step { get; private set; }

    /// <summary>The result of the last inspection that found the container.</summary>
    public InspectedRun Status { get; private set; } = new(IsRunning: false, 0, 0);

    public LogReadOutcome Outcome { get; private set; }

    /// <summary>The time of a container start that happened after the last log request, or 0 if none is
    /// known.</summary>
    public long UnreadStart
    {
        get
        {
            var announced = Volatile.Read(ref _announced);
            return Covers(announced) ? 0 : announced;
        }
    }

    public bool IsReadToEnd => State == RunState.Drained && UnreadStart == 0;

    public bool Covers(long start) => start <= Volatile.Read(ref _coveredUntil);

    public void NoteStarted(long time) => Volatile.Write(ref _announced, time);

    /// <param name="status">Null if the container is gone.</param>
    /// <param name="isDue">Whether the stopped container's last run should be read and has not been completed.</param>
    public void NoteInspected(InspectedRun? status, bool isDue)
    {
        var lastRead = _lastRead;
        _lastRead = RunStep.Inspect;
        if (status is null)
        {
            BeginRead();
            _coveredUntil = Math.Max(_coveredUntil, _awaited);
            Step = RunStep.End;
            return;
        }

        var isNewRun = status.Started != Status.Started && !Covers(status.Started);
        if (isNewRun && State == RunState.Drained) State = RunState.Unread;
        // A run is complete only if a request after its end has returned nothing new.
        var isConfirmed = lastRead == RunStep.Confirm && status.Finished == Status.Finished;
        var hasRead = lastRead != RunStep.Inspect;
        Status = status;
        if (status.IsRunning) Step = hasRead && !isNewRun ? FindStepWhileRunning() : RunStep.Follow;
        else if (isConfirmed) Step = RunStep.Complete;
        else Step = hasRead || isDue ? RunStep.Confirm : RunStep.WaitForStart;
    }

    public void BeginRead()
    {
        _awaited = Interlocked.Exchange(ref _announced, 0);
        if (!Covers(_awaited)) State = RunState.Unread;
    }

    public void NoteOpened(long requestedAt)
    {
        State = RunState.Unread;
        Volatile.Write(ref _coveredUntil, Math.Max(requestedAt, _awaited));
    }

    public void NoteDrained() => State = RunState.Drained;

    public void NoteUnread() => State = RunState.Unread;

    public void NoteRead(LogReadOutcome outcome, LogTraits traits)
    {
        var mayLackEnd = Step == RunStep.Follow && traits.EndsEarly && outcome != LogReadOutcome.Failed;
        // These responses do not prove that the log was read to its end. For example, Podman polls the file every 250
        // ms, and stops early if it is gone.
        if (mayLackEnd || traits.DropsLinesAfterExit) State = RunState.Unread;
        Outcome = outcome;
        _lastRead = Step;
        if (mayLackEnd) Step = RunStep.Reread;
        else if (Step != RunStep.Confirm || outcome != LogReadOutcome.More) Step = RunStep.Inspect;
    }

    public void NoteCompleted()
    {
        State = RunState.Idle;
        Step = RunStep.WaitForStart;
    }

    /// <summary>Chooses the step after a wait. If a start event has arrived, the log is followed without inspecting the
    /// container first, because a container with <c>--rm</c> may remove itself and its log in the meantime.</summary>
    /// <returns>Whether a start event has arrived.</returns>
    public bool TryAnswerStart()
    {
        var isStarted = Volatile.Read(ref _announced) > 0;
        Step = isStarted ? RunStep.Follow : RunStep.Inspect;
        return isStarted;
    }

    /// <param name="isBeingRemoved">Whether the request failed because the container is being removed, so that no
    /// further run can follow.</param>
    public void NoteFailed(bool isBeingRemoved)
    {
        if (!isBeingRemoved && State == RunState.Drained) State = RunState.Unread;
        _lastRead = RunStep.Inspect;
        Step = RunStep.Inspect;
    }

    private RunStep FindStepWhileRunning() => Outcome switch
    {
        LogReadOutcome.More => RunStep.Follow,
        LogReadOutcome.Failed => RunStep.Fail,
        _ => RunStep.Pause,
    };
}
