using System.Diagnostics;
using System.Runtime.InteropServices;

namespace Weir.Support;

/// <summary>A file system of a few mebibytes in memory, to be filled to its last block. Needs root.</summary>
public sealed partial class TinyDisk : IDisposable
{
    private const int BlockBytes = 4096;
    private const int Detach = 2; // MNT_DETACH

    private readonly string _filler;
    private int _fillers;

    public TinyDisk(int mebibytes)
    {
        // Host checks ignore mounts below /dev. Anywhere else, the nodes of other tests would report a full disk.
        Path = Directory.CreateDirectory($"/dev/shm/weir-tiny-disk-{System.IO.Path.GetRandomFileName()}").FullName;
        _filler = System.IO.Path.Combine(Path, "filler");
        if (Mount("tmpfs", Path, "tmpfs", 0, $"size={mebibytes}m,mode=0700") != 0)
            throw new InvalidOperationException(
                $"mount: {Marshal.GetPInvokeErrorMessage(Marshal.GetLastPInvokeError())}; run the tests as root");
    }

    public string Path { get; }

    /// <summary>A folder on it that is not there yet.</summary>
    public string Folder => System.IO.Path.Combine(Path, "data");

    public long FreeBytes => new DriveInfo(Path).AvailableFreeSpace;

    /// <summary>Takes whatever is free, as another program would, but for so many blocks of 4 KiB.</summary>
    public void Fill(int blocksLeft = 0)
    {
        using var file = File.OpenHandle($"{_filler}{++_fillers}", FileMode.Create, FileAccess.Write);
        var block = new byte[BlockBytes];
        for (var offset = 0L; FreeBytes > (long)blocksLeft * BlockBytes; offset += BlockBytes)
            RandomAccess.Write(file, block, offset);
    }

    /// <summary>Gives back what <see cref="Fill"/> took.</summary>
    public void Free()
    {
        foreach (var filler in Directory.GetFiles(Path, "filler*")) File.Delete(filler);
    }

    /// <summary>Gives back so many blocks of what the first <see cref="Fill"/> took.</summary>
    public void Free(int blocks)
    {
        using var file = File.OpenHandle($"{_filler}1", FileMode.Open, FileAccess.Write);
        RandomAccess.SetLength(file, RandomAccess.GetLength(file) - (long)blocks * BlockBytes);
    }

    public void Dispose()
    {
        if (Unmount(Path, Detach) != 0)
            Debug.Fail($"umount: {Marshal.GetPInvokeErrorMessage(Marshal.GetLastPInvokeError())}");
        Directory.Delete(Path);
    }

    [LibraryImport("libc", EntryPoint = "mount", SetLastError = true, StringMarshalling = StringMarshalling.Utf8)]
    private static partial int Mount(string source, string target, string type, ulong flags, string data);

    [LibraryImport("libc", EntryPoint = "umount2", SetLastError = true, StringMarshalling = StringMarshalling.Utf8)]
    private static partial int Unmount(string target, int flags);
}
