using Microsoft.Win32.SafeHandles;
using Weir.Node.OperatingSystem.Linux;

namespace Weir.Node.Deliver.Spool;

/// <summary>Moves the storage of a stopped node to another folder, which may be on another file system.</summary>
/// <remarks>The source stays valid until a complete copy is durable. One rename then retires it, so a kill at any step
/// leaves one whole storage, which the next start finds by calling <see cref="Resume"/>.</remarks>
/// <seealso href="docs/formats/spool.md"/>
internal sealed class StorageMove(string source, string target)
{
    private const string Spool = "spool";
    private const int CopyBytes = 1 << 20;
    private const UnixFileMode OwnersFolder = WholeFile.Private | UnixFileMode.UserExecute;

    private readonly string _work = Path.Combine(target, "moving-1");
    private readonly string _retired = source + ".moved";

    /// <summary>Called after each step that changes a disk. Tests interrupt the move there.</summary>
    public Action Stepped { get; init; } = () => { };

    public Func<string, long> MeasureFree { get; init; } = folder => new DriveInfo(folder).AvailableFreeSpace;

    private string Partial => Path.Combine(_work, "partial");

    private string Complete => Path.Combine(_work, "complete");

    /// <summary>Finishes or undoes a move that was interrupted. Does nothing if there was none.</summary>
    /// <exception cref="IOException">A disk failed, or another process is moving its storage here.</exception>
    public void Resume()
    {
        if (Directory.Exists(_work))
        {
            using var moving = SpoolLock.Take(_work);
            // A source that still exists may have been used since it was copied, so it wins over the copy.
            if (Directory.Exists(Complete) && !IsCopyOfSource()) Install();
            Discard(Complete);
            Delete(_work);
        }

        Delete(_retired);
    }

    /// <summary>Moves the storage, and replaces a spool that the target has. After a failure, call
    /// <see cref="Resume"/>.</summary>
    /// <exception cref="IOException">The target is too small, a disk failed, or a spool is in use.</exception>
    public void Run()
    {
        using (SpoolLock.Take(Path.Combine(source, Spool)))
        {
            Directory.CreateDirectory(target, OwnersFolder);
            CheckRoom();
            Directory.CreateDirectory(_work, OwnersFolder);
            using var moving = SpoolLock.Take(_work);
            CopyFolder(source, Partial);
            FolderSync.SyncIfSupported(Path.GetDirectoryName(Path.GetFullPath(target))!);
            FolderSync.SyncIfSupported(target);
            SpoolLock.Check(Path.Combine(target, Spool));
            Rename(Partial, Complete);
            Rename(source, _retired);
        }

        Resume();
    }

    private bool IsCopyOfSource() =>
        StoppedSpool.Exists(Path.Combine(source, Spool)) && ReadNodeId(source) == ReadNodeId(Complete);

    private static string ReadNodeId(string storage)
    {
        var file = Path.Combine(storage, Spool, "node-id");
        return File.Exists(file) ? File.ReadAllText(file) : "";
    }

    /// <summary>Refuses a target on which the moved spool would be over its budget at once.</summary>
    private void CheckRoom()
    {
        var used = Directory.EnumerateFiles(source, "*", SearchOption.AllDirectories)
            .Where(file => !SpoolLock.IsLock(file)).Sum(MeasureFile);
        var needed = (long)(used / SpoolOptions.DiskShareDefault);
        var free = MeasureFree(target);
        if (free < needed) throw new IOException($"it needs {(needed >> 20) + 1} MiB, and {free >> 20} MiB are free");
    }

    private static long MeasureFile(string path)
    {
        using var file = File.OpenHandle(path);
        return LinuxFile.AllocatedBytes(file);
    }

    /// <summary>Puts the entries of the copy in their places. The spool comes last, because it marks a folder as a
    /// storage.</summary>
    private void Install()
    {
        var names = Directory.GetFileSystemEntries(Complete).Select(entry => Path.GetFileName(entry));
        foreach (var name in names.OrderBy(name => name == Spool))
        {
            var place = Path.Combine(target, name);
            Discard(place);
            Rename(Path.Combine(Complete, name), place);
        }
    }

    /// <summary>Takes an entry away in one step, so that a kill cannot leave a part of it in its place.</summary>
    private void Discard(string path)
    {
        if (Path.Exists(path)) Rename(path, Path.Combine(_work, $"discarded-{Guid.NewGuid():N}"));
    }

    private void Rename(string from, string to)
    {
        Directory.Move(from, to);
        FolderSync.SyncIfSupported(Path.GetDirectoryName(Path.GetFullPath(to))!);
        Stepped();
    }

    private void Delete(string folder)
    {
        if (!Directory.Exists(folder)) return;
        Directory.Delete(folder, recursive: true);
        Stepped();
    }

    private void CopyFolder(string from, string to)
    {
        Directory.CreateDirectory(to, OwnersFolder);
        foreach (var entry in Directory.GetFileSystemEntries(from).Where(entry => !SpoolLock.IsLock(entry)))
        {
            var copy = Path.Combine(to, Path.GetFileName(entry));
            if (Directory.Exists(entry)) CopyFolder(entry, copy);
            else CopyFile(entry, copy);
            Stepped();
        }

        FolderSync.SyncIfSupported(to);
    }

    private static void CopyFile(string from, string to)
    {
        using var original = File.OpenHandle(from);
        using var copy = File.OpenHandle(to, FileMode.Create, FileAccess.Write);
        File.SetUnixFileMode(copy, WholeFile.Private);
        var isSegment = Path.GetExtension(from) == SegmentStore.Extension;
        var buffer = new byte[Math.Min(CopyBytes, RandomAccess.GetLength(original))];
        var offset = 0L;
        for (int read; (read = RandomAccess.Read(original, buffer, offset)) > 0; offset += read)
        {
            if (isSegment) WriteSparse(copy, buffer.AsSpan(0, read), offset);
            else RandomAccess.Write(copy, buffer.AsSpan(0, read), offset);
        }

        RandomAccess.SetLength(copy, offset);
        RandomAccess.FlushToDisk(copy);
    }

    /// <summary>Leaves out blocks of zeros. With its holes filled, a spool could be many times its budget.</summary>
    private static void WriteSparse(SafeFileHandle file, ReadOnlySpan<byte> bytes, long offset)
    {
        for (var start = 0; start < bytes.Length; start += SegmentHoles.BlockBytes)
        {
            var block = bytes.Slice(start, Math.Min(SegmentHoles.BlockBytes, bytes.Length - start));
            if (block.ContainsAnyExcept((byte)0)) RandomAccess.Write(file, block, offset + start);
        }
    }
}
