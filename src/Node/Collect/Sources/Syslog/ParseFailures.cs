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

    /// <summary>Returns the name of the RFC format that a listener with this format does not parse.</summary>
    public static string NameOther(SyslogFormat format) => format == SyslogFormat.Rfc5424 ? "rfc3164" : "rfc5424";

    /// <param name="ofOtherFormat">How many of the unparsed messages the other format parses.</param>
    /// <param name="now">The current time on a monotonic clock.</param>
    public void Add(int messages, int unparsed, int ofOtherFormat, TimeSpan now)
    {
        lock (_gate)
        {
            Advance(now);
            _current = new Counts(
                _current.Messages + messages, _current.Unparsed + unparsed, _current.OfOtherFormat + ofOtherFormat);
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
            var otherHelps = (_current.OfOtherFormat + _previous.OfOtherFormat) * 2 > unparsed;
            return ListenerFaults.FormatMismatch.Create(listener.Address)
                .With("unparsed", unparsed).With("messages", messages)
                .With("format", listener.Format == SyslogFormat.Rfc5424 ? "rfc5424" : "rfc3164")
                .With("other", otherHelps ? NameOther(listener.Format) : null);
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

    private readonly record struct Counts(long Messages, long Unparsed, long OfOtherFormat);
}
