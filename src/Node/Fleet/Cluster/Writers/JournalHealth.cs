using Weir.Routing.Foundation.Faults;
using Weir.Routing.Foundation.Metrics;
using Weir.Routing.Foundation.Ports;

namespace Weir.Node.Fleet.Cluster.Writers;

/// <summary>Tracks the health of a writer's database, across restarts of its persistent actor. Thread-safe.</summary>
/// <param name="location">The path or the server, for the remedy.</param>
internal sealed class JournalHealth(Fact location, NodeEvents events, TimeProvider time)
{
    /// <summary>A replay of the journal that reads nothing for this long counts as failed, even if it is still
    /// trying.</summary>
    public static readonly TimeSpan StallMax = TimeSpan.FromMinutes(1);

    private readonly TaskCompletionSource _tried = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly Lock _gate = new();
    private Fault? _trouble;
    private ITimer? _stall; // non-null while a recovery runs
    private volatile bool _hasRecovered;

    private readonly Metric _failures = events.Metrics.Counter(
        "weir_fleet_database_failures_total", "Failures to read or store the decisions of the cluster.").With();

    /// <summary>Completes when the first recovery has succeeded or failed.</summary>
    public Task Tried => _tried.Task;

    /// <summary>Whether the whole journal has been read since the writer started.</summary>
    public bool HasRecovered => _hasRecovered;

    /// <summary>The database's current fault; null while it works.</summary>
    public Fault? Trouble
    {
        get
        {
            lock (_gate) return _trouble;
        }
    }

    /// <summary>Raised when the whole journal has been read.</summary>
    public event Action? Recovered;

    /// <summary>Starts the stall timer unless it is running: a new attempt after a timeout does not count as
    /// progress.</summary>
    public void NoteRecoveryStarted()
    {
        lock (_gate) _stall ??= time.CreateTimer(_ => NoteStall(), null, StallMax, Timeout.InfiniteTimeSpan);
    }

    public void NoteProgress()
    {
        lock (_gate) _stall?.Change(StallMax, Timeout.InfiniteTimeSpan);
    }

    /// <summary>Reports a failed recovery. A timeout of a single attempt is ignored, and left to the stall
    /// timer.</summary>
    public void NoteRecoveryFailure(Exception failure)
    {
        if (JournalDatabase.IsTimeout(failure)) return;
        EndStallWatch();
        NoteFailure(failure);
    }

    /// <param name="isComplete">Whether no decision waits to be stored. Only then is the fault cleared, because reading
    /// also works on a full disk.</param>
    public void NoteRecovered(bool isComplete)
    {
        EndStallWatch();
        _hasRecovered = true;
        if (isComplete) NoteStored();
        _tried.TrySetResult();
        Recovered?.Invoke();
    }

    public void NoteStored()
    {
        lock (_gate)
        {
            if (_trouble is null) return;
            _trouble = null;
        }

        events.Log.Write(LogSeverity.Info, "cluster", "the database has recovered and has all decisions");
    }

    public void NoteFailure(Exception failure)
    {
        var cause = JournalDatabase.IsTimeout(failure) || failure is Akka.Pattern.OpenCircuitException
            ? "no response" : failure.GetBaseException().Message.TrimEnd('.');
        var fault = FleetFaults.DatabaseFailing.Create().With("error", cause).With(location.Name, location.Value);
        bool isNews;
        lock (_gate)
            (isNews, _trouble) = (_trouble is null, fault with { Since = _trouble?.Since ?? time.GetUtcNow() });
        _failures.Increment();
        if (isNews) events.Log.Write(LogSeverity.Error, "cluster", fault.Message);
        _tried.TrySetResult();
    }

    /// <summary>Logs that the database has lost confirmed writes. The journal stores them again, so no fault is
    /// raised.</summary>
    public void NoteLoss(long rows) => events.Log.Write(LogSeverity.Warn, "cluster",
        "the database has lost its latest changes, as after a failover: storing the decisions again",
        new LogField("lost_rows", rows));

    private void NoteStall()
    {
        if (EndStallWatch()) NoteFailure(new TimeoutException());
    }

    /// <returns>Whether a recovery was running.</returns>
    private bool EndStallWatch()
    {
        lock (_gate)
        {
            var wasRunning = _stall is not null;
            _stall?.Dispose();
            _stall = null;
            return wasRunning;
        }
    }
}
