using Weir.Routing.Foundation.Faults;
using Weir.Routing.Foundation.Metrics;
using Weir.Routing.Foundation.Ports;

namespace Weir.Node.Cluster.Writers;

/// <summary>How a writer's database is, over all lives of its persistent actor. Any thread.</summary>
/// <param name="location">The path or the server, for the remedy.</param>
internal sealed class JournalHealth(Fact location, NodeEvents events, TimeProvider time)
{
    private readonly TaskCompletionSource _tried = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly Lock _gate = new();
    private Fault? _trouble;

    private readonly Metric _failures = events.Metrics.Counter(
        "weir_fleet_database_failures_total", "Failures to read or store the decisions of the cluster.").With();

    /// <summary>Ends when the first recovery has, however it did.</summary>
    public Task Tried => _tried.Task;

    /// <summary>Null while it works.</summary>
    public Fault? Trouble
    {
        get
        {
            lock (_gate) return _trouble;
        }
    }

    /// <param name="isComplete">Nothing waits to be stored. A full disk can still be read.</param>
    public void NoteRecovered(bool isComplete)
    {
        if (isComplete) NoteStored();
        _tried.TrySetResult();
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
        var cause = failure is Akka.Persistence.RecoveryTimedOutException or Akka.Pattern.OpenCircuitException
            ? "no response" : failure.GetBaseException().Message.TrimEnd('.');
        var fault = FleetFaults.DatabaseFailing.Create().With("error", cause).With(location.Name, location.Value);
        bool isNews;
        lock (_gate)
            (isNews, _trouble) = (_trouble is null, fault with { Since = _trouble?.Since ?? time.GetUtcNow() });
        _failures.Increment();
        if (isNews) events.Log.Write(LogSeverity.Error, "cluster", fault.Message);
        _tried.TrySetResult();
    }
}
