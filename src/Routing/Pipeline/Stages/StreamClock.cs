using System.Runtime.CompilerServices;
using Weir.Protocol.Time;

namespace Weir.Routing.Pipeline.Stages;

/// <summary>Gives distinct timestamps to the entries of a stream that have the same time, even with other times between
/// them. Loki keeps only one of several entries with the same timestamp and text.</summary>
internal sealed class StreamClock
{
    /// <summary>The number of distinct times that are remembered, which takes 256 bytes.</summary>
    public const int TimesMax = 16;

    // When a time repeats after it may have been evicted from the remembered times, its last timestamp is unknown. The
    // entry then gets an offset of 0.1 to 0.9 ms, given here in nanoseconds. That is far above the 1 ns steps that
    // earlier entries with that time got, and stays within the same millisecond.
    private const int ResumeOffsetMin = 100_000;
    private const int ResumeOffsets = 800_000;

    // A stream's timestamps count as unparsable after 2000 failures in a row, or after 10 in a row that span 10 s. The
    // lines of a stack trace have no timestamps either, but they are fewer than 2000 and arrive within 10 s.
    private const int FailuresSlowMin = 10, FailuresFastMin = 2000;
    private const long FailingTimeMin = 10 * UnixNanoseconds.PerSecond;

    private long _failures;
    private long _failingSince;
    private Times _parsed;
    private Times _assigned; // for each time in _parsed, the last timestamp that was assigned
    private long _added;
    private long _entries;
    private int _current;
    private long _newest = long.MinValue;
    private long _forgottenMin = long.MaxValue;
    private long _forgottenMax = long.MinValue;

    /// <summary>Whether the time of some entry has been parsed before.</summary>
    public bool IsSet => _added > 0;

    /// <summary>The timestamp of the previous entry; null if there is none.</summary>
    public long? Last => IsSet ? _assigned[_current] : null;

    /// <summary>The source's <see cref="SourceActivity.Waited"/> at the previous entry.</summary>
    public long Waited { get; set; }

    /// <summary>By how much the stream's last parsed time was ahead of the time of reading; negative for a stream that
    /// is late. It is 0 if that line was part of a backlog, whose age says nothing about the stream's clock.</summary>
    public long Lead { get; set; }

    /// <param name="isDistinct">Whether a repeated time is made distinct. If false, the entry keeps its time.</param>
    public long Assign(long time, bool isDistinct)
    {
        _failures = 0;
        var known = isDistinct ? Find(time) : -1;
        if (known >= 0)
        {
            _current = known;
            return AssignNext();
        }

        // If the time may have been seen and evicted, add an offset that grows with the stream's entry count, so that
        // the timestamp differs from those that this time got before. The offset wraps around after ResumeOffsets
        // entries.
        var offset = isDistinct && MayBeForgotten(time) ? ResumeOffsetMin + _entries % ResumeOffsets : 0;
        Add(time);
        _entries++;
        return _assigned[_current] = time + offset;
    }

    /// <summary>Counts an entry whose time cannot be read.</summary>
    /// <param name="now">Unix nanoseconds.</param>
    /// <returns>Whether there were too many failures in a row to be the continuation lines of one multiline
    /// entry.</returns>
    public bool CountFailure(long now)
    {
        if (_failures++ == 0) _failingSince = now;
        return _failures >= (now - _failingSince >= FailingTimeMin ? FailuresSlowMin : FailuresFastMin);
    }

    /// <summary>Returns a timestamp one nanosecond after that of the previous entry.</summary>
    public long AssignNext()
    {
        _entries++;
        return ++_assigned[_current];
    }

    /// <summary>Advances the clock to a later time that was not parsed, and returns it.</summary>
    public long AssignLater(long time)
    {
        Add(time);
        _entries++;
        return _assigned[_current] = time;
    }

    private int Find(long time)
    {
        if (time > _newest || !IsSet) return -1;
        return _parsed[_current] == time ? _current : _parsed[..(int)Math.Min(_added, TimesMax)].IndexOf(time);
    }

    /// <summary>Whether the time may have been seen and evicted. Times finer than a millisecond do not count, because
    /// they hardly repeat, and an offset would reorder them.</summary>
    private bool MayBeForgotten(long time) =>
        time <= _forgottenMax && time >= _forgottenMin && time % UnixNanoseconds.PerMillisecond == 0;

    private void Add(long time)
    {
        _current = (int)(_added % TimesMax);
        if (_added++ >= TimesMax)
        {
            _forgottenMin = Math.Min(_forgottenMin, _parsed[_current]);
            _forgottenMax = Math.Max(_forgottenMax, _parsed[_current]);
        }

        _parsed[_current] = time;
        _newest = Math.Max(_newest, time);
    }

    [InlineArray(TimesMax)]
    private struct Times
    {
        private long _first;
    }
}
