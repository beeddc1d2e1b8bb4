namespace Weir.Node.Collect.Sources;

/// <summary>Holds a component's current arguments, and restarts its loop when they are replaced. One caller replaces
/// them and one runs the loop. Any thread may read them.</summary>
internal sealed class RunningArguments<T>
    where T : class
{
    private volatile Entry? _current;

    /// <summary>The current arguments, or null before the first are applied.</summary>
    public T? Current => _current?.Arguments;

    /// <param name="goesOn">If true, the loop keeps running, and sees the new arguments in <see cref="Current"/>. If
    /// false, it restarts with them.</param>
    public async ValueTask ReplaceAsync(T arguments, bool goesOn)
    {
        var before = _current;
        _current = new Entry(arguments, goesOn && before is not null ? before.Replaced : new CancellationTokenSource());
        if (!goesOn && before is not null) await before.Replaced.CancelAsync();
    }

    /// <summary>Runs a loop with the current arguments, and restarts it when it ends or they are replaced.</summary>
    /// <exception cref="InvalidOperationException">No arguments have been applied yet.</exception>
    public async Task RunAsync(Func<T, CancellationToken, Task> run, CancellationToken cancel)
    {
        while (true)
        {
            cancel.ThrowIfCancellationRequested();
            var entry = _current ?? throw new InvalidOperationException("runs before its arguments are applied");
            using var either = CancellationTokenSource.CreateLinkedTokenSource(cancel, entry.Replaced.Token);
            try
            {
                await run(entry.Arguments, either.Token);
            }
            catch (OperationCanceledException) when (!cancel.IsCancellationRequested)
            {
                // The arguments were replaced. Restart with the new ones.
            }
        }
    }

    private sealed record Entry(T Arguments, CancellationTokenSource Replaced);
}
