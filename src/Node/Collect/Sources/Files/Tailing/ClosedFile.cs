using Weir.Node.OperatingSystem.Linux;

namespace Weir.Node.Collect.Sources.Files.Tailing;

/// <summary>A rotated or deleted file that was read to its end and closed. Only an inotify watch remains. The watch
/// holds no disk space: the kernel removes it when the last process closes the deleted file.</summary>
internal sealed class ClosedFile(TailedPath path, ReadPart read, long sequence, bool wasDeleted)
{
    /// <summary>How long write events are ignored after a deleted file was closed. inotify's events arrive up to 110 ms
    /// late in real time, so they may belong to lines that were already read. A deleted file cannot be reopened to
    /// check.</summary>
    private static readonly TimeSpan EventDelayMax = TimeSpan.FromMilliseconds(300);

    private readonly long _closedAt = TimeProvider.System.GetTimestamp();
    private int _isWritten;
    private int _misses;
    private volatile bool _isSettled;

    public TailedPath Path => path;

    public ReadPart Read => read;

    public long Sequence => sequence;

    /// <summary>Whether the file was already unlinked when it was closed.</summary>
    public bool WasDeleted => wasDeleted;

    /// <summary>Whether the file no longer needs to be watched: a tail has reopened it, it now has other content or is
    /// a target of its own, or its path is no longer wanted.</summary>
    public bool IsSettled => _isSettled;

    /// <summary>How often the tail has searched for the file without finding it.</summary>
    public int Misses => Volatile.Read(ref _misses);

    public void Settle() => _isSettled = true;

    public void NoteMiss() => Interlocked.Increment(ref _misses);

    /// <summary>Records an inotify event that shows a write to the closed file. Called on the inotify thread.</summary>
    /// <returns>True if this is the first write since <see cref="TakeWrite"/>.</returns>
    public bool TryNoteWrite(FileChange change) => change == FileChange.Content
        && (!wasDeleted || TimeProvider.System.GetElapsedTime(_closedAt) > EventDelayMax)
        && Interlocked.Exchange(ref _isWritten, 1) == 0;

    public bool TakeWrite() => Interlocked.Exchange(ref _isWritten, 0) == 1;
}
