using System.Runtime.InteropServices;
using Microsoft.Win32.SafeHandles;
using Weir.Protocol.Time;
using Weir.Routing.Foundation.Faults;

namespace Weir.Node.OperatingSystem.Linux;

/// <summary>Identifies a file on this host, independently of its name.</summary>
internal readonly record struct FileIdentity(ulong Device, ulong Inode);

internal enum FileKind : byte { Regular, Directory, Other }

/// <summary>The current metadata of a file, from <c>statx</c>.</summary>
/// <param name="Links">The number of hard links. 0 means that the file is deleted, and exists only through open
/// descriptors.</param>
/// <param name="Size">The size in bytes.</param>
/// <param name="Modified">When the content was last changed, in nanoseconds since the epoch.</param>
/// <param name="Changed">When the content, name or permissions were last changed, in nanoseconds since the
/// epoch.</param>
/// <param name="Born">When the file was created, in nanoseconds since the epoch; 0 if the file system does not record
/// it.</param>
internal readonly record struct FileFacts(
    FileIdentity Identity, FileKind Kind, uint Links, long Size, long Modified, long Changed, long Born)
{
    private const uint BirthKnown = 0x800;

    /// <summary>Reads a file's metadata, following symbolic links.</summary>
    /// <returns>False, with the error number, if the file does not exist or cannot be accessed.</returns>
    public static unsafe bool TryRead(string path, out FileFacts facts, out int error)
    {
        StatxBuffer buffer;
        if (LibC.Statx(LibC.AtCurrentDirectory, path, 0, LibC.StatxBasicAndBirth, &buffer) == 0)
        {
            error = 0;
            facts = From(buffer);
            return true;
        }

        error = Marshal.GetLastPInvokeError();
        facts = default;
        return false;
    }

    /// <summary>Whether a path is known not to exist. <see cref="File.Exists"/> and <see cref="Directory.Exists"/> are
    /// also false if a folder denies access, so they must not decide that data is absent.</summary>
    public static bool IsMissing(string path) => !TryRead(path, out _, out var error) && FileErrors.IsMissing(error);

    public static unsafe FileFacts Of(SafeFileHandle handle)
    {
        StatxBuffer buffer;
        if (LibC.Statx((int)handle.DangerousGetHandle(), "", LibC.AtEmptyPath, LibC.StatxBasicAndBirth, &buffer) == 0)
            return From(buffer);
        var error = Marshal.GetLastPInvokeError();
        throw new IOException($"cannot stat an open file: {Marshal.GetPInvokeErrorMessage(error)}", error);
    }

    private static FileFacts From(in StatxBuffer buffer) => new(
        new FileIdentity(((ulong)buffer.DeviceMajor << 32) | buffer.DeviceMinor, buffer.Inode),
        (buffer.Mode & 0xf000) switch { 0x8000 => FileKind.Regular, 0x4000 => FileKind.Directory, _ => FileKind.Other },
        buffer.Links,
        buffer.Size,
        NanosecondsOf(buffer.ModifiedSeconds, buffer.ModifiedNanoseconds),
        NanosecondsOf(buffer.ChangedSeconds, buffer.ChangedNanoseconds),
        (buffer.Mask & BirthKnown) == 0 ? 0 : NanosecondsOf(buffer.BirthSeconds, buffer.BirthNanoseconds));

    private static long NanosecondsOf(long seconds, uint rest) => seconds * UnixNanoseconds.PerSecond + rest;
}

/// <summary>Classifies the error numbers of file access.</summary>
internal static class FileErrors
{
    private const int ErrorInputOutput = 5;
    private const int ErrorStaleHandle = 116;
    private const int ErrorNoMemory = 12;
    private const int ErrorFilesOpenBySystem = 23;

    /// <summary>Whether the error proves that a path does not exist.</summary>
    public static bool IsMissing(int error) => error is LibC.ErrorNotFound or LibC.ErrorNotDirectory;

    /// <summary>Whether the error is a lack of resources, which says nothing about the file.</summary>
    public static bool IsShortage(int error) =>
        error is LibC.ErrorFilesOpenByProcess or ErrorFilesOpenBySystem or ErrorNoMemory;

