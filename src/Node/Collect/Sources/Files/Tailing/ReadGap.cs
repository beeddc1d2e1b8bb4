namespace Weir.Node.Collect.Sources.Files.Tailing;

/// <summary>Delays the next read after a short one. The lines would wait for batching on the way to the endpoint
/// anyway. The first line after an idle period is still read at once.</summary>
internal sealed class ReadGap(TimeProvider time)
{
    public static readonly TimeSpan AfterShortRead = TimeSpan.FromMilliseconds(450);
    public const int ShortReadBytes = 64 * 1024;

    private long _shortReadAt; // 0 if the last read was long, or there was none
    private long _bytes; // bytes of the read in progress

    /// <summary>Whether it is too early for the next read. Thread-safe.</summary>
    public bool IsEarly =>
        Volatile.Read(ref _shortReadAt) is var at and not 0 && time.GetElapsedTime(at) < AfterShortRead;

    /// <summary>Counts one batch of the read in progress.</summary>
    public void Add(int bytes)
    {
        // Judge the read by the total of its batches, because the last batch of a long read is often short.
        _bytes += bytes;
        Volatile.Write(ref _shortReadAt, _bytes < ShortReadBytes ? time.GetTimestamp() : 0);
    }

    /// <summary>Called when the read has reached the end of the available data.</summary>
    public void End() => _bytes = 0;
}
