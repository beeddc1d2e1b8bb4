using Weir.Routing.Foundation.Loops;

namespace Weir.Node.OperatingSystem.Sockets;

/// <summary>Decides how long the reader of one socket pauses after it has read all available data.</summary>
/// <remarks>A reader does not pause if it is quiet (it has had no data recently), or if it is busy. Otherwise it takes
/// the longest pause in which, at its current rate, at most half of <paramref name="fullBytes"/> arrive.</remarks>
/// <param name="fullBytes">A reader that finds this many bytes at once counts as busy.</param>
internal sealed class ReadPace(ReadTick tick, int fullBytes)
{
    /// <summary>After this long without data, a reader stops pausing and reads its next data at once, even if the
    /// node's other readers still receive data.</summary>
    public static readonly TimeSpan QuietTime = TimeSpan.FromSeconds(3);

    /// <summary>After a quiet period, this many reads measure the rate before the first pause.</summary>
    private const int ProbeReads = 4;

    private long _newBytes;
    private long _windowBytes;
    private TimeSpan _windowStart;
    private TimeSpan _readAt;
    private TimeSpan _pause;
    private int _probesLeft;
    private bool _isQuiet = true;
    private bool _expectsAnswer;

    public void NoteRead(long bytes) => _newBytes += bytes;

    /// <summary>Records that a request was sent, so that the next data is read at once. Thread-safe.</summary>
    public void ExpectAnswer() => Volatile.Write(ref _expectsAnswer, true);

    /// <summary>Chooses the length of the next pause. Call this before each wait.</summary>
    /// <returns>Zero if the next data must end the wait. Otherwise the pause, which <see cref="ReadTick"/>
    /// ends.</returns>
    public TimeSpan ChoosePause()
    {
        var now = tick.Now;
        _isQuiet |= now - _readAt >= QuietTime || tick.IsQuiet;
        if (_newBytes > 0) Account(now);
        _isQuiet |= Interlocked.Exchange(ref _expectsAnswer, false);
        if (_isQuiet) return TimeSpan.Zero;
        if (now - _windowStart >= ReadTick.Interval) Measure(now);
        return _pause;
    }

    private void Account(TimeSpan now)
    {
        _windowBytes += _newBytes;
        if (_newBytes >= fullBytes) BeginWindow(now, TimeSpan.Zero, probes: 0);
        else if (_isQuiet) BeginWindow(now, TimeSpan.Zero, ProbeReads);
        else if (--_probesLeft == 0) Measure(now);
        _newBytes = 0;
        _isQuiet = false;
        _readAt = now;
        tick.NoteRead(now);
    }

    private void Measure(TimeSpan now)
    {
        var pause = ReadTick.Interval;
        var elapsed = now - _windowStart;
        while (pause >= ReadTick.IntervalMin && _windowBytes * (pause / elapsed) > fullBytes / 2) pause /= 2;
        BeginWindow(now, pause >= ReadTick.IntervalMin ? pause : TimeSpan.Zero, probes: 0);
    }

    private void BeginWindow(TimeSpan now, TimeSpan pause, int probes)
    {
        _windowStart = now;
        _windowBytes = 0;
        _pause = pause;
        _probesLeft = probes;
    }
}
