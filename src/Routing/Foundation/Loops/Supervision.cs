namespace Weir.Routing.Foundation.Loops;

/// <summary>Restarts a loop after a fault according to a <see cref="RestartPolicy"/>, without leaving the caller's
/// scheduling context. Simulation tests need that to order all steps. A running node restarts its loops with Akka.NET
/// instead.</summary>
public static class Supervision
{
    /// <summary>Returns when <paramref name="run"/> returns. A stop through <paramref name="cancel"/> does not count as
    /// a fault.</summary>
    /// <param name="faulted">Called for each fault, with the number of faults in a row.</param>
    /// <exception cref="Exception">The last fault, when no restart is left. The parent decides what to do.</exception>
    internal static async Task RunAsync(
        Func<CancellationToken, Task> run, RestartPolicy restarts, Action<int, Exception> faulted, TimeProvider time,
        CancellationToken cancel)
    {
        for (var faults = 0; ;)
        {
            var started = time.GetTimestamp();
            try
            {
                await run(cancel);
                return;
            }
            catch (Exception fault) when (!cancel.IsCancellationRequested)
            {
                // After a long healthy run, faults are counted from 1 again. A crash loop reaches the limit.
                faults = time.GetElapsedTime(started) > restarts.HealthyAfter ? 1 : faults + 1;
                faulted(faults, fault);
                if (faults > restarts.FaultsMax) throw;
                await Task.Delay(restarts.Delay(faults), time, cancel);
            }
        }
    }

    /// <summary>Runs loops that share a supervisor. When one faults, the others are cancelled, so that the supervisor
    /// gets the fault. <see cref="Task.WhenAll(Task[])"/> alone would hide it while any of them runs.</summary>
    internal static async Task RunAllAsync(IEnumerable<Func<CancellationToken, Task>> loops, CancellationToken cancel)
    {
        using var all = CancellationTokenSource.CreateLinkedTokenSource(cancel);
        await Task.WhenAll(loops.Select(RunOneAsync));

        async Task RunOneAsync(Func<CancellationToken, Task> loop)
        {
            var hasReturned = false;
            try
            {
                await loop(all.Token);
                hasReturned = true;
            }
            finally
            {
                if (!hasReturned) all.Cancel();
            }
        }
    }

    /// <summary>Waits for the end of a cancelled task.</summary>
    public static async ValueTask EndedAsync(Task cancelled)
    {
        try
        {
            await cancelled;
        }
        catch (OperationCanceledException)
        {
            // It was cancelled as intended.
        }
    }
}
