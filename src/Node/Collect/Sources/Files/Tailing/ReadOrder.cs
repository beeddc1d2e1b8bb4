namespace Weir.Node.Collect.Sources.Files.Tailing;

/// <summary>Holds a tail back until the earlier file of its stream has been read to its end. Loki rejects lines that
/// are an hour behind the newest line of their stream. Thread-safe.</summary>
/// <param name="wake">Wakes the tail.</param>
internal sealed class ReadOrder(TimeProvider time, Action wake)
{
    public static readonly TimeSpan CheckEvery = TimeSpan.FromSeconds(1);

    /// <summary>The longest wait, so that a file that hangs or keeps growing cannot hold back current lines.</summary>
    private static readonly TimeSpan WaitMax = TimeSpan.FromMinutes(1);

    private readonly long _createdAt = time.GetTimestamp();
    private ReadOrder? _later;
    private volatile bool _isHeld;

    public bool IsWaiting => _isHeld && time.GetElapsedTime(_createdAt) < WaitMax;

    /// <summary>Call it before either tail starts.</summary>
    public void Follow(ReadOrder earlier)
    {
        _isHeld = true;
        earlier._later = this;
    }

    /// <summary>Lets the next file begin, because this tail has caught up, failed or ended.</summary>
    public void Finish() => Interlocked.Exchange(ref _later, null)?.Release();

    private void Release()
    {
        _isHeld = false;
        wake();
    }
}
