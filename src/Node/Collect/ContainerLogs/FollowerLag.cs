using Weir.Protocol.Time;

namespace Weir.Node.Collect.ContainerLogs;

/// <summary>Estimates whether the server's follower (the routine that streams a log with <c>follow</c>) fell far enough
/// behind to skip a rotated file. The follower finishes its open file and then opens the newest one, so a skip shows
/// only as a jump in the timestamps.</summary>
/// <remarks>The received lines are counted in groups, called measurement windows. If a line had already been written
/// when the last complete window began to arrive, the follower is at least one window behind. The code calls this a
/// burst. Times are Unix nanoseconds on the server's clock.</remarks>
internal sealed class FollowerLag(LogTraits traits)
{
    /// <summary>The most lines in one measurement window. This is a quarter of the 4,096 lines that Docker queues
    /// before a slow client blocks its log stream.</summary>
    private const int WindowLines = 1024;

    /// <summary>The lower bound of a measurement window's size in bytes, unless half a log file is smaller. It exceeds
    /// the data that accumulates between two reads.</summary>
    private const int WindowBytesMin = 64 * 1024;

    /// <summary>The bytes that the json-file driver adds to each line.</summary>
    private const int LineOverheadBytes = 70;

    /// <summary>The time that the server may need to switch from the end of one log file to the next, in
    /// nanoseconds.</summary>
    private const long SwitchTime = UnixNanoseconds.PerSecond / 100;

    /// <summary>A reader that has waited this long for its pipeline is behind, however few lines there are.</summary>
    private static readonly TimeSpan BlockedMin = TimeSpan.FromSeconds(5);

    // The size of a measurement window. It is a fraction of a log file, because the server streams at least this much
    // while one file fills.
    private readonly long _windowBytes =
        Math.Min(traits.FileBytes / 2, Math.Max(WindowBytesMin, traits.FileBytes / 16));

    private int _lines;
    private long _bytes;
    private long _windowEndBytes;
    private long _windowReadAt;
    private long _windowFirst;
    private long _backlogUntil = -1;
    private long _lastReadAt;
    private long _blockedUntil = -1;
    private TimeSpan _waited;

    /// <summary>The timestamp of the last new line; 0 if there was none.</summary>
    public long Last { get; private set; }

    /// <summary>How long the container took to write the lines of the last window, in nanoseconds, up to a
    /// second.</summary>
    public long WindowSpan { get; private set; }

    public bool IsInBurst => Last <= _backlogUntil;

    public bool IsBehind => IsInBurst || Last < _blockedUntil;

    /// <summary>Whether enough was read to fill a log file. Escapes and labels make a file larger than its lines, so a
    /// quarter of its size counts.</summary>
    public bool MayHaveFilledFile => _bytes >= traits.FileBytes / 4;

    public void NoteLine(long timestamp, int bytes, long readAt)
    {
        Last = timestamp;
        _lastReadAt = readAt;
        if (_windowBytes == 0) return;
        if (_lines++ == 0)
        {
            _windowReadAt = readAt;
            _windowFirst = timestamp;
            _windowEndBytes = _bytes + _windowBytes;
        }

        _bytes += bytes + LineOverheadBytes;
        if (_lines < WindowLines && _bytes < _windowEndBytes) return;
        _lines = 0;
        _backlogUntil = _windowReadAt;
        WindowSpan = Math.Min(timestamp - _windowFirst, UnixNanoseconds.PerSecond);
    }

    /// <summary>Records how long the reader waited for the pipeline to accept a batch.</summary>
    public void NoteSent(TimeSpan waited, long now)
    {
        _waited += waited;
        if (traits.Rotates && _waited >= BlockedMin && now - Last >= UnixNanoseconds.Of(BlockedMin))
            _blockedUntil = now;
    }

    /// <summary>Whether the reader is at least one measurement window behind, and the time from the last line to the
    /// timestamp <paramref name="next"/> is long enough for a whole log file to have filled. No engine is assumed to
    /// write more than one byte per nanosecond, so a file of 20 MB needs at least 20 ms.</summary>
    public bool IsJumpInBurst(long next) => IsInBurst && next - Last >= traits.FileBytes;

    /// <summary>Whether the next line already existed when the last one was read. If not, the server had reached the
    /// end of the log.</summary>
    public bool WasWaiting(long next) => next <= _lastReadAt + SwitchTime;

    public bool IsJumpWhileBlocked(long next) => next <= _blockedUntil && next - Last > UnixNanoseconds.PerSecond;
}
