using Weir.Node.OperatingSystem.Sqlite;
using Weir.Protocol.Time;
using Weir.Routing.Foundation.Loops;

namespace Weir.Node.Deliver.Store;

/// <summary>One kind of work of the <see cref="StoreMaintenance"/>. After a failure it backs off, while the other kinds
/// continue. Not thread-safe.</summary>
/// <param name="task">Completes the sentence "the store cannot …".</param>
/// <param name="tryWork">Does a small piece of the work. Returns false if there is none.</param>
/// <param name="getNow">Returns the current time, in ns since the epoch.</param>
internal sealed class MaintenanceStep(string task, Func<bool> tryWork, Func<long> getNow)
{
    public static readonly TimeSpan DelayMin = TimeSpan.FromSeconds(30);

    private long _failedAt;
    private TimeSpan _delay;

    public string Task => task;

    public TimeSpan DelayMax { get; init; } = TimeSpan.FromMinutes(10);

    /// <summary>Discards unfinished work after a failure.</summary>
    public Action? CleanUp { get; init; }

    /// <summary>The last failure, or null. A successful piece of work does not clear it, because a later piece may fail
    /// in every attempt. It is cleared when no work is left, or by <see cref="Reset"/>.</summary>
    public Exception? Failure { get; private set; }

    public int Failures { get; private set; }

    /// <returns>False if it has nothing to do, has failed, or is backing off.</returns>
    public bool TryRun()
    {
        if (Failure is not null && IsBackingOff()) return false;
        try
        {
            if (tryWork()) return true;
            Reset();
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            Failure = failure;
            Failures++;
            _failedAt = getNow();
            // If another program has locked the database, keep the delay at its minimum. The lock is found before any
            // work is done, so frequent attempts cost nothing.
            _delay = failure is DatabaseException { IsBusy: true }
                ? DelayMin : new Backoff(DelayMin, DelayMax).Delay(Failures);
            CleanUp?.Invoke();
        }

        return false;
    }

    public void Reset()
    {
        Failure = null;
        Failures = 0;
    }

    private bool IsBackingOff()
    {
        // A clock that was set back ends the wait.
        var waited = getNow() - _failedAt;
        return waited >= 0 && waited < _delay.TotalSeconds * UnixNanoseconds.PerSecond;
    }
}
