using Google.Protobuf;
using Weir.Protocol.Cluster;
using Weir.Routing.Delivery.Counting;

namespace Weir.Node.Alerting.State;

/// <summary>Runs the evaluator's counters on this node, and reports their counts. A report is repeated until it is
/// confirmed, and its id lets the evaluator add it only once.</summary>
internal sealed class CountReporter
{
    private static readonly TimeSpan GapMin = TimeSpan.FromSeconds(1), ResendAfter = TimeSpan.FromSeconds(5);

    private readonly Lock _gate = new();
    private readonly LineCounting _counting;
    private readonly StateFile _file;
    private readonly TimeProvider _time;
    private readonly Func<string, NodeMessage, ValueTask<bool>> _send;
    private StoredCountReports _saved;
    private CounterList _counters;
    private CountReport? _unconfirmed;
    private HashSet<string> _reported = [];
    private TimeSpan _gap = GapMin;
    private bool _isAsked, _isComplete;
    private long _sentAt;

    /// <summary>Restores the counters, so that no line is missed between the start and the first order.</summary>
    public CountReporter(
        LineCounting counting, StateFile file, TimeProvider time, Func<string, NodeMessage, ValueTask<bool>> send)
    {
        (_counting, _file, _time, _send) = (counting, file, time, send);
        _saved = file.Load(StoredCountReports.Parser);
        (_counters, _unconfirmed) = (_saved.Counters ??= new(), _saved.Unconfirmed?.Clone());
        _isComplete = counting.Install(_counters);
        counting.Restore(_saved.Pending.Clone());
    }

    /// <summary>The id of the node that gave the last order; "" before the first.</summary>
    public string Evaluator { get; private set; } = "";

    public void Follow(string evaluator, CountOrder order)
    {
        lock (_gate)
        {
            (Evaluator, _isAsked) = (evaluator, _isAsked || order.AsksReport);
            _gap = TimeSpan.FromMilliseconds(Math.Max(order.GapMs, GapMin.TotalMilliseconds));
            if (order.Confirmed == _unconfirmed?.Id) _unconfirmed = null;
            if (order.Counters is { } counters && counters.Digest != _counters.Digest)
                (_counters, _isComplete) = (counters, _counting.Install(counters));
            if (!_counting.IsActive) _unconfirmed = null;
        }

        _counting.Counted.Set();
    }

    public async Task RunAsync(CancellationToken cancel)
    {
        while (true)
        {
            var pending = _counting.ListPending();
            await ReportAsync(pending, isLast: false);
            var isIdle = pending.Count == 0 && _unconfirmed is null;
            await _counting.Counted.WaitAsync(isIdle ? Timeout.InfiniteTimeSpan : GapMin, _time, cancel);
        }
    }

    /// <summary>Sends and saves the last counts. Call it after the sources have stopped.</summary>
    public Task StopAsync() => ReportAsync(_counting.ListPending(), isLast: true);

    private async Task ReportAsync(List<LineCounter> pending, bool isLast)
    {
        var stored = new StoredCountReports();
        ByteString bytes;
        lock (_gate)
        {
            // The first match of a short-form rule does not wait for the long gap of a large fleet.
            var isUrgent = pending.Exists(counter => counter.IsByArrival && !_reported.Contains(counter.Id));
            var isRepeat = _unconfirmed is not null;
            var isDue = isLast || _time.GetElapsedTime(_sentAt) >= (isRepeat ? ResendAfter : isUrgent ? GapMin : _gap);
            if (!_isAsked && !(isDue && (isRepeat || pending.Count > 0))) return;

            var report = _unconfirmed ??= _counting.TakeReport();
            if (isRepeat) report.HasMore = pending.Count > 0;
            else (report.Id, _reported) = ((ulong)Random.Shared.NextInt64() + 1, [.. pending.Select(one => one.Id)]);
            (report.Digest, report.IsIncomplete) = (_counters.Digest, !_isComplete);
            (bytes, _isAsked, _sentAt) = (report.ToByteString(), false, _time.GetTimestamp());

            // Counts reach the disk only while they are stuck. Once there, they must be saved with their report's id.
            stored.Counters = _counters;
            if (isRepeat || isLast || _saved.Pending.Count > 0)
            {
                stored.Unconfirmed = report.Clone();
                stored.Pending.Add(_counting.CopyPending());
            }
        }

        if (_file.HasFailed || !stored.Equals(_saved)) _file.Write((_saved = stored).ToByteArray());
        if (Evaluator.Length > 0) await _send(Evaluator, new NodeMessage { AlertCounts = bytes });
    }
}
