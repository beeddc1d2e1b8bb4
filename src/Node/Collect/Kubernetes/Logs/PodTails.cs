using Weir.Node.Collect.ContainerLogs;
using Weir.Node.Collect.Sources;
using Weir.Routing.Foundation.Faults;
using Weir.Routing.Foundation.Loops;
using Weir.Routing.Pipeline.Components;

namespace Weir.Node.Collect.Kubernetes.Logs;

/// <summary>Runs one tail for each selected container.</summary>
/// <param name="isOurs">Returns whether a container is assigned to this Weir node.</param>
/// <param name="changed">Called when <see cref="Faults"/> have changed.</param>
internal sealed class PodTails(PodContext context, Func<PodTarget, bool> isOurs, Action changed)
{
    /// <summary>How often the assignment of containers is checked, because other nodes may join and leave.</summary>
    private static readonly TimeSpan LookInterval = TimeSpan.FromSeconds(30);

    private readonly Dictionary<string, Tail> _tails = new(StringComparer.Ordinal);
    private readonly Signal _look = new();
    private readonly PositionKeeper _keeper = new(context);
    private volatile IReadOnlyList<PodTail> _shown = [];
    private IReadOnlyList<Fault> _faults = [];

    /// <summary>The problems of the tails. Empty while all logs can be read.</summary>
    public IReadOnlyList<Fault> Faults => Volatile.Read(ref _faults);

    public IReadOnlyList<TailStatus> Status => [.. _shown.Select(tail => tail.Status)];

    public SourceProgress ReadProgress() =>
        TimestampBacklog.Combine([.. _shown.Select(tail => (tail.Progress.Name, tail.Progress.Backlog))])
            with { Faults = context.Logs.FindNotes() };

    /// <summary>Wakes the loop, so that it reconciles the tails with the targets.</summary>
    public void Look() => _look.Set();

    /// <summary>Runs until cancelled.</summary>
    /// <param name="targets">Returns the currently selected containers, by key.</param>
    public async Task RunAsync(Func<IReadOnlyDictionary<string, PodTarget>> targets, CancellationToken cancel)
    {
        var watchedSince = await PositionKeeper.ReadWatchedSinceAsync(context.Host, context.Positions, cancel);
        var shared = context with { WatchedSince = watchedSince };
        using var all = CancellationTokenSource.CreateLinkedTokenSource(cancel);
        var keeping = _keeper.RunAsync(all.Token);
        try
        {
            while (true)
            {
                Reconcile(shared, targets(), all.Token);
                await _look.WaitAsync(LookInterval, context.Host.Time, all.Token);
            }
        }
        finally
        {
            await all.CancelAsync();
            foreach (var tail in _tails.Values)
                await tail.Running.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            await keeping.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            context.Metrics.Containers.Set(0);
        }
    }

    private void Reconcile(PodContext shared, IReadOnlyDictionary<string, PodTarget> wanted, CancellationToken cancel)
    {
        foreach (var (key, tail) in _tails.ToList())
        {
            var isWanted = wanted.TryGetValue(key, out var target) && isOurs(target);
            if (isWanted) tail.Actor.Update(target!);
            else tail.Left.TrySetResult();

            if (!tail.Running.IsCompleted) continue;
            // A finished tail is kept as long as its target exists, so that its log is not read again.
            if (!isWanted || !tail.Actor.HasEnded) _tails.Remove(key);
            else if (tail.Actor.HasUnreadRun) _tails[key] = Start(tail.Actor, tail.Name, cancel);
        }

        foreach (var (key, target) in wanted)
        {
            if (!_tails.ContainsKey(key) && isOurs(target))
                _tails[key] = Start(new PodTail(shared, target, Look), target.Name, cancel);
        }

        _keeper.NoteFollowed(_tails.Keys);
        _shown = [.. _tails.OrderBy(pair => pair.Value.Name, StringComparer.Ordinal).Select(pair => pair.Value.Actor)];
        context.Metrics.Containers.Set(_tails.Values.Count(tail => !tail.Actor.HasEnded));
        var faults = Fault.Merge(_tails.Values.Where(tail => !tail.IsLeft).Select(tail => tail.Actor.Progress.Problem)
            .OfType<Fault>().DistinctBy(fault => (fault.Kind, fault.Subject)));
        if (!Interlocked.Exchange(ref _faults, faults).SequenceEqual(faults)) changed();
    }

    private Tail Start(PodTail actor, string name, CancellationToken cancel)
    {
        var left = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        var running = RunAsync(actor, left.Task, cancel);
        // Wake the loop only after the task has completed, or it would miss the tail's end until its next check.
        _ = running.ContinueWith(_ => Look(), TaskScheduler.Default);
        return new Tail(actor, name, left, running);
    }

    /// <param name="left">Completes when the container is no longer a target, or is no longer assigned to this Weir
    /// node.</param>
    private async Task RunAsync(PodTail actor, Task left, CancellationToken cancel)
    {
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(cancel);
        var reading = actor.RunAsync(stop.Token);
        var leaving = WaitToLeaveAsync();
        await Task.WhenAny(reading, leaving);
        await stop.CancelAsync();
        await Task.WhenAll(reading, leaving).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        var isGone = leaving.IsCompletedSuccessfully ? await leaving : null;
        // If it is unknown whether the pod is gone, the PositionKeeper closes the log later.
        var progress = actor.Progress;
        if (isGone == true) await context.Logs.CloseGoneAsync(progress.Id, progress.Runs.IsReadToEnd, cancel);
        else if (isGone == false) context.Logs.Close(progress.Id);

        async Task<bool?> WaitToLeaveAsync()
        {
            await left.WaitAsync(stop.Token);
            return await actor.WaitToLeaveAsync(stop.Token);
        }
    }

    private sealed record Tail(PodTail Actor, string Name, TaskCompletionSource Left, Task Running)
    {
        public bool IsLeft => Left.Task.IsCompleted;
    }
}
