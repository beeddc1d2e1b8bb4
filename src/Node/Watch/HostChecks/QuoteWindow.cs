using Weir.Protocol.Cluster;
using Weir.Protocol.Time;

namespace Weir.Node.Watch.HostChecks;

/// <summary>A line or an error that a finding can quote.</summary>
/// <param name="At">Nanoseconds since the epoch.</param>
internal sealed record Quote(string Text, long At, bool IsError);

/// <summary>Decides which line a finding quotes, on every platform: the last error of the failed run, or else its last
/// line. Times are nanoseconds since the epoch. Has no side effects.</summary>
internal readonly struct QuoteWindow
{
    private const long LengthMs = 5 * TimeSpan.MillisecondsPerMinute;

    /// <summary>How long after the event a line may be stamped, as when a database logs the kill of its
    /// backend.</summary>
    private const long AfterMs = 1000;

    private readonly long _runStartedAt;

    public QuoteWindow(HostReading reading)
    {
        var endMs = reading.RunEndedAt > 0 ? reading.RunEndedAt : reading.LastAt + AfterMs;
        From = (endMs - LengthMs) * UnixNanoseconds.PerMillisecond;
        To = endMs * UnixNanoseconds.PerMillisecond;
        _runStartedAt = reading.RunStartedAt * UnixNanoseconds.PerMillisecond;
    }

    /// <summary>The start of the search window. It can be earlier than the start of the run.</summary>
    public long From { get; }

    public long To { get; }

    /// <summary>The start of the run within the window, rounded down, because timestamps parsed from lines often have
    /// only whole seconds.</summary>
    public long RunFrom => Math.Max(From, _runStartedAt - _runStartedAt % UnixNanoseconds.PerSecond);

    public bool Contains(long timestamp) => timestamp >= RunFrom && timestamp < To
        && (timestamp >= _runStartedAt || timestamp == RunFrom);

    /// <returns>The better quote; null if neither is from the run.</returns>
    public Quote? Choose(Quote? known, Quote? found)
    {
        if (known is not null && !Contains(known.At)) known = null;
        if (found is null || !Contains(found.At)) return known;
        if (known is null) return found;
        if (known.IsError != found.IsError) return known.IsError ? known : found;
        return found.At >= known.At ? found : known;
    }
}
