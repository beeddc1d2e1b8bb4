using Weir.Routing.Delivery.Lanes;

namespace Weir.Routing.Delivery.Writers.Backends.Tempo;

/// <summary>Paces the traces that an outage has left waiting, for all lanes of an endpoint and tenant. Tempo discards
/// traces above 10,000 live ones and answers 200, so it sustains about 650 a second. Thread-safe.</summary>
/// <remarks>The input is measured in compressed bytes, so that live traffic is never decoded.</remarks>
internal sealed class TracePace(TimeProvider time)
{
    // Durations are seconds.
    private const double InputWindow = 600;
    private const double Burst = 2;

    /// <summary>Data that has waited so long without any delivery shows an outage, wherever that was.</summary>
    private const double OutageMin = 5;

    private readonly Lock _gate = new();
    private readonly Dictionary<string, Source> _sources = [];
    private readonly long _createdAt = time.GetTimestamp();
    private double _sentBytes; // of recent input; they decay with the window
    private double _sentAt;
    private double _prunedAt;
    private double _recoveredAt = double.NegativeInfinity;
    private double _bytesPerSecond; // the last pace
    private double _nextAt = double.NegativeInfinity;
    private bool _isFailing;
    private bool _isWeir;
    private int _recoveries;

    /// <summary>Outages that have ended. A request that was paced before the last one has lost its turn.</summary>
    public int Recoveries => Volatile.Read(ref _recoveries);

    private double Now => time.GetElapsedTime(_createdAt).TotalSeconds;

    /// <summary>Updates what is known of these backlogs.</summary>
    /// <returns>Whether any of them is left from an outage.</returns>
    public bool Observe(IReadOnlyList<SourceBacklog> backlogs)
    {
        lock (_gate)
        {
            var isPaced = false;
            foreach (var backlog in backlogs)
            {
                if (!_sources.TryGetValue(backlog.Node, out var source)) _sources[backlog.Node] = source = new Source();
                var age = backlog.Age.TotalSeconds;
                var wasEmpty = Now - source.DeliveredAt > age + OutageMin;
                var hasWaited = Math.Min(age, Now - source.DeliveredAt) >= OutageMin;
                if (_isFailing || hasWaited || Now - _recoveredAt < age) source.IsDraining = true;
                else if (age < OutageMin && (wasEmpty || backlog.Bytes <= Burst * _bytesPerSecond))
                    source.IsDraining = false;
                source.BytesPerSecond = backlog.Bytes / Math.Max(age, InputWindow);
                source.SeenAt = Now;
                isPaced |= source.IsDraining;
            }

            return isPaced && !_isWeir;
        }
    }

    /// <param name="rateMin">Traces per second.</param>
    /// <returns>The wait before a request, and the pace in traces per second.</returns>
    public (TimeSpan Wait, double Rate) Reserve(int traces, int bytes, double rateMin)
    {
        lock (_gate)
        {
            var input = GetSentBytes() / InputWindow + _sources.Values.Sum(source => source.BytesPerSecond);
            var rate = Math.Max(rateMin, 2 * input * traces / bytes);
            _bytesPerSecond = rate * bytes / traces;
            if (_isFailing) return (TimeSpan.Zero, rate); // the backoff spaces the attempts

            var startAt = Math.Max(_nextAt, Now - Burst);
            _nextAt = startAt + traces / rate;
            return (TimeSpan.FromSeconds(Math.Max(startAt - Now, 0)), rate);
        }
    }

    public void NoteFailure()
    {
        lock (_gate) _isFailing = true;
    }

    /// <param name="isWeir">The endpoint is a Weir listener, which stores all that it accepts.</param>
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
            var isRecent = backlogs.All(backlog => backlog.Age.TotalSeconds < InputWindow);
            _sentBytes = GetSentBytes() + (isRecent ? bytes : 0);
            _sentAt = Now;
            foreach (var backlog in backlogs) _sources.GetValueOrDefault(backlog.Node)?.DeliveredAt = Now;

            if (Now - _prunedAt < InputWindow) return;
            _prunedAt = Now;
            foreach (var (node, source) in _sources)
                if (Now - source.SeenAt > InputWindow) _sources.Remove(node);
        }
    }

    private double GetSentBytes() => _sentBytes * Math.Exp((_sentAt - Now) / InputWindow);

    private sealed class Source
    {
        public bool IsDraining { get; set; }

        /// <summary>The input that has built its backlog.</summary>
        public double BytesPerSecond { get; set; }

        public double DeliveredAt { get; set; } = double.NegativeInfinity;

        public double SeenAt { get; set; }
    }
}
