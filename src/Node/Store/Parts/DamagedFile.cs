using Weir.Node.Platform.Linux;
using Weir.Protocol.Time;

namespace Weir.Node.Store.Parts;

/// <summary>The place for one damaged <c>store.db</c>, with its log.</summary>
internal sealed class DamagedFile(string storePath)
{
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

/// <param name="SetAsideAt">ns since the epoch.</param>
internal sealed record DamagedFileState(long Bytes, long SetAsideAt);
