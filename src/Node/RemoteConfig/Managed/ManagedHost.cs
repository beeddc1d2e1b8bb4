using Weir.Protocol.Cluster;
using Weir.Routing.Cluster.Membership;
using Weir.Routing.Configuration.Diagnostics;
using Weir.Routing.Fleet;
using Weir.Routing.Foundation.Actors;
using Weir.Routing.Foundation.Ports;
using Weir.Routing.Pipeline.Components;

namespace Weir.Node.RemoteConfig.Managed;

/// <summary>Connects a <see cref="ManagedHost"/> to the running node.</summary>
/// <param name="LoadAsync">Loads <see cref="ManagedHost.File"/>, and returns the errors.</param>
/// <param name="PredictsStopAsync">Whether a file is meant to deliver none of the host's current data.</param>
/// <param name="Report">Sends the host's state to the writers.</param>
internal sealed record ManagedNode(
    Func<CancellationToken, Task<IReadOnlyList<string>>> LoadAsync,
    Func<SourceFile, CancellationToken, Task<bool>> PredictsStopAsync, RevisionTrial Trial, Action Report);

/// <summary>Runs the revisions that the writers send. It reverts a faulty one by itself, without any writer.</summary>
internal sealed class ManagedHost(ManagedSettings settings, HostRevisionFiles files, IProcessLog log, TimeProvider time)
    : INodeService
{
    public const string Id = "cluster.revision";

    private readonly Lock _gate = new();
    private readonly Signal _ordered = new();
    private readonly DateTimeOffset _startedAt = time.GetUtcNow();
    private volatile RunRevision _loaded = new();
    private RunRevision _good = new();
    private RunRevision? _waiting;
    private (RunRevision Order, CancellationTokenSource Superseded)? _trial;
    private (long Rollout, string Text, DateTimeOffset At)? _failure;

    /// <summary>The file to run; null for the local configuration.</summary>
    public SourceFile? File => FindFile(_loaded);

    /// <summary>Selects the last good revision. Call it before the node starts.</summary>
    public void Restore()
    {
        try
        {
            _loaded = _good = files.ReadGood();
            // The host may require signatures since it stored the file.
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
        Fail(_good.Rollout, $"the stored revision no longer loads: {error}");
        lock (_gate) _loaded = _good = new RunRevision();
    }

    /// <summary>Forgets a failure, so that the coordinator sends the revision again.</summary>
    public void Retry()
    {
        lock (_gate) _failure = null;
    }

    public ManagedState Describe()
    {
        lock (_gate)
        {
            var running = _trial?.Order ?? _good;
            return new ManagedState
            {
                Attributes = { settings.Attributes ?? [] }, RequiresSignature = settings.PublicKeyFile?.Length > 0,
                Rollout = running.Rollout, Revision = running.Revision, File = running.File,
                IsOnTrial = _trial is not null, FailedRollout = _failure?.Rollout ?? 0, Failure = _failure?.Text ?? "",
            };
        }
    }

    /// <returns>The problem for <c>weir status</c>; null if there is none.</returns>
    public Health? FindProblem(bool hasLocalConfiguration)
    {
        const int CauseMax = 170; // the fleet cuts the whole message at 300 characters
        lock (_gate)
        {
            var isIdle = !hasLocalConfiguration && _loaded.File.Length == 0 && _trial is null;
            if (_failure is var (_, text, at))
            {
                return new Health(isIdle ? HealthState.Unhealthy : HealthState.Degraded,
                    $"revision not applied: {text[..Math.Min(text.Length, CauseMax)].Split("; ")[0]}; "
                    + "apply a corrected folder, or fix the host and run `weir reload` on it", at);
            }

            return !isIdle ? null : new Health(HealthState.Degraded, "this managed host has no configuration and "
                + "collects nothing; run `weir config apply FOLDER` with a file for it, such as default.alloy",
                _startedAt);
        }
    }

    /// <summary>Accepts an order. The coordinator repeats it until the host's state shows the outcome.</summary>
    public ValueTask<NodeAnswer> AnswerAsync(Request request, CancellationToken cancel)
    {
        var order = request.RunRevision;
        lock (_gate)
        {
            if (_trial?.Order.Rollout != order.Rollout && _failure?.Rollout != order.Rollout)
            {
                _waiting = order;
                _ = _trial?.Superseded.CancelAsync();
            }
        }

        _ordered.Set();
        return ValueTask.FromResult(new NodeAnswer("", default));
    }

    public async Task RunAsync(ManagedNode node, CancellationToken stop)
    {
        if (files.ReadTrial() is { } crashed)
        {
            if (crashed != _good.Rollout) Fail(crashed, "the host crashed or was killed during its trial");
            await EndTrialAsync(node, stop);
        }

        while (true)
        {
            await _ordered.WaitAsync(stop);
            var superseded = new CancellationTokenSource(); // has no timer, and an order may still cancel it
            RunRevision order;
            lock (_gate)
            {
                if (_waiting is null) continue;
                (order, _trial, _waiting, _failure) = (_waiting, (_waiting, superseded), null, null);
            }

            node.Report();
            using var ended = CancellationTokenSource.CreateLinkedTokenSource(stop, superseded.Token);
            try
            {
                if ((FindRejection(order) ?? await TryOutAsync(node, order, ended.Token)) is { } fault)
                    Fail(order.Rollout, fault);
                else await KeepAsync(order);
            }
            catch (Exception unwritable) when (unwritable is IOException or UnauthorizedAccessException)
            {
                Fail(order.Rollout, $"cannot store the revision: {unwritable.Message}");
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

    /// <returns>The fault; null if the revision is good.</returns>
    private async Task<string?> TryOutAsync(ManagedNode node, RunRevision order, CancellationToken cancel)
    {
        if (order.Text == _good.Text) return await LoadAsync(node, order, cancel);
        await files.BeginTrialAsync(order.Rollout);
        return order.TrialMs <= 0 ? await LoadAsync(node, order, cancel) : await node.Trial.RunAsync(
            TimeSpan.FromMilliseconds(order.TrialMs),
            () => LoadAsync(node, order, cancel), () => LoadAsync(node, _good, cancel),
            () => FindFile(order) is { } file ? node.PredictsStopAsync(file, cancel) : Task.FromResult(false), cancel);
    }

    private async Task KeepAsync(RunRevision order)
    {
        await files.StoreGoodAsync(order);
        lock (_gate) _good = order;
    }

    private async Task EndTrialAsync(ManagedNode node, CancellationToken stop)
    {
        try
        {
            stop.ThrowIfCancellationRequested();
            if (await LoadAsync(node, _good, stop) is { } error)
                Fail(_good.Rollout, $"the previous configuration no longer loads: {error}");
            lock (_gate) _trial = null;
            node.Report();
        }
        finally
        {
            files.EndTrial();
        }
    }

    /// <returns>The first error, in which case nothing has changed; null on success.</returns>
    private async Task<string?> LoadAsync(ManagedNode node, RunRevision order, CancellationToken cancel)
    {
        cancel.ThrowIfCancellationRequested();
        var before = _loaded;
        if ((order.File, order.Text) == (before.File, before.Text)) return null;
        var isLoaded = false;
        _loaded = order;
        try
        {
            if (await node.LoadAsync(cancel) is [var error, ..]) return error;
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

    private void Fail(long rollout, string cause)
    {
        cause = cause.Split('\n')[0]; // the other lines quote the file, which may contain a secret
        cause = cause[..Math.Min(cause.Length, MembershipLimits.ErrorLengthMax)];
        lock (_gate) _failure = (rollout, cause, time.GetUtcNow());
        log.Write(LogSeverity.Error, Id, "revision failed", new LogField("cause", cause));
    }
}
