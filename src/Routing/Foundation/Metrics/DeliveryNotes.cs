using System.Globalization;
using Weir.Protocol.Time;
using Weir.Routing.Foundation.Faults;

namespace Weir.Routing.Foundation.Metrics;

/// <summary>Collects details about deliveries that the status shows in addition to the states of lanes, by destination.
/// They are kept only in memory. Thread-safe.</summary>
internal sealed class DeliveryNotes
{
    private const int StreamsMax = 3;
    private const int StreamLengthMax = 120;

    private static readonly TimeSpan UnverifiedShownFor = TimeSpan.FromHours(1);

    /// <summary>How long the note that a backlog of traces is sent at a limited rate stays after the last delay, so
    /// that the note does not flicker between two pushes.</summary>
    private static readonly TimeSpan PaceShownFor = TimeSpan.FromSeconds(10);

    private readonly Lock _gate = new();
    private readonly Dictionary<string, Unverified> _unverified = [];
    private readonly Dictionary<string, Pace> _paces = [];

    /// <param name="from">The oldest timestamp, in Unix nanoseconds.</param>
    public void AddUnverified(string destination, IEnumerable<string> streams, long from, long to, DateTimeOffset now)
    {
        lock (_gate)
        {
            var known = _unverified.GetValueOrDefault(destination);
            if (known is null || now - known.At > UnverifiedShownFor) known = new Unverified([], from, to, now);
            var names = known.Streams.Union(streams.Select(stream => FaultText.Cut(stream, StreamLengthMax)));
            _unverified[destination] =
                new Unverified([.. names.Take(StreamsMax)], Math.Min(known.From, from), Math.Max(known.To, to), now);
        }
    }

    /// <summary>Adds details to a fault about lines or traces whose delivery could not be verified: the streams and
    /// times of the lines, or the rate of traces per second.</summary>
    public Fault Describe(Fault fault)
    {
        lock (_gate)
        {
            if (fault.Kind == LossFaults.TracesUnverified && _paces.TryGetValue(fault.Subject, out var pace))
                return fault.With("rate", pace.TracesPerSecond);
            if (fault.Kind != LossFaults.Unverified && fault.Kind != LossFaults.UnverifiedAmidRejections) return fault;
            if (!_unverified.TryGetValue(fault.Subject, out var lines)) return fault;
            return fault.With("streams", string.Join(", ", lines.Streams)).With("from", Format(lines.From))
                .With("to", Format(lines.To));
        }
    }

    public void AddPace(string destination, long tracesPerSecond, DateTimeOffset until)
    {
        lock (_gate) _paces[destination] = new Pace(tracesPerSecond, until + PaceShownFor);
    }

    public List<Fault> ListPaces(DateTimeOffset now)
    {
        lock (_gate)
        {
            return [.. _paces.Where(pace => pace.Value.Until > now)
                .Select(pace => LossFaults.TracesPaced.Create(pace.Key).With("rate", pace.Value.TracesPerSecond))];
        }
    }

    private static string Format(long timestamp) =>
        UnixNanoseconds.ToTime(timestamp).ToString("yyyy-MM-dd'T'HH:mm'Z'", CultureInfo.InvariantCulture);

    private sealed record Pace(long TracesPerSecond, DateTimeOffset Until);

    private sealed record Unverified(string[] Streams, long From, long To, DateTimeOffset At);
}
