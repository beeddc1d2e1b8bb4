using System.Net;
using Weir.Node.Collect.ContainerLogs;
using Weir.Node.Collect.Sources;
using Weir.Protocol.Batches;
using Weir.Protocol.Docker;
using Weir.Protocol.Time;
using Weir.Routing.Delivery.Ledger;
using Weir.Routing.Foundation.Faults;
using Weir.Routing.Foundation.Loops;
using Weir.Routing.Foundation.Ports;
using Weir.Routing.Pipeline.Components;

namespace Weir.Node.Collect.Docker;

/// <summary>The state and services that all tails of one <c>loki.source.docker</c> share.</summary>
/// <param name="Receivers">Returns the current receivers. It is called once for each batch.</param>
/// <param name="WatchedSince">When the component first ran. Containers that stopped earlier and have no position are
/// not read.</param>
/// <param name="Legacy">The positions of Promtail or Alloy to resume from, or null if there are none.</param>
internal sealed record TailContext(
    IComponentHost Host, DockerEngine Engine, ISourcePositions Positions, DockerMetrics Metrics,
    Func<IReadOnlyList<ILogsReceiver>> Receivers, DateTimeOffset WatchedSince, string OwnId,
    LegacyPositions? Legacy = null) : LogContext(Host, Positions, Receivers, OwnId)
{
    /// <summary>If the clock was set back, containers that stopped up to this long before the component started are
    /// still read.</summary>
    private static readonly TimeSpan LookBack = TimeSpan.FromHours(1);

    private readonly long _startedAt = Host.Time.GetTimestamp();

    internal override OpenLogs Logs { get; } = new(Host, Positions, Losses.ContainerLogRemoved);

    /// <summary>False if Weir runs beside an application, whose lines are in the same container's log.</summary>
    internal bool IsMainProcess { get; init; } = OwnContainer.IsMainProcess();

    /// <summary>When this run of the component began, by the present clock.</summary>
    internal DateTimeOffset StartedAt => Host.Time.GetUtcNow() - Host.Time.GetElapsedTime(_startedAt);

    /// <summary>Whether a container that stopped at <paramref name="finished"/> stopped after the component first
    /// ran.</summary>
    internal bool IsWatched(DateTimeOffset finished)
    {
        var now = Host.Time.GetUtcNow();
        var started = StartedAt;
        var isClockSetBack = WatchedSince > started.AddSeconds(1);
        return finished >= WatchedSince || (isClockSetBack && finished >= started - LookBack && finished <= now);
    }

    internal override async Task<HttpResponseMessage?> OpenLogAsync(
        string id, LogTraits traits, LogRequest request, CancellationToken cancel)
    {
        var isPodmanTerminal = traits.Server == LogServer.Podman && traits.IsTerminal;
        var framed = isPodmanTerminal ? await Engine.TryOpenFramedLogAsync(id, request, cancel) : null;
        return framed ?? await Engine.OpenLogAsync(id, request, cancel);
    }

    internal override async Task<LogFormat> ReadFormatAsync(
        string id, LogTraits traits, HttpResponseMessage log, CancellationToken cancel)
    {
        var origin = new LogOrigin(DockerEngine.IsPodman(log) ? LogServer.Podman : LogServer.Docker);
        if (origin.Server == LogServer.Docker && !traits.IsTerminal) return new LogFormat(origin, IsRaw: false);
        // Inspect after opening the log, so that the log has no run later than the one that the engine reports.
        var started = (await Engine.InspectAsync(id, cancel))?.GetStartedAt();
        if (started > DateTimeOffset.UnixEpoch) origin = origin with { Started = UnixNanoseconds.Of(started.Value) };
        return new LogFormat(origin, traits.IsTerminal && !DockerEngine.IsFramed(log));
    }

    internal override async Task<bool> IsRunningAsync(string id, LogOrigin run, CancellationToken cancel)
    {
        try
        {
            if (await Engine.InspectAsync(id, cancel) is not { State.Running: true } details) return false;
            var started = details.GetStartedAt();
            return started <= DateTimeOffset.UnixEpoch || UnixNanoseconds.Of(started) <= run.Started;
        }
        catch (IOException)
        {
            return false; // the caller then reads without following, which is always safe
        }
    }

    internal override async Task<bool> IsGoneAsync(string id, string name, CancellationToken cancel) =>
        await Engine.InspectAsync(id, cancel) is null;

    /// <summary>Whether the removed container ran an earlier instance of Weir, judged by having the name of Weir's own
    /// container. Compose reuses the name when it replaces a container.</summary>
    internal override async Task<bool> WasWeirAsync(string name, CancellationToken cancel)
    {
        if (OwnId.Length == 0 || !IsMainProcess) return false;
        var own = await Engine.InspectAsync(OwnId, cancel);
        return own?.Name == $"/{name}";
    }

    internal override void Count(in LineOutcomes counts) => Metrics.Add(counts);
}

