using Weir.Protocol.Time;
using Weir.Routing.Pipeline.Components;

namespace Weir.Node.Collect.Sources;

/// <summary>Measures the backlog of a log of unknown size, as the time between the entry being sent and the log's last
/// entry. Thread-safe. All timestamps are Unix nanoseconds.</summary>
internal sealed class TimestampBacklog(TimeProvider time)
{
    private const long PerMillisecond = 1_000_000;

    /// <summary>The log's last entry is looked up only if the reader is further behind the clock than this.</summary>
    private const long BehindMin = 8 * UnixNanoseconds.PerSecond;

    /// <summary>A reader that has waited for data longer than this counts as caught up. A shorter wait may be only a
    /// pause in the transfer.</summary>
    private static readonly TimeSpan GapMax = TimeSpan.FromSeconds(5);

    private readonly Lock _gate = new();
    private Task<long>? _finding;
    private long? _waitingSince;
    private long _position, _end, _contact;

    /// <summary>Finds the timestamp of the log's last entry. If the function is not set, fails or returns 0, the
    /// backlog is measured up to the current time.</summary>
    public Func<Task<long>>? FindEndAsync { get; set; }

    public DateTimeOffset? LastContact =>
        Volatile.Read(ref _contact) is > 0 and var at ? UnixNanoseconds.ToTime(at) : null;

    private long Now => UnixNanoseconds.Of(time.GetUtcNow());

    public void NoteContact() => Volatile.Write(ref _contact, Now);

    /// <summary>Records that the reader is sending entries, the first of which has this timestamp.</summary>
    public void NoteSending(long timestamp)
    {
        lock (_gate) (_position, _waitingSince) = (timestamp, null);
        NoteContact();
    }

    /// <summary>Notes that the reader is waiting for data.</summary>
    public void NoteWaiting()
    {
        lock (_gate) _waitingSince ??= time.GetTimestamp();
    }

    /// <summary>Returns the backlog in milliseconds. It uses the last known end of the log, and starts a background
    /// search for the current end if the reader is behind.</summary>
    /// <returns>Null if the reader has caught up.</returns>
    public UnreadData? Measure(string subject)
    {
        lock (_gate)
        {
            if (_finding is { IsCompleted: true } found)
                (_end, _finding) = (found.IsCompletedSuccessfully ? found.Result : 0, null);
            if (_position == 0 || (_waitingSince is { } since && time.GetElapsedTime(since) > GapMax)) return null;
            if (Now - _position > BehindMin && FindEndAsync is { } find) _finding ??= Task.Run(find);
            // If the known end is before the read position, it is out of date, so measure up to the current time
            // instead.
            var amount = Math.Max(1, ((_end >= _position ? _end : Now) - _position) / PerMillisecond);
            return new UnreadData(subject, _position / PerMillisecond, amount, UnreadUnit.Milliseconds);
        }
    }

    public static SourceProgress Combine(IReadOnlyList<(string Subject, TimestampBacklog Backlog)> readers) => new(
        [.. readers.Select(one => one.Backlog.Measure(one.Subject)).OfType<UnreadData>()],
        readers.Max(one => one.Backlog.LastContact));
}
