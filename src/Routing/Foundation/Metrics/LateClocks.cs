using Weir.Protocol.Batches;
using Weir.Protocol.Time;
using Weir.Routing.Foundation.Faults;

namespace Weir.Routing.Foundation.Metrics;

/// <summary>Finds streams whose lines always have the same age when they are read, as with a wrong time zone. During
/// the first read of an old file, the age decreases instead. Times are Unix nanoseconds. Thread-safe.</summary>
internal sealed class LateClocks
{
    /// <summary>The smallest lag that is tracked. Time zones differ by at least half an hour, less some clock
    /// drift.</summary>
    public const long LagMin = 25 * Minute;

    private const int StreamsMax = 4096;
    private const int NotesMax = 3;

    private const long Minute = 60 * UnixNanoseconds.PerSecond;
    private const long Tolerance = 4 * UnixNanoseconds.PerSecond;
    private const long SteadyAfter = 10 * UnixNanoseconds.PerSecond;
    private const long ShownFor = 15 * Minute;

    private readonly Dictionary<(string Source, LabelSet Stream), Clock> _clocks = [];

    /// <param name="lag">At least <see cref="LagMin"/>.</param>
    /// <returns>Whether the stream has kept this lag, so that its lines are new in spite of their timestamps.</returns>
    public bool Observe(string source, LabelSet stream, long lag, long now)
    {
        lock (_clocks)
        {
            if (!_clocks.TryGetValue((source, stream), out var clock))
            {
                if (_clocks.Count >= StreamsMax) return false;
                _clocks[(source, stream)] = clock = new Clock();
            }

            // Restart the measurement if the lag has changed. Once the lag is steady, allow a minute, because a line
            // may be read a few seconds late.
            if (Math.Abs(lag - clock.Lag) > (clock.IsSteady ? Minute : Tolerance))
            {
                clock.Lag = lag;
                clock.Since = now;
            }

            clock.SeenAt = now;
            return clock.IsSteady;
        }
    }

    /// <summary>Forgets the streams that have had no late line for 15 minutes, and reports the remaining streams whose
    /// lag is steady.</summary>
    /// <returns>One note for each source and lag, where lags are grouped to the nearest quarter of an hour. At most
    /// <see cref="NotesMax"/> notes.</returns>
    public List<Fault> Review(long now)
    {
        lock (_clocks)
        {
            foreach (var (key, clock) in _clocks)
                if (Math.Abs(now - clock.SeenAt) > ShownFor) _clocks.Remove(key);
            return
            [
                .. _clocks.Where(stream => stream.Value.IsSteady)
                    .GroupBy(stream => $"{stream.Key.Source} {Math.Round(stream.Value.Lag / (15.0 * Minute))}")
                    .Take(NotesMax).Select(alike => LossFaults.TimestampsBehind.Create(alike.First().Key.Source)
                        .With("stream", alike.First().Key.Stream.ToString()).WithPositive("others", alike.Count() - 1)
                        .With("lag", alike.First().Value.Lag / UnixNanoseconds.PerSecond)),
            ];
        }
    }

    private sealed class Clock
    {
        public long Lag { get; set; }

        public long Since { get; set; }

        public long SeenAt { get; set; }

        public bool IsSteady => SeenAt - Since >= SteadyAfter;
    }
}
