using Weir.Node.Deliver.Store.Search;
using Weir.Node.OperatingSystem.Linux;
using Weir.Protocol.Time;
using Weir.Routing.Expressions.Filters;
using Weir.Routing.Foundation.Faults;
using Weir.Routing.Foundation.Loops;
using Weir.Routing.Foundation.Ports;

namespace Weir.Node.Deliver.Store;

/// <summary>Runs the <see cref="StoreMaintenance"/> whenever the store asks for it. It has no timer unless some work
/// is waiting.</summary>
internal sealed class MaintenanceLoop : IAsyncDisposable
{
    private static readonly TimeSpan LookEvery = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan TotalEvery = TimeSpan.FromHours(1);
    private static readonly TimeSpan TotalTimeMax = TimeSpan.FromSeconds(5);

    private readonly Signal _needsWork = new();
    private readonly CancellationTokenSource _stop = new();
    private readonly LogStore _store;
    private readonly TimeProvider _time;
    private readonly IProcessLog _log;
    private readonly Task _running;
    private HashSet<string> _loggedCodes = [];
    private long? _totalledAt;

    public MaintenanceLoop(LogStore store, Supervisor parent, IProcessLog log, TimeProvider time)
    {
        _store = store;
        _log = log;
        _time = time;
        store.Catalog.NeedsWork += _needsWork.Set;
        // Check after each push whether a garbage collection is due. Normally the spool's commits do that, but pushes
        // from other senders bypass the spool.
        store.Catalog.Added = new GarbagePace(time).Look;
        var supervisor = parent.CreateChild("store", "loop");
        _running = Task.Run(() => supervisor.RunAsync(RunAsync, RestartPolicy.Forever, _stop.Token));
    }

    public async ValueTask DisposeAsync()
    {
        _store.Catalog.NeedsWork -= _needsWork.Set;
        await _stop.CancelAsync();
        await _running.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        _stop.Dispose();
    }

    /// <summary>Runs the maintenance on a dedicated thread, to leave the thread pool free for delivery. The same thread
    /// also waits between runs, because <c>ArrayPool</c> caches a buffer of each size per thread, and those of an ended
    /// thread become garbage.</summary>
    private Task RunAsync(CancellationToken cancel) =>
        Task.Factory.StartNew(() => Run(cancel), cancel, TaskCreationOptions.LongRunning, TaskScheduler.Default);

    private void Run(CancellationToken cancel)
    {
        while (true)
        {
            Work(cancel);
            var longest = _store.Maintenance.IsWaiting ? LookEvery : Timeout.InfiniteTimeSpan;
            _needsWork.WaitAsync(longest, _time, cancel).AsTask().GetAwaiter().GetResult();
        }
    }

    private void Work(CancellationToken cancel)
    {
        LogNewWarnings();
        _store.Maintenance.Run(cancel);
        LogNewWarnings();
        if (_store.IsEmpty || (_totalledAt is not null && _time.GetElapsedTime(_totalledAt.Value) < TotalEvery)) return;
        _totalledAt = _time.GetTimestamp();
        TotalErrors(cancel);
    }

    private void LogNewWarnings()
    {
        var warnings = _store.ListNotes(_time.GetUtcNow()).Where(note => note.Level > FaultLevel.Note).ToList();
        foreach (var warning in warnings.ExceptBy(_loggedCodes, note => note.Code))
            _log.Write(LogSeverity.Warn, "store", warning.Message);
        _loggedCodes = [.. warnings.Select(note => note.Code)];
    }

    /// <summary>Fills the <see cref="ErrorTotalsCache"/> in advance. A query for errors also needs the totals from
    /// before its period to tell which errors are new, and even the first query then finds them in the cache.</summary>
    private void TotalErrors(CancellationToken cancel)
    {
        using var timeUp = new CancellationTokenSource(TotalTimeMax, _time);
        using var late = CancellationTokenSource.CreateLinkedTokenSource(timeUp.Token, cancel);
        var until = UnixNanoseconds.Of(_time.GetUtcNow() - TotalEvery);
        var query = new LineQuery(LogFilter.All, 0, until) { ErrorDetail = ErrorDetail.Totals };
        try
        {
            new StoreSearch(_store, _store.Catalog.LabelSets).VisitErrors(query, _ => { }, late.Token);
        }
        catch (Exception failure) when (failure is OperationCanceledException or IOException)
        {
            // The next query computes the missing totals. If the store cannot be read, that query reports the failure.
        }
    }
}
