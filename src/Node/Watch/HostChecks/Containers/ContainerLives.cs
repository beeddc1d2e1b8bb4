using Weir.Node.Collect.Docker;
using Weir.Node.Watch.HostChecks.Model;
using Weir.Protocol.Cluster;
using ContainerListResponse = Docker.DotNet.Models.ContainerListResponse;
using Message = Docker.DotNet.Models.Message;

namespace Weir.Node.Watch.HostChecks.Containers;

/// <summary>Keeps the containers of an <see cref="EngineRecord"/> up to date, from the engine's events and from polls
/// of its container list. It uses no I/O and no clock. Not thread-safe.</summary>
internal sealed class ContainerLives(EngineRecord record)
{
    public const int ContainersMax = 4096;

    /// <summary>A container that finishes by itself within this time is a job, even just before a shutdown.</summary>
    private const long JobMsMax = 10 * TimeSpan.MillisecondsPerMinute;

    private readonly ServiceHistory _services = new(record);
    private readonly ServiceEvents _events = new(record);

    /// <summary>The containers that have had an event since the current poll began. The poll's result is outdated for
    /// them.</summary>
    private readonly HashSet<string> _changed = [];

    /// <summary>The containers that this connection found stopped, apparently by a shutdown.</summary>
    private readonly List<ContainerRecord> _shutDown = [];

    private long _lookedAt;
    private bool _isPodman;

    public PlannedStops Stops { get; } = new(record);

    public RemovedContainers Removed { get; } = new(record);

    /// <summary>Starts a poll. Call this before the containers are listed.</summary>
    public void BeginLook(long now)
    {
        _changed.Clear();
        _lookedAt = now;
    }

    /// <returns>The ids of the containers to inspect: those whose phase the list and the record do not settle, and on
    /// Docker those whose health is still "starting".</returns>
    public List<string> ListUnclear(EngineLook look)
    {
        var unclear = look.Containers.Where(listed => IsUnclear(listed, look)).ToList();
        var mayHaveRestarted = look.IsFirst && unclear.Exists(listed => PhaseRules.WasUp(Find(listed.ID)));
        if (mayHaveRestarted) unclear.AddRange(look.Containers.Where(DockerAnswers.IsRunning).Reverse());
        // Only the details show whether a health check has run, and when the first one is due.
        if (!look.IsPodman) unclear.AddRange(look.Containers.Where(ContainerShortfalls.IsAwaitingHealth));
        return [.. unclear.Select(listed => listed.ID).Distinct()];
    }

    public void TakeLook(EngineLook look)
    {
        _isPodman = look.IsPodman;
        Replacements.NoteWaits(record, look.At);
        if (look.IsFirst)
        {
            _shutDown.Clear();
            Stops.Clear();
        }

        var gone = record.Containers.Keys.Except(look.Containers.Select(listed => listed.ID)).Except(_changed).ToList();
        foreach (var id in gone) Removed.Remove(id, look.At, _isPodman);
        // Go through the list in reverse, so that the newest running container comes last and sets the version of its
        // service.
        foreach (var listed in look.Containers.Reverse().Where(listed => !_changed.Contains(listed.ID)))
            TakeListed(listed, look);
        var hasReturned = record.Containers.Values.Any(container =>
            container.Phase is ContainerPhase.Lost or ContainerPhase.ShutDown && container.PhaseSince == look.At);
        foreach (var container in record.Containers.Values)
        {
            if (hasReturned) container.FirstStartAt = 0;
            if (container.FirstStartAt == 0 && container.IsUp()) container.FirstStartAt = look.At;
        }

        if (record.Since == 0) record.Since = look.At;
        record.LeftAt = 0;
        Update(look.At);
    }

    /// <summary>Records that the engine replayed the last known event. Docker keeps events only in memory, so this
    /// proves that it has not restarted.</summary>
    public void NoteSameEngine()
    {
        foreach (var container in _shutDown.Where(container => container.Phase == ContainerPhase.ShutDown))
            container.Phase = ContainerPhase.Stopping;
        _shutDown.Clear();
    }

