using Weir.Node.Platform.Linux;
using Weir.Protocol.Checksums;
using Weir.Protocol.Time;

namespace Weir.Node.Store.Parts;

/// <summary>The place for one damaged <c>store.db</c>, with its log.</summary>
internal sealed class DamagedFile(string storePath)
{
    /// <summary>Covers the first pages of the tables, and the random salts in the header of the log.</summary>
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

    /// <summary>Moves the closed store here, in the place of an earlier one.</summary>
    /// <param name="now">ns since the epoch.</param>
    public void SetAside(long now)
    {
        Delete();
        File.Move(storePath, Path);
        CompleteMove();
        File.SetLastWriteTimeUtc(Path, UnixNanoseconds.ToTime(now).UtcDateTime);
    }

    /// <summary>Lets the log follow its file, also after a crash, or after a user has renamed the file.</summary>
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

/// <param name="SetAsideAt">ns since the epoch. It is the modification time, so a copy can have a later one.</param>
internal sealed record DamagedFileState(long Bytes, long SetAsideAt);
