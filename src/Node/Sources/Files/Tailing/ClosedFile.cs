using Weir.Node.Platform.Linux;

namespace Weir.Node.Sources.Files.Tailing;

/// <summary>A rotated or deleted file that was read to its end and closed. Only an inotify watch remains. The watch
/// holds no disk space: the kernel removes it when the last process closes the deleted file.</summary>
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

    /// <summary>Whether the file was already unlinked when it was closed.</summary>
    public bool WasDeleted => wasDeleted;

    /// <summary>Whether a tail has reopened the file, or has found that it now has other content.</summary>
    public bool IsSettled => _isSettled;

    /// <summary>How often the tail has searched for the file without finding it.</summary>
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
