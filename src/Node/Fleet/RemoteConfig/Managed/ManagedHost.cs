using Weir.Node.OperatingSystem;
using Weir.Protocol.Cluster;
using Weir.Routing.Cluster.Membership;
using Weir.Routing.Configuration.Diagnostics;
using Weir.Routing.Foundation.Faults;
using Weir.Routing.Foundation.Loops;
using Weir.Routing.Foundation.Ports;
using Weir.Routing.Rollouts;

namespace Weir.Node.Fleet.RemoteConfig.Managed;

/// <summary>The result of planning a revision on a host's own lines.</summary>
/// <param name="Objection">Why the host should not load the revision, for example because it would deliver no lines;
/// null if there is no such reason. <c>weir config apply --yes</c> overrides an objection.</param>
internal sealed record RevisionForecast(Fault? Objection, bool HasLines)
{
    /// <summary>False if the host had no lines that show whether the revision would deliver any.</summary>
    public bool IsConclusive { get; init; } = HasLines;
}

/// <summary>Connects a <see cref="ManagedHost"/> to the running node.</summary>
/// <param name="LoadAsync">Loads <see cref="ManagedHost.File"/>, and returns the errors.</param>
/// <param name="Report">A callback that sends the host's state to the writers.</param>
internal sealed record ManagedNode(
    Func<CancellationToken, Task<IReadOnlyList<string>>> LoadAsync,
    Func<RunRevision, CancellationToken, Task<RevisionForecast>> ForecastAsync, RevisionTrial Trial, Action Report)
{
    /// <summary>Opens the gate at which the sources wait after the start.</summary>
    public required Func<CancellationToken, Task> ReleaseSourcesAsync { get; init; }

    /// <summary>Completes once every writer has refused the connection.</summary>
    public required Task AllWritersRefused { get; init; }
}