/// <summary>Reads the log of one container from its last committed position, across restarts of the
/// container.</summary>
/// <remarks>It does the I/O that <see cref="RunMachine"/> asks for.</remarks>
/// <param name="changed">Called when <see cref="ContainerProgress.Problem"/> has changed.</param>
internal sealed class ContainerTail(TailContext context, string id, string name, TailTarget target, Action changed)
{
    /// <summary>How often a stopped container is inspected, in case its start event was missed.</summary>
    public static readonly TimeSpan LookInterval = TimeSpan.FromMinutes(1);

    private static readonly TimeSpan RetryDelayMin = TimeSpan.FromMilliseconds(250);
    private static readonly TimeSpan RestartPause = TimeSpan.FromSeconds(2);
    private static readonly Backoff Retries = new(RetryDelayMin, TimeSpan.FromSeconds(15));

    private readonly SourceKey _source = new(context.Host.Id, id);
    private readonly Signal _wake = new();
    private readonly ContainerProgress _progress = new(id, name, target.Labels, context.Host.Time, changed);
    private readonly Lock _labelling = new();
    private TailTarget _target = target;
    private volatile bool _finishing;
    private ContainerDetails? _details; // from the last inspection that found the container

    public string Id => id;

    /// <summary>Whether the container has been removed.</summary>
    public bool IsGone { get; private set; }

    public TailStatus Status => _progress.Status;

    internal ContainerProgress Progress => _progress;

    internal RunMachine Runs => _progress.Runs;

    private bool KeepsNoLog => _details?.HostConfig?.LogConfig?.Type == "none";

    /// <summary>Lines that are read from now on get the labels of this target.</summary>
    public void Label(TailTarget next)
    {
        lock (_labelling)
        {
            _target = next;
            _progress.Labels = _details is null || next.Complete is null ? next.Labels : next.Complete(_details);
        }
    }

    /// <summary>Ends the tail's current wait, so that it checks the container immediately.</summary>
    public void Wake() => _wake.Set();

    /// <summary>Sets whether the tail ends once the container has stopped and its log is read to the end.</summary>
    public void Finish(bool finishing)
    {
        if (_finishing == finishing) return;
        _finishing = finishing;
        if (finishing) _wake.Set();
    }

    /// <summary>Runs until the container is removed, the tail finishes after <see cref="Finish"/>, or it is
    /// cancelled.</summary>
    public async Task RunAsync(CancellationToken cancel)
    {
        var log = context.Host.Events.Log;
        log.Write(LogSeverity.Debug, _source.Component, "container log reader started",
            new("container", name), new("id", id), new("labels", _progress.Labels.Stdout ?? _progress.Labels.Stderr));
        try
        {
            await context.Host.Supervisor.CreateChild(name, "container", $"{_source.Component}/{id}")
                .RunAsync(RunOnceAsync, RestartPolicy.Forever, cancel);
            _progress.State = "ended";
        }
        finally
        {
            var reason = IsGone ? "the container was removed"
                : _finishing ? "the container has stopped"
                : "the container is no longer a target, or the source is stopping";
            log.Write(LogSeverity.Debug, _source.Component, "container log reader ended",
                new("container", name), new("id", id), new("reason", reason));
        }
    }

