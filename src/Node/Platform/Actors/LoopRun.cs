using Weir.Routing.Foundation.Ports;

namespace Weir.Node.Platform.Actors;

/// <summary>What outlasts the restarts of a loop: its faults in a row, and the task that its owner awaits.</summary>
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

    /// <summary>Runs the loop once, outside of the actor: a loop may work long before it first waits.</summary>
    public Task StartAsync()
    {
        _started = time.GetTimestamp();
        return Task.Run(() => loop.RunAsync(cancel), CancellationToken.None);
    }

    /// <summary>The loop has returned, or has thrown after it was told to stop.</summary>
    public void Ended(Task last) => _last = last;

    /// <returns>The faults in a row. After a long healthy run they are counted from 1 again.</returns>
    public int Faulted(Exception fault)
    {
        _faults = time.GetElapsedTime(_started) > loop.HealthyAfter ? 1 : _faults + 1;
        if (_faults > loop.FaultsMax) _last = Task.FromException(fault);
        loop.Faulted(_faults, fault);
        return _faults;
    }

    /// <summary>Its supervisor has stopped. Without a last run, that was while it waited for a restart.</summary>
    public void Complete()
    {
        if (_last is null) _completion.SetCanceled(cancel);
        else _completion.SetFromTask(_last);
    }
}