    /// <summary>Whether <see cref="Take"/> needs the container's details with this event.</summary>
    public bool NeedsDetails(ClassifiedEvent classified)
    {
        if (classified.Message.Action != "start") return false;
        var known = Find(classified.Message.GetContainerId());
        return known is null || !known.HasRun || known.HasHealthCheck;
    }

    /// <returns>Whether the event is relevant to the record, so that the caller should save the record.</returns>
    public bool Take(ClassifiedEvent classified, ContainerDetails? details, long at)
    {
        var message = classified.Message;
        var id = message.GetContainerId();
        var owner = ContainerOwner.Find(message);
        var known = Find(id);
        Replacements.NoteWaits(record, at);
        switch (message.Action)
        {
            case "create" when known is null:
                Replacements.NoteDependencies(GetOrAdd(id, owner, at), message.Actor?.Attributes);
                break;
            case "start":
                Stops.Forget(id);
                TakeStart(GetOrAdd(id, owner, at), message, details, at);
                break;
            case "die":
                TakeExit(GetOrAdd(id, owner, at), classified, at);
                break;
            case "stop" when known is not null:
                Stops.NoteStop(id, at);
                // Record the stop as the reason of the last exit, because a container that is stopped while it waits
                // for its restart sends no further exit event.
                if (known.ExitReason == "finished") known.ExitReason = "stopped";
                if (known.Phase is not (ContainerPhase.Crashed or ContainerPhase.Restarting)) return true;
                SetPhase(known, ContainerPhase.Ended, at);
                break;
            case "kill" when message.FindAttribute("signal") is "1" or "10" or "12": // SIGHUP, SIGUSR1 and SIGUSR2
                known?.WasReloaded = true;
                return true;
            case "health_status: healthy" or "health_status: unhealthy" when known?.PendingSince > 0:
                ContainerShortfalls.NoteState(known, "", at);
                break;
            case "destroy" or "remove":
                Stops.Forget(id);
                Removed.TakeRemoval(message, at, _isPodman);
                break;
            case "prune":
                Removed.TakePrune(message, at);
                return true;
            default:
                return message.Action is "oom" or "stop";
        }

        ServiceRoles.NoteDependencies(record, owner.Project, message.Actor?.Attributes);
        if (_changed.Count >= ContainersMax) _changed.Clear();
        _changed.Add(id);
        Update(at);
        return true;
    }

    /// <summary>Schedules the next poll. Polls are needed because Docker has no event for its own shutdown, and none
    /// for a failed start.</summary>
    /// <returns>When the engine has to be polled; null if nothing needs confirmation.</returns>
    public long? FindNextLook() => record.Containers.Values.Min(container => container.Phase switch
    {
        ContainerPhase.Stopping => container.PhaseSince + PhaseRules.ConfirmAfterMs,
        ContainerPhase.Created when IsAwaited(container) =>
            Math.Max(container.PhaseSince, _lookedAt) + PhaseRules.ConfirmAfterMs,
        // Before a container that does not work becomes a finding, a poll has to confirm its state. It may have been
        // paused in the meantime, and Weir does not subscribe to pause events.
        _ when container.PendingSince > 0 && container.MayBeService() => GetConfirmationAt(container),
        _ => (long?)null,
    });

    private static void SetPhase(ContainerRecord container, ContainerPhase phase, long at)
    {
        container.Phase = phase;
        container.PhaseSince = at;
        container.StartError = "";
        container.IsStopPlanned = false;
        container.IsReplacement = false;
        ContainerShortfalls.NoteState(container, "", at);
    }

    /// <returns>When to poll for a container that has a <see cref="ContainerRecord.PendingState"/>: shortly before its
    /// finding is due, and then once a minute.</returns>
    private long GetConfirmationAt(ContainerRecord pending)
    {
        var dueAt = pending.PendingSince + (long)HostCheckLimits.ShortfallAfter.TotalMilliseconds;
        return Math.Max(dueAt - PhaseRules.ConfirmAfterMs, _lookedAt + TimeSpan.MillisecondsPerMinute);
    }