    private async Task RunOnceAsync(CancellationToken cancel)
    {
        var position = await context.Positions.ResumeAsync(_source, cancel);
        // Treat the log as unread: if this is a restart after a fault, lines may have been read but never delivered.
        Runs.NoteFailed(isBeingRemoved: false);
        var place = position is null ? StartOf() : ContainerPlace.Of(position);
        await using var output = new LogOutput(context, _progress, place);
        await TailAsync(new LogReader(context, _progress, output), output, cancel);
    }

    private ContainerPlace StartOf()
    {
        if (context.Legacy?.FindCursor($"cursor-{id}") is not { } cursor
            || ContainerPlace.OfSeconds(cursor) is not { } place) return ContainerPlace.Start;
        context.Metrics.LegacyPositions.Increment();
        return place;
    }

    private async Task TailAsync(LogReader reader, LogOutput output, CancellationToken cancel)
    {
        for (var failures = 0; ;)
        {
            try
            {
                switch (Runs.Step)
                {
                    case RunStep.Inspect:
                        await InspectAsync(output.Lines.Place, cancel);
                        break;
                    case RunStep.Follow or RunStep.Reread or RunStep.Confirm:
                        await ReadAsync(reader, cancel);
                        break;
                    case RunStep.Fail:
                        throw new IOException(reader.Error);
                    case RunStep.Complete:
                        await CompleteAsync(output, cancel);
                        break;
                    case RunStep.Pause or RunStep.WaitForStart:
                        failures = 0;
                        if (!await TryWaitAsync(cancel)) return;
                        break;
                    case RunStep.End:
                        if (Runs.State == RunState.Unread) OpenLog();
                        _progress.ClearProblem();
                        IsGone = true;
                        await output.EndAsync(LogEnd.Gone, cancel);
                        return;
                }
            }
            catch (IOException fault)
            {
                Runs.NoteFailed(IsBeingRemoved(fault));
                // The container is being removed, so no more lines will come. Release the lines that stages still hold.
                if (IsBeingRemoved(fault)) await output.EndAsync(LogEnd.RunEnded, cancel);
                await RetryAsync(fault, Retries.Delay(++failures), cancel);
            }
        }
    }

    private async Task InspectAsync(ContainerPlace place, CancellationToken cancel)
    {
        if (await context.Engine.InspectAsync(id, cancel) is not { } details)
        {
            Runs.NoteInspected(status: null, isDue: false);
            return;
        }

        lock (_labelling)
        {
            _details = details;
            Label(_target);
        }

        var finishedAt = details.GetFinishedAt();
        var status = new InspectedRun(
            details.State?.Running == true, ToUnix(details.GetStartedAt()), ToUnix(finishedAt));
        var isWanted = place != ContainerPlace.Start || context.IsWatched(finishedAt);
        Runs.NoteInspected(status, isWanted && details.State?.Status != "created" && place.Finished != status.Finished);

        static long ToUnix(DateTimeOffset time) => time > DateTimeOffset.UnixEpoch ? UnixNanoseconds.Of(time) : 0;
    }

    private async Task ReadAsync(LogReader reader, CancellationToken cancel)
    {
        _progress.State = "following";
        OpenLog(); // record the log as open first, so that a removal before the request is reported
        var traits = Describe(_details!);
        Runs.NoteRead(await reader.ReadAsync(traits, AcceptGap, cancel), traits);

        bool AcceptGap(LogGap gap)
        {
            context.Logs.ReportGap(id, gap);
            return true;
        }
    }

