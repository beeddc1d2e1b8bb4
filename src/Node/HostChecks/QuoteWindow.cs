using Weir.Protocol.Cluster;
using Weir.Protocol.Time;

namespace Weir.Node.HostChecks;

/// <summary>A line or an error that a finding can quote.</summary>
/// <param name="At">Nanoseconds since the epoch.</param>
internal sealed record Quote(string Text, long At, bool IsError);

/// <summary>The rule for what a finding quotes, on every platform: the last error of the run that has failed, or else
/// its last line. Times are nanoseconds since the epoch. It is pure.</summary>
internal readonly struct QuoteWindow
{
    private const long LengthMs = 5 * TimeSpan.MillisecondsPerMinute;

    /// <summary>A line can be stamped after the event: a database logs the kill of its backend.</summary>
    private const long AfterMs = 1000;

    private readonly long _runStartedAt;

    public QuoteWindow(HostReading reading)
    {
        var endMs = reading.RunEndedAt > 0 ? reading.RunEndedAt : reading.LastAt + AfterMs;
        From = (endMs - LengthMs) * UnixNanoseconds.PerMillisecond;
        To = endMs * UnixNanoseconds.PerMillisecond;
        _runStartedAt = reading.RunStartedAt * UnixNanoseconds.PerMillisecond;
    }

    /// <summary>It can be earlier than the start of the run.</summary>
    public long From { get; }

    public long To { get; }

    /// <summary>The timestamp that a pipeline reads from a line often has only whole seconds.</summary>
    public long RunFrom => Math.Max(From, _runStartedAt - _runStartedAt % UnixNanoseconds.PerSecond);

    public bool Contains(long timestamp) => timestamp >= RunFrom && timestamp < To
        && (timestamp >= _runStartedAt || timestamp == RunFrom);

    /// <returns>The one to quote; null if neither is of the run.</returns>
    public Quote? Choose(Quote? known, Quote? found)
    {
        if (known is not null && !Contains(known.At)) known = null;
        if (found is null || !Contains(found.At)) return known;
        if (known is null) return found;
        if (known.IsError != found.IsError) return known.IsError ? known : found;
        return found.At >= known.At ? found : known;
    }
}
