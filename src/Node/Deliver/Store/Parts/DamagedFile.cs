using Weir.Node.OperatingSystem.Linux;
using Weir.Protocol.Checksums;
using Weir.Protocol.Time;

namespace Weir.Node.Deliver.Store.Parts;

/// <summary>A damaged <c>store.db</c> that has been set aside, with its write-ahead log. Only one is kept.</summary>
internal sealed class DamagedFile(string storePath)
{
    /// <summary>How much of each file the fingerprint reads. That covers the first pages of the tables, and the random
    /// salts in the log's header.</summary>
    private const int FingerprintBytes = 64 << 10;

    public string Path { get; } = storePath + "-damaged";

    /// <returns>The disk space with its log, and when it was set aside. Null if there is no such file.</returns>
    public DamagedFileState? Measure()
    {
        var file = new FileInfo(Path);
        if (!file.Exists) return null;
        var log = new FileInfo(Path + "-wal");
        return new DamagedFileState(
            file.Length + (log.Exists ? log.Length : 0), UnixNanoseconds.Of(file.LastWriteTimeUtc));
    }

    /// <summary>Identifies the file and its log by their content, which a copy preserves.</summary>
    /// <returns>0 if they cannot be read.</returns>
    /// <seealso href="docs/formats/store-blocks.md"/>
    public long ReadFingerprint()
    {
        var head = new byte[FingerprintBytes];
        var checksum = 0u;
        var bytes = 0L;
        try
        {
            foreach (var path in (string[])[Path, Path + "-wal"])
            {
                if (!File.Exists(path)) continue;
                using var file = File.OpenHandle(path, share: FileShare.ReadWrite);
                checksum = Crc32C.Append(checksum, head.AsSpan(0, RandomAccess.Read(file, head, 0)));
                bytes += RandomAccess.GetLength(file);
            }
        }
        catch (Exception unreadable) when (unreadable is IOException or UnauthorizedAccessException)
        {
            return 0;
        }

        return ((bytes % int.MaxValue + 1) << 32) | checksum;
    }

    /// <returns>The id of its last push; 0 if that cannot be read.</returns>
    public long FindLastPush() =>
        Math.Max(StoreCheck.FindLastPush(Path, readsLog: true), StoreCheck.FindLastPush(Path, readsLog: false));

    /// <summary>Moves the closed store's file here, replacing an earlier damaged file.</summary>
    /// <param name="now">The current time, in ns since the epoch.</param>
    public void SetAside(long now)
    {
        Delete();
        File.Move(storePath, Path);
        CompleteMove();
        File.SetLastWriteTimeUtc(Path, UnixNanoseconds.ToTime(now).UtcDateTime);
    }

    /// <summary>If <c>store.db</c> has been renamed to the damaged file's name, renames its write-ahead log to match.
    /// This also finishes the job after a crash between the two renames, or after a user has renamed only the database
    /// file.</summary>
    public void CompleteMove()
    {
        if (File.Exists(storePath) || !File.Exists(Path)) return;
        if (File.Exists(storePath + "-wal")) File.Move(storePath + "-wal", Path + "-wal", overwrite: true);
        File.Delete(storePath + "-shm");
        FolderSync.SyncIfSupported(System.IO.Path.GetDirectoryName(Path)!);
    }

    public void Delete()
    {
        foreach (var ending in (string[])["", "-wal", "-shm"]) File.Delete(Path + ending);
    }
}

/// <param name="SetAsideAt">When the file was set aside, in ns since the epoch. It is the modification time, so a copy
/// can have a later one.</param>
internal sealed record DamagedFileState(long Bytes, long SetAsideAt);