    private async Task CompleteAsync(LogOutput output, CancellationToken cancel)
    {
        if (Runs.Outcome == LogReadOutcome.Failed)
            context.Logs.ReportGap(id, new LogGap(output.Sent.Latest, Runs.Status.Finished, GapCause.Unverified));
        await output.EndAsync(LogEnd.Complete, cancel, Runs.Status.Finished);
        Runs.NoteCompleted();
    }

    /// <returns>False if the tail should end because of <see cref="Finish"/>.</returns>
    private async Task<bool> TryWaitAsync(CancellationToken cancel)
    {
        _progress.State = "waiting";
        _progress.ClearProblem();
        if (Runs.TryAnswerStart()) return true;
        if (_finishing && !Runs.Status.IsRunning) return false;
        // Docker reports a container as running while it waits for a restart. Pause longer then, because the start
        // event ends the pause.
        var pause = _details?.State?.Status == "restarting" ? RestartPause : RetryDelayMin;
        await _wake.WaitAsync(Runs.Status.IsRunning ? pause : LookInterval, context.Host.Time, cancel);
        Runs.TryAnswerStart();
        return true;
    }

    private void OpenLog()
    {
        if (_progress.IsWanted && !KeepsNoLog) context.Logs.Open(id, name);
    }

    private LogTraits Describe(ContainerDetails details)
    {
        var engine = context.Engine.Kind;
        var driver = details.HostConfig?.LogConfig;
        var isPodman = engine == EngineKind.Podman;
        var isOld = engine == EngineKind.DockerBefore23;
        var hasFiles = driver?.Type != "journald";
        return new LogTraits(isPodman ? LogServer.Podman : LogServer.Docker, IsTerminal: details.Config?.Tty == true)
        {
            Rotates = driver?.Rotates == true,
            FileBytes = driver?.GetFileBytes() ?? 0,
            HasNoSizeLimit = driver?.HasNoSizeLimit == true,
            MissesEarlyRotation = isOld,
            EndsEarly = isOld,
            ScansFromStart = !isPodman && hasFiles,
            FiltersOnlyStart = !isPodman && !isOld,
            ConfusesCompressedFiles = isOld && driver?.IsCompressed() == true,
            AtDamage = engine switch
            {
                EngineKind.Docker when hasFiles => DamageResponse.SkipFile,
                EngineKind.DockerBefore23 when driver?.Type == "json-file" => DamageResponse.SkipRecords,
                _ => DamageResponse.Error,
            },
            PredatesReader = details.Created.ToMoment() < context.StartedAt,
            RemovesItself = details.HostConfig?.AutoRemove == true,
            DropsLinesAfterExit = isPodman && hasFiles,
            IsFinite = isPodman && Runs.Step == RunStep.Confirm,
        };
    }

    /// <summary>The engine answers 409 while it removes a container, which can take minutes.</summary>
    private static bool IsBeingRemoved(IOException fault) =>
        fault is DockerException { Status: HttpStatusCode.Conflict };

    private async Task RetryAsync(IOException fault, TimeSpan delay, CancellationToken cancel)
    {
        var problem = DockerFailures.ClassifyLog(fault, name);
        // A logging driver that does not support reading (none, syslog, …) will not recover, so retry rarely.
        var isUnreadable = problem.Kind == DockerFaults.DriverUnreadable;
        var isPermanent = problem.Kind != DockerFaults.LogUnreadable || fault.InnerException is TimeoutException;
        if (_finishing && IsBeingRemoved(fault)) _progress.ClearProblem();
        else if (!KeepsNoLog) _progress.NoteFailure(problem, isPermanent);
        context.Metrics.Reconnections.Increment();
        if (_progress.LastError != fault.Message)
        {
            context.Host.Events.Log.Write(isUnreadable ? LogSeverity.Warn : LogSeverity.Info, _source.Component,
                "cannot read container logs; retrying", new("container", name), new("id", id),
                new("error", fault.Message));
        }

        (_progress.State, _progress.LastError) = ("reconnecting", fault.Message);
        await _wake.WaitAsync(isUnreadable ? LookInterval : delay, context.Host.Time, cancel);
    }
}