/// <summary>Runs the revisions that the writers send. It reverts a faulty one by itself, without any writer.</summary>
internal sealed class ManagedHost(ManagedSettings settings, HostRevisionFiles files, IProcessLog log, TimeProvider time)
    : INodeService
{
    public const string Id = "cluster.revision";

    /// <summary>The faults with which a host declines a revision. They concern only this host, and say nothing about
    /// the revision on others.</summary>
    private static readonly FaultKind[] Refusals =
        [RolloutFaults.StopsDelivery, RolloutFaults.Unreadable, RolloutFaults.PlanFailed];

    private readonly Lock _gate = new();
    private readonly Signal _ordered = new();
    private readonly DateTimeOffset _startedAt = time.GetUtcNow();
    private readonly RevisionWait _wait = new(log, time);
    private volatile RunRevision _loaded = new();
    private RunRevision _good = new();
    private long _goodSinceMs; // when the host changed to the text of _good; 0: unknown
    private long _triedSinceMs; // the same for the revision that is being loaded or tried; 0: none
    private RunRevision? _waiting;
    private (RunRevision Order, CancellationTokenSource Superseded)? _trial;
    private (long Rollout, Fault Fault)? _failure;
    private long _retried; // the rollout that a reload has asked to try again; 0: none
    private RevisionConsent _consent = new();
    private DropWatch? _watch;
    private volatile bool _hadLines;

    /// <summary>The file to run; null for the local configuration.</summary>
    public SourceFile? File => FindFile(_loaded);

    /// <param name="error">Only its first line is kept. The others quote the file, which may contain a secret.</param>
    public static Fault CreateFault(FaultKind kind, string error) => kind.Create().With("error", error.Split('\n')[0]);

    /// <summary>Selects the last good revision. Call it before the node starts.</summary>
    public void Restore()
    {
        try
        {
            _consent = files.ReadConsent();
            (_good, _goodSinceMs) = files.ReadGood();
            _loaded = _good;
            // Check the stored revision again, because signatures may have become required after it was stored.
            if (FindRejection(_good) is { } rejection) AbandonStored(rejection);
        }
        catch (Exception unreadable) when (unreadable is IOException or UnauthorizedAccessException)
        {
            log.Write(LogSeverity.Error, Id, "cannot read the stored revision; the writers will send it again",
                new LogField("error", unreadable.Message));
        }
    }

    /// <summary>Falls back to the local configuration at the start, so that the host can still receive a fix.</summary>
    public void AbandonStored(string error)
    {
        Fail(_good.Rollout, CreateFault(RolloutFaults.NotLoaded, error).With("stored", true));
        lock (_gate)
        {
            _loaded = _good = new RunRevision();
            _goodSinceMs = 0;
        }
    }

    /// <summary>Forgets a failure, so that the coordinator sends the revision and the host tries it again.</summary>
    public void Retry()
    {
        lock (_gate)
        {
            _retried = _failure?.Rollout ?? _retried;
            _failure = null;
        }
    }

    /// <param name="oldestLine">When the oldest line of the backlog was spooled; null if there is none.</param>
    public ManagedState Describe(DateTimeOffset? oldestLine = null)
    {
        lock (_gate)
        {
            var (running, fault) = (_trial?.Order ?? _good, _failure?.Fault);
            return new ManagedState
            {
                Attributes = { settings.Attributes ?? [] }, RequiresSignature = settings.PublicKeyFile?.Length > 0,
                Rollout = running.Rollout, Revision = running.Revision, File = running.File,
                IsOnTrial = _trial is not null, FailedRollout = _failure?.Rollout ?? 0, HadLines = _hadLines,
                Failure = FaultText.Cut(fault?.Cause ?? "", MembershipLimits.ErrorLengthMax),
                Fault = fault is null ? null : FaultMessages.Write(fault),
                HasDeclined = fault is not null && Refusals.Contains(fault.Kind),
                HostName = HostName.Full, AwaitsRevision = _wait.AwaitsWriter,
                HoldsEarlierLines = oldestLine?.ToUnixTimeMilliseconds() < Math.Max(_goodSinceMs, _triedSinceMs),
            };
        }
    }

    /// <returns>The problem for <c>weir status</c>; null if there is none.</returns>
    public Fault? FindProblem(bool hasLocalConfiguration)
    {
        lock (_gate)
        {
            var isIdle = !hasLocalConfiguration && _loaded.File.Length == 0 && _trial is null;
            if (_failure is var (_, fault)) return isIdle ? fault with { Level = FaultLevel.Error } : fault;
            if (isIdle) return RolloutFaults.NoConfiguration.Create() with { Since = _startedAt };
            return _watch?.DroppingSince is not { } since ? _wait.FindNote()
                : RolloutFaults.DropsEverything.Create(Revision.Shorten(_good.Revision)) with { Since = since };
        }
    }

    /// <summary>Accepts an order to run a revision. The coordinator repeats it until the host's state shows the
    /// outcome.</summary>
    public ValueTask<NodeAnswer> AnswerAsync(Request request, CancellationToken cancel)
    {
        var order = request.RunRevision;
        lock (_gate)
        {
            if (!order.KeepsCurrent && _trial?.Order.Rollout != order.Rollout
                && _failure?.Rollout != order.Rollout)
            {
                _waiting = order;
                _ = _trial?.Superseded.CancelAsync();
            }
        }

        _wait.NoteNamed();
        _ordered.Set();
        return ValueTask.FromResult(new NodeAnswer("", default));
    }

    public async Task RunAsync(ManagedNode node, CancellationToken stop)
    {
        if (files.ReadTrial() is { } crashed)
        {
            if (crashed != _good.Rollout) Fail(crashed, RolloutFaults.Crashed.Create());
            await EndTrialAsync(node, stop);
        }

        node.Trial.RestoreLeftovers(files.ReadLeftovers());
        if (files.IsUntested) _watch ??= new DropWatch(default);
        await _wait.WaitForWriterAsync(node, stop);
        while (true)
        {
            // The sources keep waiting if an order has come, or has superseded one that the host was still planning.
            if (!HasOrder()) await _wait.EndAsync(node, stop);
            await AwaitOrderAsync(node, stop);
            var superseded = new CancellationTokenSource(); // not disposed: a later order may still cancel it
            RunRevision order;
            bool isRetry;
            lock (_gate)
            {
                if (_waiting is null) continue;
                (order, _trial, _waiting, _failure) = (_waiting, (_waiting, superseded), null, null);
                isRetry = _retried == order.Rollout;
                _retried = 0;
            }

            node.Report();
            using var ended = CancellationTokenSource.CreateLinkedTokenSource(stop, superseded.Token);
            try
            {
                if (await TryOutAsync(node, order, isRetry, ended.Token) is { } fault) Fail(order.Rollout, fault);
            }
            catch (Exception unwritable) when (unwritable is IOException or UnauthorizedAccessException)
            {
                Fail(order.Rollout, CreateFault(RolloutFaults.NotLoaded, unwritable.Message).With("storing", true));
            }
            catch (OperationCanceledException) when (ended.IsCancellationRequested)
            {
                log.Write(LogSeverity.Info, Id, "trial cancelled");
            }

            await EndTrialAsync(node, stop);
        }
    }

    private static SourceFile? FindFile(RunRevision order) =>
        order.File.Length > 0 ? new SourceFile(order.File, order.Text) : null;

    private string? FindRejection(RunRevision order) =>
        order.File.Length > 0 ? settings.FindRejection(order.Text) : null;

    private bool HasOrder()
    {
        lock (_gate) return _waiting is not null;
    }

    private async Task AwaitOrderAsync(ManagedNode node, CancellationToken stop)
    {
        while (_watch is { IsOver: false } watch)
        {
            var isOrdered = await _ordered.WaitAsync(CommonPeriod.Rest(DropWatch.ReviewEvery, time), time, stop);
            var traffic = node.Trial.ReadTraffic();
            lock (_gate) watch.Review(traffic, time.GetUtcNow());
            if (watch.IsOver) files.MarkTested();
            if (isOrdered) return;
        }

        await _ordered.WaitAsync(stop);
    }

    /// <summary>Plans the revision, runs its trial, and keeps it if it passes.</summary>
    /// <param name="isRetry">The operator has reloaded the host since this rollout failed on it.</param>
    /// <returns>The fault; null if the revision is good.</returns>
    private async Task<Fault?> TryOutAsync(ManagedNode node, RunRevision order, bool isRetry, CancellationToken cancel)
    {
        if (FindRejection(order) is { } rejection) return CreateFault(RolloutFaults.NotLoaded, rejection);
        var isChanged = order.Text != _good.Text;
        var refusal = isChanged ? _consent.FindRefusal(order) : null;
        if (refusal is not null && !isRetry && !RevisionConsent.IsNewApply(order, refusal)) return refusal.Fault;
        if (isChanged) await files.BeginTrialAsync(order.Rollout);
        var hasTrial = isChanged && order.TrialMs > 0;
        var consentMs = isChanged ? _consent.GetConsentMs(order, _good.Rollout) : 0;
        var needsConsent = consentMs > 0;
        if (needsConsent) order = new RunRevision(order) { ConsentMs = consentMs };
        var measuring = hasTrial ? node.Trial.MeasureBusyAsync(cancel) : Task.FromResult(false);
        var forecast = (hasTrial || needsConsent) && order.File.Length > 0
            ? await node.ForecastAsync(order, cancel) : new RevisionForecast(null, HasLines: false);
        var expectsData = await measuring && forecast.Objection is null;
        // If the host declined this file earlier because it would deliver no lines, keep declining it while the new
        // sample is inconclusive, for example because no lines arrived.
        var isStillDeclined = refusal?.Fault.Kind == RolloutFaults.StopsDelivery && !forecast.IsConclusive;
        var objection = isStillDeclined ? refusal!.Fault : forecast.Objection;
        if (needsConsent && objection is not null)
        {
            await NoteObjectionAsync(order, objection);
            return objection;
        }

        var before = node.Trial.ReadTraffic();
        var sinceMs = isChanged ? time.GetUtcNow().ToUnixTimeMilliseconds() : _goodSinceMs;
        lock (_gate) _triedSinceMs = sinceMs;
        var fault = !hasTrial ? await LoadNextAsync(node, order, cancel) : await node.Trial.RunAsync(
            TimeSpan.FromMilliseconds(order.TrialMs), () => LoadNextAsync(node, order, cancel),
            () => LoadAsync(node, _good, cancel), expectsData, cancel);
        await files.StoreLeftoversAsync(node.Trial.ListLeftovers());
        if (fault is not null) return fault;
        // A rollout waits for another canary if the canaries had no lines during their trial. Without a trial, report
        // that this host had lines, so that the rollout does not wait.
        _hadLines = !hasTrial || node.Trial.ReadTraffic().SpooledLines > before.SpooledLines;
        var watch = order.ConsentMs <= 0 || forecast.HasLines ? null : isChanged ? new DropWatch(before) : _watch;
        await KeepAsync(order, sinceMs, watch);
        return null;
    }

    private Task NoteObjectionAsync(RunRevision order, Fault objection)
    {
        if (!Refusals.Contains(objection.Kind)) return Task.CompletedTask;
        _consent.NoteDeclined(order, objection);
        return files.StoreConsentAsync(_consent);
    }

    private async Task KeepAsync(RunRevision order, long sinceMs, DropWatch? watch)
    {
        _consent.NoteRun(_good); // record the previous revision too, because the stored record can lack it
        _consent.NoteRun(order);
        await files.StoreConsentAsync(_consent);
        if (watch is { IsOver: false }) await files.MarkUntestedAsync();
        else files.MarkTested();
        await files.StoreGoodAsync(order, sinceMs);
        lock (_gate)
        {
            _good = order;
            _goodSinceMs = sinceMs;
            _watch = watch;
        }
    }

    private async Task EndTrialAsync(ManagedNode node, CancellationToken stop)
    {
        try
        {
            stop.ThrowIfCancellationRequested();
            if (await LoadAsync(node, _good, stop) is { } fault) Fail(_good.Rollout, fault.With("previous", true));
            lock (_gate)
            {
                _trial = null;
                _triedSinceMs = 0;
            }

            node.Report();
        }
        finally
        {
            files.EndTrial();
        }
    }

    /// <summary>Loads the ordered revision, and then releases the sources if they are still waiting for it.</summary>
    private async Task<Fault?> LoadNextAsync(ManagedNode node, RunRevision order, CancellationToken cancel)
    {
        var fault = await LoadAsync(node, order, cancel);
        if (fault is null) await _wait.EndAsync(node, cancel);
        return fault;
    }

    /// <returns>The first error, in which case nothing has changed; null on success.</returns>
    private async Task<Fault?> LoadAsync(ManagedNode node, RunRevision order, CancellationToken cancel)
    {
        cancel.ThrowIfCancellationRequested();
        var before = _loaded;
        if ((order.File, order.Text) == (before.File, before.Text)) return null;
        var isLoaded = false;
        _loaded = order;
        try
        {
            if (await node.LoadAsync(cancel) is [var error, ..]) return CreateFault(RolloutFaults.NotLoaded, error);
            isLoaded = true;
            log.Write(LogSeverity.Info, Id, "revision loaded",
                new("revision", Revision.Shorten(order.Revision)), new("file", order.File));
            return null;
        }
        finally
        {
            if (!isLoaded) _loaded = before;
        }
    }

    private void Fail(long rollout, Fault fault)
    {
        lock (_gate) _failure = (rollout, fault with { Since = time.GetUtcNow() });
        log.Write(LogSeverity.Error, Id, "revision failed", new("code", fault.Code), new("cause", fault.Cause));
    }
}
