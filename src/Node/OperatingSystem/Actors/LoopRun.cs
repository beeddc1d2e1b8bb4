using Weir.Routing.Foundation.Ports;

namespace Weir.Node.OperatingSystem.Actors;

/// <summary>The state that survives the restarts of a loop: its number of consecutive faults, and the task that its
/// owner awaits.</summary>
/// <remarks>One actor at a time uses it: each <see cref="LoopActor"/> in turn, and then their branch.</remarks>
internal sealed class LoopRun(SupervisedLoop loop, TimeProvider time, CancellationToken cancel)
{
    private readonly TaskCompletionSource _completion = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private long _started;
    private int _faults;
    private Task? _last;

    public SupervisedLoop Loop => loop;

    public CancellationToken Cancel => cancel;

    public Task Completion => _completion.Task;

    /// <summary>Runs the loop once on the thread pool, not in the actor, because a loop may work for a long time before
    /// its first await.</summary>
    public Task StartAsync()
    {
        _started = time.GetTimestamp();
        return Task.Run(() => loop.RunAsync(cancel), CancellationToken.None);
    }

    /// <summary>Records the final run: the loop has returned, or has thrown after it was cancelled.</summary>
    public void Ended(Task last) => _last = last;

    /// <returns>The number of consecutive faults. After a long healthy run, the count starts at 1 again.</returns>
    public int Faulted(Exception fault)
    {
        _faults = time.GetElapsedTime(_started) > loop.HealthyAfter ? 1 : _faults + 1;
        if (_faults > loop.FaultsMax) _last = Task.FromException(fault);
        loop.Faulted(_faults, fault);
        return _faults;
    }

    /// <summary>Completes the owner's task after the supervisor has stopped. The task is cancelled if the stop came
    /// during a restart delay.</summary>
    public void Complete()
    {
        if (_last is null) _completion.SetCanceled(cancel);
        else _completion.SetFromTask(_last);
    }
}