    private void Update(long at)
    {
        _services.Update(at);
        Removed.Update(at);
        Replacements.Update(record);
    }

    private ContainerRecord? Find(string id) => record.Containers.GetValueOrDefault(id);

    private bool IsAwaited(ContainerRecord created) => created.MayBeService()
        && record.Expects(created) && _lookedAt - created.PhaseSince < ServiceHistory.ReplacementWithinMs;

    private bool IsUnclear(ContainerListResponse listed, EngineLook look)
    {
        var known = Find(listed.ID);
        var owner = ContainerOwner.Find(listed);
        if (listed.State == "created")
            return known is null || (known.Phase == ContainerPhase.Created && (!look.IsFirst || IsAwaited(known)));
        if (known?.HasRun != true && record.Services.ContainsKey(owner.Key.Path)) return true;
        if (listed.IsRunning() || owner.Kind is OwnerKind.ComposeRun or OwnerKind.Swarm) return false;
        if (known is null) return listed.GetExitCode() != "0";
        return PhaseRules.WasUp(known) || known.ExitCode != listed.GetExitCode()
            || (known.Phase == ContainerPhase.Crashed && !known.LacksRestartPolicy);
    }

    private void TakeListed(ContainerListResponse listed, EngineLook look)
    {
        var isNew = Find(listed.ID) is null;
        var container = GetOrAdd(listed.ID, ContainerOwner.Find(listed), look.At);
        if (isNew) container.CreatedAt = listed.Created.ToMoment().ToUnixTimeMilliseconds();
        if (container.RunStartedAt == 0) container.RunStartedAt = listed.Created.ToMoment().ToUnixTimeMilliseconds();
        var details = look.Details.GetValueOrDefault(listed.ID);
        if (details is not null) container.LacksRestartPolicy = !details.HasRestartPolicy();
        container.PhaseSince = Math.Min(container.PhaseSince, look.At); // the clock can be set back
        container.Version ??= Deploys.CreateVersion(listed.Image, listed.ImageID, listed.Labels);
        var phase = PhaseRules.Decide(container, listed, look, record.LeftAt);
        var code = listed.GetExitCode();
        // A server's new container has started and exited with 0 without Weir seeing either event. It is unknown
        // whether someone stopped it or it ended by itself.
        if (phase == ContainerPhase.Ended && container.Phase == ContainerPhase.Created && code == "0"
            && ServiceRoles.IsServer(record, container))
            phase = ContainerPhase.Unexplained;
        ServiceRoles.NoteDependencies(record, container.Project, listed.Labels);
        var isUnseenExit = !listed.IsRunning() && (container.IsUp() || code != container.ExitCode);
        if (isUnseenExit)
        {
            container.ExitCode = code;
            container.ExitReason = "";
            container.ExitAt = 0;
        }

        if (phase != container.Phase)
        {
            // When a poll confirms a stop, keep the time of the exit instead of the poll's time. OutageRules uses it to
            // decide whether the stop came after the crash of another replica.
            var isConfirmed = container.Phase == ContainerPhase.Stopping && phase == ContainerPhase.Ended;
            SetPhase(container, phase, isConfirmed ? container.PhaseSince : look.At);
            if (isConfirmed) ServiceRoles.NoteEnd(record, container);
            if (phase == ContainerPhase.ShutDown) _shutDown.Add(container);
            if (phase == ContainerPhase.FailedToStart) container.StartError = ContainerConditions.GetCause(details);
        }

        ContainerShortfalls.NoteListed(container, listed, look);
        Replacements.NoteDependencies(container, listed.Labels);
        if (container.IsUp()) _services.NoteRunning(container, look.At);
        if (container.HasRun || listed.State == "created") return;
        container.HasRun = true;
        var version = Deploys.CreateVersion(details?.Config?.Image ?? listed.Image, listed.ImageID, listed.Labels);
        var startedAt = details?.RestartCount == 0 ? details.GetStartedAt() : listed.Created.ToMoment();
        _services.NoteFirstStart(container, version, Math.Min(startedAt.ToUnixTimeMilliseconds(), look.At));
    }

