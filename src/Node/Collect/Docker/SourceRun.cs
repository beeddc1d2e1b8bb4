using System.Threading.Channels;
using Weir.Node.Collect.ContainerLogs;
using Weir.Node.Collect.Sources;
using Weir.Protocol.Batches;
using Weir.Routing.Foundation.Faults;
using Weir.Routing.Foundation.Loops;
using Weir.Routing.Pipeline.Components;

namespace Weir.Node.Collect.Docker;

/// <summary>Runs one tail for each selected container of one engine.</summary>
/// <param name="options">Returns the component's current arguments.</param>
/// <param name="targets">Returns the currently selected containers, by id.</param>
internal sealed class SourceRun(
    TailContext context, Func<DockerSourceOptions> options, Func<IReadOnlyDictionary<string, TailTarget>> targets)
{
    /// <summary>The capacity of the event queue. A full queue blocks the event stream.</summary>
    private const int ChangesMax = 1024;

    /// <summary>A container that has run for this long is no longer in a crash loop, by Docker's rule.</summary>
    private static readonly TimeSpan StableAfter = TimeSpan.FromSeconds(10);

    private readonly Channel<ContainerChange> _changes = Channel.CreateBounded<ContainerChange>(ChangesMax);
    private readonly Dictionary<string, Tail> _tails = new(StringComparer.Ordinal);

    // Targets whose container the engine cannot inspect. Either it was removed and discovery has not dropped it yet, or
    // it is so new that the engine only lists it. In that case, a start event follows.
    private readonly Dictionary<string, RunMachine> _gone = new(StringComparer.Ordinal);

    // The start times of containers that have no tail yet, at most ChangesMax. A short-lived container may already be
    // removed when discovery reports it, and its tail must still know that it ran.
    private readonly Dictionary<string, long> _starts = new(StringComparer.Ordinal);
    private readonly PositionKeeper _keeper = new(context);
    private readonly Signal _hasLeavers = new();
    private volatile IReadOnlyList<Tail> _leavers = [];
    private volatile IReadOnlyList<ContainerTail> _shown = [];
    private readonly Lock _reporting = new();
    private volatile IOException? _changesError, _eventsError, _pingError;
    private IReadOnlyList<Fault> _problems = [];
    private DateTimeOffset? _contact;
    private ContainerEvents? _events;

    /// <summary>Whether the engine was detected rather than configured, and has never responded.</summary>
    public bool IsOptional { get; set; }

    public IReadOnlyList<TailStatus> Status => [.. _shown.Select(tail => tail.Status)];

    /// <summary>Wakes the loop, so that it reconciles the tails with the targets.</summary>
    public void Look() => _changes.Writer.TryWrite(default); // a full queue wakes the loop anyway

    public SourceProgress ReadProgress()
    {
        var logs = TimestampBacklog.Combine([.. _shown.Select(tail => (tail.Progress.Name, tail.Progress.Backlog))]);
        var truncated = Fault.Merge(
            from tail in _shown
            where tail.Progress.IsPolling
            select DockerFaults.LogTruncated.Create(tail.Progress.Name));
        logs = logs with { Faults = [.. context.Logs.FindNotes(), .. truncated] };
        lock (_reporting) return logs with { LastContact = new[] { logs.LastContact, _contact }.Max() };
    }

    public async Task RunAsync(CancellationToken cancel)
    {
        using var all = CancellationTokenSource.CreateLinkedTokenSource(cancel);
        var feed = EngineEventFeed.CreateForChanges(
            context.Engine, _changes.Writer, error => NoteOutcome(_changesError = error), context.Host.Time);
        _events = options().Events ? new ContainerEvents(context, error => NoteOutcome(_eventsError = error)) : null;
        var loops = Task.WhenAll(
            SuperviseAsync("changes", feed.RunAsync, all.Token), SuperviseAsync("leaving", LeaveAllAsync, all.Token),
            _events?.RunAsync(all.Token) ?? Task.CompletedTask, _keeper.RunAsync(all.Token));
        try
        {
            while (true)
            {
                Reconcile();
                await WaitAsync(all.Token);
            }
        }
        finally
        {
            await all.CancelAsync();
            foreach (var tail in _tails.Values) tail.Stop();
            await Task.WhenAll([loops, .. _tails.Values.Select(tail => tail.Running)]).ConfigureAwait(
                ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext);
            context.Metrics.Containers.Set(0);
        }
    }

    private Task SuperviseAsync(string name, Func<CancellationToken, Task> run, CancellationToken cancel) =>
        context.Host.Supervisor.CreateChild(name, "loop", $"{context.Host.Id}/{name}")
            .RunAsync(run, RestartPolicy.Forever, cancel);

    /// <summary>Starts and updates tails to match the targets. It sends no request, because a short-lived container
    /// must be read at once.</summary>
    private void Reconcile()
    {
        var wanted = targets();
        _events?.Targets.Update(wanted.Values, mayExpire: _events.IsIdle && _eventsError is null);
        foreach (var id in _gone.Keys.Where(id => !wanted.ContainsKey(id)).ToList()) _gone.Remove(id);
        foreach (var (id, tail) in _tails.Where(pair => pair.Value.Running.IsCompleted).ToList())
        {
            if (tail.Actor.IsGone) _gone[id] = tail.Actor.Runs;
            _tails.Remove(id);
            if (tail.Actor.Runs.UnreadStart > 0) NoteStart(id, tail.Actor.Runs.UnreadStart);
        }

        foreach (var (id, target) in wanted)
        {
            if (_tails.TryGetValue(id, out var known))
            {
                known.Actor.Label(target);
                known.Actor.Finish(false);
            }
            else if (!_gone.ContainsKey(id)) _tails[id] = Start(target);
        }

        _keeper.NoteFollowed(_tails.Keys);
        _leavers = [.. _tails.Values.Where(tail => !wanted.ContainsKey(tail.Actor.Id))];
        if (_leavers.Count > 0) _hasLeavers.Set();
        _shown = [.. _tails.Values.Select(tail => tail.Actor).OrderBy(actor => actor.Id, StringComparer.Ordinal)];
        context.Metrics.Containers.Set(_tails.Count);
        // Report the problems of the current targets. Also report an unreadable log of a container that is no longer a
        // target, because the rest of a stopped container's log must still be read.
        var problems = Fault.Merge(
            from tail in _shown
            let problem = tail.Progress.Problem
            where problem is not null && (wanted.ContainsKey(tail.Id) || problem.Kind == DockerFaults.LogUnreadable)
            select problem);
        if (!Interlocked.Exchange(ref _problems, problems).SequenceEqual(problems)) ReportHealth();
    }

    private Tail Start(TailTarget target)
    {
        var actor = new ContainerTail(context, target.Id, target.Name, target, Look);
        if (_starts.Remove(target.Id, out var startedAt)) actor.Runs.NoteStarted(startedAt);
        var stop = new CancellationTokenSource(); // two loops use it; it is not linked, so it needs no disposal
        var running = actor.RunAsync(stop.Token);
        // Wake the loop only after the task has completed, or it would miss the tail's end until the next refresh.
        _ = running.ContinueWith(
            _ => Look(), CancellationToken.None, TaskContinuationOptions.ExecuteSynchronously, TaskScheduler.Default);
        return new Tail(actor, stop, running);
    }

    private async Task LeaveAllAsync(CancellationToken cancel)
    {
        while (true)
        {
            await _hasLeavers.WaitAsync(cancel);
            foreach (var tail in _leavers)
                if (!tail.Running.IsCompleted && !tail.Cancel.IsCancellationRequested) await LeaveAsync(tail, cancel);
        }
    }

    /// <summary>Handles a container that is no longer a target. A stopped container's log is read to its end, and a
    /// running container's tail is cancelled.</summary>
    private async Task LeaveAsync(Tail tail, CancellationToken cancel)
    {
        try
        {
            var details = await context.Engine.InspectAsync(tail.Actor.Id, cancel);
            if (targets().ContainsKey(tail.Actor.Id)) return;
            if (details is not { State.Running: true })
            {
                tail.Actor.Finish(true);
                return;
            }

            tail.Stop();
            context.Logs.Close(tail.Actor.Id);
            // A container that has been running for a while is not in a crash loop, so only the configuration can have
            // removed it from the targets. Stop collecting its events too.
            if (details is { State.Status: "running" }
                && context.Host.Time.GetUtcNow() - details.GetStartedAt() > StableAfter)
                _events?.Targets.Set(tail.Actor.Id, null);
        }
        catch (IOException)
        {
            // The engine is unreachable, so nothing is being read. The next reconciliation tries again, at the latest
            // when the engine is back.
        }
    }

    private async Task WaitAsync(CancellationToken cancel)
    {
        using var timer = new CancellationTokenSource(options().RefreshInterval, context.Host.Time);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(cancel, timer.Token);
        try
        {
            await _changes.Reader.WaitToReadAsync(either.Token);
        }
        catch (OperationCanceledException) when (!cancel.IsCancellationRequested)
        {
            _gone.Clear();
            await PingAsync(cancel);
            return; // the refresh interval has passed
        }

        while (_changes.Reader.TryRead(out var change)) Wake(change);
        if (_pingError is not null) await PingAsync(cancel);
    }

    /// <summary>Checks that the engine responds. A frozen engine keeps its streams open, and would look like an idle
    /// one.</summary>
    private async Task PingAsync(CancellationToken cancel)
    {
        try
        {
            await context.Engine.PingAsync(cancel);
            NoteOutcome(_pingError = null);
        }
        catch (IOException failure)
        {
            // Report only a timeout here. The event and log streams report the other failures.
            _pingError = failure.InnerException is TimeoutException ? failure : null;
            if (_pingError is not null) Look();
            ReportHealth();
        }
    }

    private void Wake(ContainerChange change)
    {
        if (change.Id == EngineEventFeed.All)
        {
            _gone.Clear();
            foreach (var tail in _tails.Values) tail.Actor.Wake();
        }
        else if (change.Id is not null && change.Action == "start") NoteStart(change.Id, change.Time);
    }

    private void NoteStart(string id, long time)
    {
        if (_tails.TryGetValue(id, out var tail))
        {
            tail.Actor.Runs.NoteStarted(time);
            tail.Actor.Wake();
            return;
        }

        // Ignore a start event that arrives after the log of that short run was already read.
        if (_gone.TryGetValue(id, out var runs) && runs.Covers(time)) return;
        _gone.Remove(id);
        if (_starts.Count >= ChangesMax) _starts.Remove(_starts.MinBy(start => start.Value).Key);
        _starts[id] = time;
    }

    private void NoteOutcome(IOException? error)
    {
        lock (_reporting)
        {
            if (error is null) (_contact, IsOptional) = (context.Host.Time.GetUtcNow(), false);
            ReportHealth();
        }
    }

    /// <summary>Reports the component's health. An engine failure replaces the problems of its containers, because it
    /// explains them.</summary>
    private void ReportHealth()
    {
        lock (_reporting)
        {
            var faults = (_changesError ?? _pingError ?? _eventsError) is { } error
                ? [DockerFailures.Classify(error, options().Host, IsOptional)] : _problems;
            context.Host.Report(faults, "watching Docker events");
        }
    }

    private sealed record Tail(ContainerTail Actor, CancellationTokenSource Cancel, Task Running)
    {
        public void Stop() => Cancel.Cancel();
    }
}
