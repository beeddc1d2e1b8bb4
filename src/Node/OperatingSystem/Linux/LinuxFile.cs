using System.Runtime.InteropServices;
using Microsoft.Win32.SafeHandles;

namespace Weir.Node.OperatingSystem.Linux;

/// <summary>File system calls that .NET does not expose.</summary>
internal static partial class LinuxFile
{
    private const int Interrupted = 4;
    private const int NoSpace = 28; // ENOSPC
    private const int QuotaUsedUp = 122; // EDQUOT
    private const int KeepingSize = 0x01; // FALLOC_FL_KEEP_SIZE
    private const int NoSuchCall = 38; // ENOSYS
    private const int NotSupported = 95; // EOPNOTSUPP
    private const int PunchKeepingSize = 0x02 | KeepingSize; // FALLOC_FL_PUNCH_HOLE

    // EIO, EBADMSG, EUCLEAN, EREMOTEIO: the device or a checksum of the file system failed.
    private static readonly int[] Unreadable = [5, 74, 117, 121];

    /// <summary>True when the disk or the user's quota is full.</summary>
    public static bool IsFull(IOException fault) => fault.HResult is NoSpace or QuotaUsedUp;

    /// <summary>Whether the error means that stored data is unreadable, probably permanently.</summary>
    public static bool IsUnreadable(IOException fault) => Unreadable.Contains(fault.HResult);

    /// <summary>Makes the file's bytes and length durable, but not its times. That is one journal
    /// write less than fsync.</summary>
    /// <exception cref="IOException">The disk failed. It is not known which bytes are durable.</exception>
    public static void SyncData(SafeFileHandle file)
    {
        while (DataSync(file) != 0)
        {
            var error = Marshal.GetLastPInvokeError();
            if (error != Interrupted) throw Failure("fdatasync", error);
        }
    }

    /// <summary>Frees the whole blocks of a range and writes zeros over the partial blocks at its ends. The length
    /// stays; nothing is synced.</summary>
    /// <returns>False when the file system does not support holes.</returns>
    /// <exception cref="IOException">The disk failed.</exception>
    public static bool TryPunch(SafeFileHandle file, long offset, long length)
    {
        while (Allocate(file, PunchKeepingSize, offset, length) != 0)
        {
            var error = Marshal.GetLastPInvokeError();
            if (error is NotSupported or NoSuchCall) return false;
            if (error != Interrupted) throw Failure("fallocate", error);
        }

        return true;
    }

    /// <summary>Reserves disk space for a range of a file. The length stays.</summary>
    /// <returns>False when the disk has no space, or the file system does not support it.</returns>
    public static bool TryAllocate(SafeFileHandle file, long offset, long length)
    {
        while (Allocate(file, KeepingSize, offset, length) != 0)
            if (Marshal.GetLastPInvokeError() != Interrupted) return false;
        return true;
    }

    /// <summary>Disk space that a file uses, including space beyond its length.</summary>
    /// <exception cref="IOException">The disk failed.</exception>
    public static unsafe long AllocatedBytes(SafeFileHandle file)
    {
        const int EmptyPath = 0x1000; // AT_EMPTY_PATH
        const uint Blocks = 0x400; // STATX_BLOCKS
        const int BlocksAt = 48 / sizeof(long); // stx_blocks, of 512 bytes
        var facts = stackalloc long[256 / sizeof(long)];
        if (State((int)file.DangerousGetHandle(), "", EmptyPath, Blocks, facts) != 0)
            throw Failure("statx", Marshal.GetLastPInvokeError());
        return facts[BlocksAt] * 512;
    }

    private static IOException Failure(string call, int error) =>
        new($"{call}: {Marshal.GetPInvokeErrorMessage(error)}", error);

    [LibraryImport("libc", EntryPoint = "fdatasync", SetLastError = true)]
    private static partial int DataSync(SafeFileHandle file);

    [LibraryImport("libc", EntryPoint = "fallocate", SetLastError = true)]
    private static partial int Allocate(SafeFileHandle file, int mode, long offset, long length);

    [LibraryImport("libc", EntryPoint = "statx", SetLastError = true, StringMarshalling = StringMarshalling.Utf8)]
    private static unsafe partial int State(int directory, string path, int flags, uint mask, long* facts);
}