    /// <summary>Whether a disk or a network mount has failed, perhaps only for a moment.</summary>
    public static bool IsDeviceError(int error) => error is ErrorInputOutput or ErrorStaleHandle;

    /// <remarks>The framework passes an error number as a positive HResult.</remarks>
    public static Fault ToFault(IOException failed, string path = "") => failed.HResult > 0
        ? ToFault(failed.HResult, path) : FileFaults.Unreadable.Create(path).With("error", failed.Message);

    public static Fault ToFault(int error, string path = "") => error switch
    {
        LibC.ErrorNotFound or LibC.ErrorNotDirectory => FileFaults.Missing.Create(path),
        LibC.ErrorAccess or LibC.ErrorNotPermitted => FileFaults.Denied.Create(path),
        LibC.ErrorFilesOpenByProcess => FileFaults.NoDescriptors.Create(path).With("limit", OpenFilesLimit.Read()),
        ErrorFilesOpenBySystem => FileFaults.NoDescriptors.Create(path).With("system", true),
        LibC.ErrorIsDirectory => FileFaults.IsDirectory.Create(path),
        _ => FileFaults.Unreadable.Create(path).With("error", Marshal.GetPInvokeErrorMessage(error)),
    };

    public static string Text(int error) => ToFault(error).Message;
}

/// <summary>Opens files for reading without blocking, and makes file system queries that .NET does not offer.</summary>
internal static class NativeFile
{
    private static readonly HashSet<long> RemoteFileSystems =
    [
        0x6969, // NFS
        0x517b, 0xff534d42, 0xfe534d42, // SMB
        0x65735546, // FUSE
        0x01021997, // 9P
        0x00c36400, // Ceph
        0x5346414f, // AFS
        0x0bd00bd0, // Lustre
        0x01161970, // GFS2
        0x7461636f, // OCFS2
        0x786f4256, // VirtualBox shared folders
    ];

    /// <returns>Null if the file cannot be opened; the error number is then set.</returns>
    public static SafeFileHandle? TryOpen(string path, out int error)
    {
        // O_NOATIME, because updating the access time would write to the disk for each read of a growing log.
        var flags = LibC.OpenReadOnly | LibC.OpenNonBlocking | LibC.OpenCloseOnExec | LibC.OpenNoTerminal
            | LibC.OpenNoAccessTime;
        for (;;)
        {
            var descriptor = LibC.Open(path, flags, 0);
            error = descriptor < 0 ? Marshal.GetLastPInvokeError() : 0;
            if (descriptor >= 0) return new SafeFileHandle(descriptor, ownsHandle: true);
            if (error == LibC.ErrorNotPermitted && (flags & LibC.OpenNoAccessTime) != 0)
                flags &= ~LibC.OpenNoAccessTime; // only a file's owner may use O_NOATIME
            else if (error != LibC.ErrorInterrupted) return null;
        }
    }

    /// <summary>Whether the file, or a folder above it, denies reading it.</summary>
    public static bool IsDenied(string path)
    {
        using var handle = TryOpen(path, out var error);
        return error is LibC.ErrorAccess or LibC.ErrorNotPermitted;
    }

    /// <summary>Whether the file may be on a network or shared file system, where inotify misses the changes made by
    /// other hosts.</summary>
    public static unsafe bool IsRemote(SafeFileHandle handle)
    {
        var buffer = stackalloc long[64]; // struct statfs is 120 bytes at the most
        return LibC.FileSystemOf((int)handle.DangerousGetHandle(), buffer) != 0
            || RemoteFileSystems.Contains(buffer[0] & 0xffff_ffff);
    }

    /// <returns>The offset of the next byte at or after <paramref name="offset"/> that is not in a hole of a sparse
    /// file; -1 if there is none. If the file system cannot tell, the offset itself.</returns>
    public static long NextData(SafeFileHandle handle, long offset)
    {
        var at = LibC.Seek((int)handle.DangerousGetHandle(), offset, LibC.SeekData);
        if (at >= 0) return at;
        return Marshal.GetLastPInvokeError() == LibC.ErrorNoSuchDevice ? -1 : offset;
    }
}