    private void TakeStart(ContainerRecord container, Message start, ContainerDetails? details, long at)
    {
        const long EventDelayMsMax = 10_000;
        SetPhase(container, ContainerPhase.Running, at);
        ContainerRuns.NoteStart(record, container);
        container.WasReloaded = false;
        container.HasHealthCheck |= !_isPodman && details?.State?.Health?.Status?.Length > 0;
        if (container.HasHealthCheck) ContainerShortfalls.NoteState(container, ContainerShortfalls.AwaitingHealth, at);
        ContainerShortfalls.NoteFirstCheck(container, details, at);
        if (container.FirstStartAt == 0) container.FirstStartAt = at;
        // Use the container's own start time, because it can log before the engine reports the start. A delay of 10 s
        // or more is taken as clock skew, and ignored.
        var delayMs = at - details?.GetStartedAt().ToUnixTimeMilliseconds();
        var startedAt = delayMs is > 0 and < EventDelayMsMax ? at - delayMs.Value : at;
        _services.NoteRunning(container, startedAt);
        if (container.ExitAt > 0) _events.NoteRestart(container, start, at);
        if (details is null || container.HasRun) return;
        container.HasRun = true;
        container.LacksRestartPolicy = !details.HasRestartPolicy();
        var version = Deploys.CreateVersion(details.Config?.Image, details.Image, start.Actor?.Attributes);
        container.Version = version;
        _services.NoteFirstStart(container, version, startedAt);
    }

    private void TakeExit(ContainerRecord container, ClassifiedEvent exit, long at)
    {
        if (exit.IsCertainCrash) container.LacksRestartPolicy = !exit.HasRestartPolicy;
        var phase = exit.IsCertainCrash ? ContainerPhase.Crashed : ContainerPhase.Stopping;
        // Only a short run that finishes counts as a job. A server also exits with 0, without a signal from the engine,
        // if systemd stops it during a shutdown.
        var isJob = exit.Verdict == ExitVerdict.Finished && at - container.PhaseSince < JobMsMax;
        SetPhase(container, container.MayBeService() && !isJob ? phase : ContainerPhase.Ended, at);
        container.IsInCrashLoop = exit.HasRestartPolicy && CrashLoop.IsInWindow(container.ExitAt, at);
        container.ExitAt = at;
        container.ExitCode = exit.Message.GetExitCode();
        container.ExitReason = exit.Verdict switch
        {
            ExitVerdict.Intended => "stopped",
            ExitVerdict.Finished => "finished",
            ExitVerdict.OutOfMemory => "out_of_memory",
            _ => "crashed",
        };
        if (exit.Verdict is ExitVerdict.Crashed or ExitVerdict.OutOfMemory) _services.NoteCrash(container, at);
        ContainerRuns.NoteExit(record, container, exit.Message);
        ServiceRoles.NoteExit(record, container);
        if (isJob || exit.Verdict == ExitVerdict.Intended) ServiceRoles.NoteEnd(record, container);
        _services.NoteExit(container, at);
        _events.NoteExit(container, exit, at);
    }

    private ContainerRecord GetOrAdd(string id, ContainerOwner owner, long now)
    {
        var all = record.Containers;
        if (!all.TryGetValue(id, out var container))
        {
            if (all.Count >= ContainersMax)
                all.Remove(all.MinBy(known => known.Value.Phase != ContainerPhase.Ended).Key);
            container = new ContainerRecord { PhaseSince = now, CreatedAt = now };
            all[id] = container;
            record.Removed.Remove(id); // the container may be recorded as removed if its events are being replayed
        }

        // Update the names each time, because Compose creates a replacement container under a temporary name.
        container.Kind = owner.Kind;
        container.Project = owner.Project;
        container.Service = owner.Service;
        container.Name = owner.Container;
        return container;
    }
}
