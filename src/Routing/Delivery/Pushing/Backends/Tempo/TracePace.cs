using Weir.Routing.Delivery.Lanes;

namespace Weir.Routing.Delivery.Pushing.Backends.Tempo;

/// <param name="TracesPerSecond">This node's share of <c>backlog_traces_per_second</c>.</param>
/// <param name="IsConfigured">Whether the user has set the pace. Otherwise a standalone node lowers it, to leave room
/// for other senders.</param>
internal readonly record struct PaceSetting(double TracesPerSecond, bool IsConfigured);

/// <summary>Limits the rate at which the backlog of traces is sent after an outage, for all lanes of an endpoint and
/// tenant. Tempo holds at most 10,000 traces in memory ("live traces"), and discards further ones although it answers
/// 200. It therefore sustains about 650 traces a second. Thread-safe.</summary>
internal sealed class TracePace(TimeProvider time)
{
    // The burst that the pace allows, in seconds of traces.
    private const double Burst = 2;

    /// <summary>Data that has waited this many seconds without any delivery indicates an outage, wherever on the path
    /// it was.</summary>
    private const double OutageMin = 5;

    /// <summary>Unless <c>backlog_traces_per_second</c> is set, a standalone node sends a backlog at most this many
    /// times faster than it accumulated. The first <see cref="FirstTraces"/> traces of the backlog are exempt, and the
    /// rate is never below twice the current input rate.</summary>
    private const int SpeedUpMax = 20;

    private const int FirstTraces = 500;

    /// <summary>The largest backlog, in traces, that is assumed to be safe. A few senders with larger backlogs can
    /// exceed Tempo's limit together.</summary>
    private const int HarmlessTracesMax = 2000;

    private readonly Lock _gate = new();
    private readonly Dictionary<string, TraceSource> _sources = [];
    private readonly long _createdAt = time.GetTimestamp();
    private double _prunedAt;
    private double _recoveredAt = double.NegativeInfinity;
    private double _bytesPerSecond; // the latest pace, in compressed bytes
    private double _nextAt = double.NegativeInfinity;
    private long _drainedTraces;
    private bool _isFailing;
    private bool _isWeir;
    private int _recoveries;

    /// <summary>The number of outages that have ended. A request that was scheduled before the latest one ended has to
    /// be scheduled again.</summary>
    public int Recoveries => Volatile.Read(ref _recoveries);

    private double Now => time.GetElapsedTime(_createdAt).TotalSeconds;

    /// <summary>Updates what is known of these backlogs.</summary>
    /// <returns>Whether any of the backlogs remains from an outage, and has to be paced.</returns>
    public bool Observe(IReadOnlyList<SourceBacklog> backlogs)
    {
        lock (_gate)
        {
            var isPaced = false;
            foreach (var backlog in backlogs)
            {
                if (!_sources.TryGetValue(backlog.Source, out var source)) _sources[backlog.Source] = source = new();
                source.Observe(backlog, Now);
                UpdateDrain(source, backlog);
                isPaced |= source.IsDraining;
            }

            return isPaced && !_isWeir;
        }
    }

    /// <returns>Traces per second.</returns>
    public double GetRate(double bytesPerTrace, PaceSetting setting)
    {
        lock (_gate)
        {
            var now = Now;
            var input = _sources.Values.Sum(source => source.GetInputRate(now));
            var arose = setting.IsConfigured ? 0 : _sources.Values.Sum(source => source.AroseRate);
            var limit = arose > 0 ? SpeedUpMax * arose / bytesPerTrace : double.MaxValue;
            return Math.Max(Math.Min(setting.TracesPerSecond, limit), 2 * input / bytesPerTrace);
        }
    }

    /// <returns>The wait before a request, and the pace in traces per second.</returns>
    public (TimeSpan Wait, double Rate) Reserve(int traces, double bytesPerTrace, PaceSetting setting)
    {
        lock (_gate)
        {
            var rate = GetRate(bytesPerTrace, setting);
            _bytesPerSecond = rate * bytesPerTrace;
            if (_isFailing) return (TimeSpan.Zero, rate); // the backoff spaces the attempts

            _drainedTraces += traces;
            var startAt = Math.Max(_nextAt, Now - Burst);
            var isFirst = _drainedTraces <= FirstTraces;
            _nextAt = startAt + traces / (isFirst ? Math.Max(rate, setting.TracesPerSecond) : rate);
            return (TimeSpan.FromSeconds(Math.Max(startAt - Now, 0)), rate);
        }
    }

    /// <summary>Whether the endpoint may have discarded some of the backlog that is being drained.</summary>
    public bool IsBacklogLarge(double bytesPerTrace)
    {
        lock (_gate)
        {
            var bytes = _sources.Values.Where(source => source.IsDraining).Sum(source => source.DrainBytes);
            return bytes / bytesPerTrace > HarmlessTracesMax;
        }
    }

    public void NoteFailure()
    {
        lock (_gate) _isFailing = true;
    }

    /// <param name="isWeir">True if the endpoint is a Weir listener, which stores all that it accepts.</param>
    public void NoteAccepted(IReadOnlyList<SourceBacklog> backlogs, int bytes, bool isWeir)
    {
        lock (_gate)
        {
            if (_isFailing)
            {
                _recoveries++;
                _recoveredAt = Now;
            }

            _isFailing = false;
            _isWeir = isWeir;
            foreach (var backlog in backlogs)
                _sources.GetValueOrDefault(backlog.Source)?.NoteDelivered(bytes / backlogs.Count, Now);

            if (Now - _prunedAt < TraceSource.InputWindow) return;
            _prunedAt = Now;
            foreach (var (key, source) in _sources)
                if (Now - source.SeenAt > TraceSource.InputWindow) _sources.Remove(key);
        }
    }

    private void UpdateDrain(TraceSource source, SourceBacklog backlog)
    {
        var age = backlog.Age.TotalSeconds;
        var wasEmpty = Now - source.DeliveredAt > age + OutageMin;
        var hasWaited = Math.Min(age, Now - source.DeliveredAt) >= OutageMin;
        if (_isFailing || hasWaited || Now - _recoveredAt < age)
        {
            var isNewBacklog = !source.IsDraining || wasEmpty;
            if (isNewBacklog) _drainedTraces = 0;
            if (isNewBacklog || _isFailing || source.DrainBeganAt < _recoveredAt) source.BeginDrain();
        }
        else if (age < OutageMin && (wasEmpty || backlog.Bytes <= Burst * _bytesPerSecond))
        {
            source.EndDrain();
        }
    }
}
