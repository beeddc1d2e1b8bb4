using Weir.Routing.Foundation.Metrics;
using Weir.Routing.Foundation.Ports;

namespace Weir.Routing.Foundation.Loops;

/// <summary>A node in the supervision tree. It runs an actor's loop, if the actor has one, and is the parent of other
/// actors.</summary>
/// <remarks>Thread-safe. It does work only when a loop starts, faults or ends.</remarks>
/// <param name="name">Unique among its siblings.</param>
/// <param name="kind">The type of the actor, in one word: <c>component</c>, <c>file</c>, <c>lane</c>.</param>
/// <seealso href="docs/decisions/0033-actor-tree.md"/>
public sealed class Supervisor(string name, string kind, NodeEvents events, TimeProvider time)
{
    private const int NamedMax = 3;
    private const string HostKind = "host";

    private readonly Lock _gate = new();
    private readonly HashSet<Supervisor> _children = [];
    private string? _faultName;
    private Supervisor? _parent;
    private volatile Supervisor? _adopter;
    private CancellationToken _stopping;
    private DateTimeOffset _since = time.GetUtcNow();
    private bool _isRestarting;
    private int _restarts;
    private ActorFault? _lastFault;

    /// <summary>The actor's current state, with all actors below it.</summary>
    public ActorStatus Status
    {
        get
        {
            Supervisor[] children;
            lock (_gate) children = [.. _children];
            // Read the children's states outside this lock, because a child that ends takes its parent's lock.
            ActorStatus[] below = [.. children.Select(child => child.Status)
                .OrderBy(child => child.Kind, StringComparer.Ordinal)
                .ThenBy(child => child.Name, StringComparer.Ordinal)];
            lock (_gate)
            {
                var state = _stopping.IsCancellationRequested ? ActorState.Stopping
                    : _isRestarting ? ActorState.Restarting : ActorState.Running;
                return new ActorStatus(name, kind, state, _since, _restarts, _lastFault, below);
            }
        }
    }

    /// <summary>Creates an actor below this one. It is in the tree while it runs.</summary>
    /// <param name="faultName">The name under which its faults appear in metrics and the log; null to use its own
    /// name.</param>
    public Supervisor CreateChild(string name, string kind, string? faultName = null) =>
        new(name, kind, events, time) { _parent = this, _faultName = faultName };

    /// <summary>Adds an existing supervisor as a child, with everything that it runs. The child stays in the
    /// tree.</summary>
    public void Adopt(Supervisor part)
    {
        part._adopter = this;
        lock (_gate) _children.Add(part);
    }

    /// <summary>Runs the actor's loop, and restarts it after a fault. Returns when the loop does.</summary>
    /// <exception cref="Exception">The last fault, when no restart is left. A parent that awaits it has this fault too,
    /// and restarts by its own policy.</exception>
    public async Task RunAsync(Func<CancellationToken, Task> run, RestartPolicy restarts, CancellationToken cancel)
    {
        lock (_gate) _stopping = cancel;
        _parent?.Adopt(this);
        try
        {
            if (events.Supervision is not { } port)
            {
                await Supervision.RunAsync(RunOnceAsync, restarts, Faulted, time, cancel);
                return;
            }

            await port.RunAsync(
                new SupervisedLoop(
                    (_parent ?? _adopter)?.GetPath() ?? [], name, RunOnceAsync, Faulted,
                    restarts.FaultsMax, restarts.DelayMin, restarts.DelayMax, restarts.HealthyAfter),
                cancel);
        }
        finally
        {
            _parent?.Remove(this);
        }

        Task RunOnceAsync(CancellationToken stop)
        {
            Started();
            return run(stop);
        }
    }

    /// <summary>Waits for the end of the actor's run, which was cancelled.</summary>
    /// <returns>False if the run has not ended by the deadline. That is logged, and the actor may still be using its
    /// resources.</returns>
    public async ValueTask<bool> EndedAsync(Task run, TimeSpan deadline)
    {
        await run.WaitAsync(deadline, time).ConfigureAwait(
            ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext);
        if (run.IsCompleted) return true;
        var children = Status.Children.Take(NamedMax).Select(child => child.Name);
        events.ActorHangs(_faultName ?? name, deadline, string.Join(", ", children));
        return false;
    }

    /// <returns>The names of the actor's ancestors and of the actor itself, from the top, without the root of kind
    /// "host".</returns>
    private string[] GetPath() => kind == HostKind ? [] : [.. (_parent ?? _adopter)?.GetPath() ?? [], name];

    private void Remove(Supervisor child)
    {
        lock (_gate) _children.Remove(child);
    }

    private void Started()
    {
        lock (_gate) (_isRestarting, _since) = (false, time.GetUtcNow());
    }

    private void Faulted(int faults, Exception fault)
    {
        var cause = $"{fault.GetType().Name}: {fault.Message}";
        lock (_gate)
        {
            _since = time.GetUtcNow();
            _lastFault = new ActorFault(_since, cause);
            _isRestarting = true;
            _restarts++;
        }

        events.ActorFaulted(_faultName ?? name, faults, cause);
    }
}
