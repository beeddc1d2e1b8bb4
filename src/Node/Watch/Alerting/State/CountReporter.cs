using Google.Protobuf;
using Weir.Protocol.Cluster;
using Weir.Routing.Delivery.Counting;
using Weir.Routing.Expressions.Fingerprints;
using Weir.Routing.Foundation.Compatibility;
using Weir.Routing.Foundation.Faults;

namespace Weir.Node.Watch.Alerting.State;

/// <summary>Runs the evaluator's counters on this node, and reports their counts. A report is repeated until it is
/// confirmed, and its id lets the evaluator add it only once.</summary>
internal sealed class CountReporter
{
    private static readonly TimeSpan GapMin = TimeSpan.FromSeconds(1), ResendAfter = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan UncountedShownFor = TimeSpan.FromHours(1);

    private readonly Lock _gate = new();
    private readonly LineCounting _counting;
    private readonly IStateFile _file;
    private readonly TimeProvider _time;
    private readonly ClockSetback _clock;
    private readonly Func<string, NodeMessage, ValueTask<bool>> _send;
    private StoredCountReports _saved;
    private CounterList _counters;
    private CountReport? _unconfirmed;
    private HashSet<string> _reported = [];
    private TimeSpan _gap = GapMin;
    private bool _isAsked, _isComplete, _isExpecting;
    private long _sentAt;

    /// <summary>The ids of the counters whose lines have all come from sources that are neither blocked nor lagging;
    /// null while no source is blocked or lagging.</summary>
    private List<string>? _readCounters;

    private bool _hasSourceNews;
    private volatile Fault? _uncounted;

    /// <summary>Restores the saved counters, so that no line is missed before the evaluator first contacts this
    /// node.</summary>
    public CountReporter(
        LineCounting counting, IStateFile file, TimeProvider time, Func<string, NodeMessage, ValueTask<bool>> send)
    {
        (_counting, _file, _time, _send) = (counting, file, time, send);
        _clock = new ClockSetback(time);
        _saved = file.Load(StoredCountReports.Parser);
        (_counters, _unconfirmed) = (_saved.Counters ??= new(), _saved.Unconfirmed?.Clone());
        _isComplete = counting.Install(_counters);
        counting.Restore(_saved);
    }

    /// <summary>The id of the evaluator that last sent a <see cref="CountOrder"/> to this node; "" before the
    /// first.</summary>
    public string Evaluator { get; private set; } = "";

    public Fault? Fault => _file.Fault
        ?? (_time.GetUtcNow() - _uncounted?.Since < UncountedShownFor ? _uncounted : null);

    /// <summary>Makes a fleet node that has no counters yet buffer its first lines, until it hears from the
    /// evaluator.</summary>
    public void ExpectCounters()
    {
        lock (_gate)
        {
            _isExpecting = _counters.Specs.Count == 0;
            if (_isExpecting) _counting.ExpectCounters();
        }
    }

    /// <param name="behind">The source components that are blocked or lag.</param>
    public void NoteSources(IReadOnlyCollection<string> behind)
    {
        var read = behind.Count == 0 ? null : _counting.ListIndependent(behind);
        lock (_gate)
        {
            if (read is null ? _readCounters is null : _readCounters?.SequenceEqual(read) == true) return;
            _readCounters = read;
            _hasSourceNews = true;
        }

        _counting.Counted.Set();
    }

    public void Follow(string evaluator, CountOrder order)
    {
        lock (_gate)
        {
            (Evaluator, _isAsked) = (evaluator, _isAsked || order.AsksReport);
            _gap = TimeSpan.FromMilliseconds(Math.Max(order.GapMs, GapMin.TotalMilliseconds));
            if (order.Confirmed == _unconfirmed?.Id) _unconfirmed = null;
            if (order.Counters is { } counters && (_isExpecting || counters.Digest != _counters.Digest))
                (_counters, _isComplete, _isExpecting) = (counters, _counting.Install(counters), false);
            if (!_counting.IsActive) _unconfirmed = null;
        }

        _counting.Counted.Set();
    }

    public async Task RunAsync(CancellationToken cancel)
    {
        while (true)
        {
            var isIdle = await ReportAsync(isLast: false);
            await _counting.Counted.WaitAsync(isIdle ? Timeout.InfiniteTimeSpan : GapMin, _time, cancel);
        }
    }

    /// <summary>Sends a report if one is due.</summary>
    /// <param name="isLast">Sends and saves the last counts, after the sources have stopped.</param>
    /// <returns>True if there is nothing to do until more lines are counted or the evaluator sends a message.</returns>
    public async Task<bool> ReportAsync(bool isLast)
    {
        var leftOut = _counting.CountEarlyLines();
        if (leftOut > 0)
            _uncounted = AlertFaults.LinesUncounted.Create().With("lines", leftOut) with { Since = _time.GetUtcNow() };
        var isEntryOpen = _counting.EndEntries(isLast);
        var pending = _counting.ListPending();
        var stored = new StoredCountReports();
        ByteString bytes;
        lock (_gate)
        {
            // Report the first match of a short-form rule quickly, without waiting for the long report interval of a
            // large fleet.
            var isUrgent = _hasSourceNews || pending.Exists(one => one.IsByArrival && !_reported.Contains(one.Id));
            var isRepeat = _unconfirmed is not null;
            var hasNews = isRepeat || pending.Count > 0 || _hasSourceNews;
            var isDue = isLast || _time.GetElapsedTime(_sentAt) >= (isRepeat ? ResendAfter : isUrgent ? GapMin : _gap);
            if (!_isAsked && !(isDue && hasNews)) return !hasNews && !isEntryOpen;

            var report = _unconfirmed ??= TakeReport(pending);
            if (isRepeat) report.HasMore = pending.Count > 0;
            Describe(report, isRepeat);
            (bytes, _isAsked, _sentAt) = (report.ToByteString(), false, _time.GetTimestamp());

            // Write the counts to disk only if a report has to be repeated, or at a stop. Once the file has counts that
            // were not yet in a report, the report that takes them must be saved with its id, so that they are not
            // counted twice after a restart.
            stored.Counters = _counters;
            if (isRepeat || isLast || _saved.Pending.Count > 0)
            {
                // omit the clock, or each resend would change the file
                stored.Unconfirmed = new CountReport(report) { ClockMs = 0 };
                _counting.Save(stored);
            }
        }

        if (_file.HasFailed || !stored.Equals(_saved)) _file.Write((_saved = stored).ToByteArray());
        if (Evaluator.Length > 0) await _send(Evaluator, new NodeMessage { AlertCounts = bytes });
        return false;
    }

    private CountReport TakeReport(List<LineCounter> pending)
    {
        var report = _counting.TakeReport();
        report.Id = (ulong)Random.Shared.NextInt64() + 1;
        _reported = [.. pending.Select(one => one.Id)];
        _hasSourceNews = false;
        return report;
    }

    /// <summary>Sets the fields of a report that can change each time it is resent, such as the clock.</summary>
    private void Describe(CountReport report, bool isRepeat)
    {
        report.Digest = _counters.Digest;
        PreviousRelease.AddFlags(report);
        report.KindsRevision = ErrorFingerprint.Revision;
        report.IsIncomplete = !_isComplete;
        report.IsBehind = _readCounters is not null;
        report.ReadCounters.Clear();
        report.ReadCounters.Add(_readCounters ?? []);
        report.ClockMs = _clock.Read(out var stepMs);
        if (isRepeat && stepMs != 0) _counting.Shift(report, stepMs);
    }
}
