using Weir.Node.Docker;
using Weir.Node.Sources;
using Weir.Protocol.Time;
using Weir.Routing.Foundation.Actors;
using Weir.Routing.Foundation.Faults;
using Weir.Routing.Pipeline.Components;

namespace Weir.Node.Kubernetes.Logs;

/// <summary>Keeps one tail a container that is wanted.</summary>
/// <param name="isOurs">Whether no other node of a cluster reads the log of a container.</param>
/// <param name="changed">Called when <see cref="Faults"/> have changed.</param>
internal sealed class PodTails(PodContext context, Func<PodTarget, bool> isOurs, Action changed)
{
    /// <summary>A container that is no target any more has this long to say its last.</summary>
    private static readonly TimeSpan LeaveTime = TimeSpan.FromSeconds(10);

    /// <summary>Other nodes may come and go.</summary>
    private static readonly TimeSpan LookInterval = TimeSpan.FromSeconds(30);

    private static readonly TimeSpan PositionsKeptFor = TimeSpan.FromDays(1);

    private readonly Dictionary<string, Tail> _tails = new(StringComparer.Ordinal);
    private readonly Signal _look = new();
    private volatile IReadOnlyList<PodTail> _shown = [];
    private IReadOnlyList<Fault> _faults = [];

    /// <summary>Empty while all logs are read.</summary>
    public IReadOnlyList<Fault> Faults => Volatile.Read(ref _faults);

    public IReadOnlyList<TailStatus> Status => [.. _shown.Select(tail => tail.Status)];

    public SourceProgress ReadProgress() =>
        TimestampBacklog.Combine([.. _shown.Select(tail => (tail.Progress.Name, tail.Progress.Backlog))]);

    /// <summary>The targets have changed.</summary>
    public void Look() => _look.Set();

    /// <summary>Runs until cancelled.</summary>
    /// <param name="targets">The containers that are wanted as it stands, by key.</param>
    public async Task RunAsync(Func<IReadOnlyDictionary<string, PodTarget>> targets, CancellationToken cancel)
    {
        using var all = CancellationTokenSource.CreateLinkedTokenSource(cancel);
        try
        {
            while (true)
            {
                Reconcile(targets(), all.Token);
                ForgetOld(targets());
                await _look.WaitAsync(LookInterval, context.Host.Time, all.Token);
            }
        }
        finally
        {
            await all.CancelAsync();
            foreach (var tail in _tails.Values)
            {
                await tail.Running.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
                tail.Stop.Dispose();
            }

            context.Metrics.Containers.Set(0);
        }
    }

    private void Reconcile(IReadOnlyDictionary<string, PodTarget> wanted, CancellationToken cancel)
    {
        foreach (var (key, tail) in _tails.ToList())
        {
            var isWanted = wanted.TryGetValue(key, out var target) && isOurs(target);
            if (isWanted) tail.Actor.Label(target!.Labels);
            else if (!tail.IsLeft)
            {
                tail.IsLeft = true;
                tail.Stop.CancelAfter(LeaveTime);
            }

            // One that has ended stays as long as its target: it is not read again.
            if (!tail.Running.IsCompleted || (isWanted && tail.Actor.HasEnded)) continue;
            tail.Stop.Dispose();
            _tails.Remove(key);
        }

        foreach (var (key, target) in wanted)
            if (!_tails.ContainsKey(key) && isOurs(target)) _tails[key] = Start(target, cancel);
        _shown = [.. _tails.OrderBy(pair => pair.Value.Name, StringComparer.Ordinal).Select(pair => pair.Value.Actor)];
        context.Metrics.Containers.Set(_tails.Values.Count(tail => !tail.Actor.HasEnded));
        var faults = Fault.Merge(_tails.Values.Where(tail => !tail.IsLeft).Select(tail => tail.Actor.Progress.Problem)
            .OfType<Fault>().DistinctBy(fault => (fault.Kind, fault.Subject)));
        if (!Interlocked.Exchange(ref _faults, faults).SequenceEqual(faults)) changed();
    }

    private Tail Start(PodTarget target, CancellationToken cancel)
    {
        var actor = new PodTail(context, target, Look);
        var stop = CancellationTokenSource.CreateLinkedTokenSource(cancel);
        return new Tail(actor, target.Name, stop, RunAsync(actor, stop.Token));
    }

    private async Task RunAsync(PodTail actor, CancellationToken cancel)
    {
        try
        {
            await actor.RunAsync(cancel);
        }
        finally
        {
            Look();
        }
    }

    /// <summary>Forgets positions of containers that are no targets, a day after their last line.</summary>
    private void ForgetOld(IReadOnlyDictionary<string, PodTarget> wanted)
    {
        if (wanted.Count == 0) return; // the cluster may not have answered yet
        var old = UnixNanoseconds.Of(context.Host.Time.GetUtcNow() - PositionsKeptFor);
        foreach (var position in context.Positions.List(context.Host.Id))
        {
            if (position.Offset <= old && !wanted.ContainsKey(position.Source.Key))
                context.Positions.Forget(position.Source);
        }
    }

    private sealed record Tail(PodTail Actor, string Name, CancellationTokenSource Stop, Task Running)
    {
        public bool IsLeft { get; set; }
    }
}
