using Weir.Routing.Foundation.Faults;

namespace Weir.Node.Collect.Sources.Syslog;

/// <summary>Creates a note if most of a listener's recent messages do not match its format. Thread-safe.</summary>
internal sealed class ParseFailures
{
    /// <summary>The length of one counting period. The note is based on the messages of the current period and the one
    /// before it.</summary>
    public static readonly TimeSpan Period = TimeSpan.FromMinutes(5);

    /// <summary>Minimum number of failures for a note. Fewer are probably a manual test.</summary>
    private const int FailuresMin = 5;

    private readonly Lock _gate = new();
    private Counts _current, _previous;
    private long _period;

    /// <param name="now">The current time on a monotonic clock.</param>
    public void Add(int messages, int unparsed, TimeSpan now)
    {
        lock (_gate)
        {
            Advance(now);
            _current = new Counts(_current.Messages + messages, _current.Unparsed + unparsed);
        }
    }

    public Fault? FindFault(ListenerOptions listener, TimeSpan now)
    {
        lock (_gate)
        {
            Advance(now);
            var messages = _current.Messages + _previous.Messages;
            var unparsed = _current.Unparsed + _previous.Unparsed;
            if (unparsed < FailuresMin || unparsed * 2 <= messages) return null;
            var isModern = listener.Format == SyslogFormat.Rfc5424;
            return ListenerFaults.FormatMismatch.Create(listener.Address)
                .With("unparsed", unparsed).With("messages", messages)
                .With("format", isModern ? "rfc5424" : "rfc3164").With("other", isModern ? "rfc3164" : "rfc5424");
        }
    }

    private void Advance(TimeSpan now)
    {
        var period = now.Ticks / Period.Ticks;
        if (period <= _period) return;
        _previous = period == _period + 1 ? _current : default;
        _current = default;
        _period = period;
    }

    private readonly record struct Counts(long Messages, long Unparsed);
}
