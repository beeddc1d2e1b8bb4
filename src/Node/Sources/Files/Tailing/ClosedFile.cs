using Weir.Node.Platform.Linux;

namespace Weir.Node.Sources.Files.Tailing;

/// <summary>A rotated or deleted file that was read to its end and closed. Only an inotify watch is left of it, which
/// keeps no disk space: the kernel removes the watch when a deleted file is closed by its last user.</summary>
internal sealed class ClosedFile(TailedPath path, ReadPart read, long sequence, bool wasDeleted)
{
    /// <summary>inotify's events come up to 110 ms late, whatever the component's clock says. Until then, an event may
    /// be that of a line that was read, and a deleted file cannot be opened to find out.</summary>
    private static readonly TimeSpan EventDelayMax = TimeSpan.FromMilliseconds(300);

    private readonly long _closedAt = TimeProvider.System.GetTimestamp();
    private int _isWritten;
    private int _misses;
    private volatile bool _isSettled;

    public TailedPath Path => path;

    public ReadPart Read => read;

    public long Sequence => sequence;

    /// <summary>It had no name left when it was closed.</summary>
    public bool WasDeleted => wasDeleted;

    /// <summary>A tail has opened it again, or has found that it holds something else now.</summary>
    public bool IsSettled => _isSettled;

    /// <summary>How often its tail has looked for it in vain.</summary>
    public int Misses => Volatile.Read(ref _misses);

    public void Settle() => _isSettled = true;

    public void NoteMiss() => Interlocked.Increment(ref _misses);

    /// <summary>Called by inotify's thread.</summary>
    /// <returns>True if this is the first write since <see cref="TakeWrite"/>.</returns>
    public bool TryNoteWrite(FileChange change) => change == FileChange.Content
        && (!wasDeleted || TimeProvider.System.GetElapsedTime(_closedAt) > EventDelayMax)
        && Interlocked.Exchange(ref _isWritten, 1) == 0;

    public bool TakeWrite() => Interlocked.Exchange(ref _isWritten, 0) == 1;
}
