using System.Runtime.InteropServices;
using Microsoft.Win32.SafeHandles;
using Weir.Protocol.Time;
using Weir.Routing.Foundation.Faults;

namespace Weir.Node.Platform.Linux;

/// <summary>What tells one file from another on this host, whatever its name.</summary>
internal readonly record struct FileIdentity(ulong Device, ulong Inode);

internal enum FileKind : byte { Regular, Directory, Other }

/// <summary>What the file system says about a file now.</summary>
/// <param name="Links">0: unlinked, alive only through open descriptors.</param>
/// <param name="Size">Bytes.</param>
/// <param name="Modified">When its bytes were last changed, nanoseconds since the epoch.</param>
/// <param name="Changed">When its bytes, its name or its rights were last changed, likewise.</param>
/// <param name="Born">Nanoseconds since the epoch; 0 where the file system does not record it.</param>
internal readonly record struct FileFacts(
    FileIdentity Identity, FileKind Kind, uint Links, long Size, long Modified, long Changed, long Born)
{
    private const uint BirthKnown = 0x800;

    /// <summary>Follows symbolic links.</summary>
    /// <returns>False with the error number when there is nothing or it may not be looked at.</returns>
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
        LibC.ErrorFilesOpenByProcess or ErrorFilesOpenBySystem =>
            FileFaults.NoDescriptors.Create(path).With("system", error == ErrorFilesOpenBySystem),
        LibC.ErrorIsDirectory => FileFaults.IsDirectory.Create(path),
        _ => FileFaults.Unreadable.Create(path).With("error", Marshal.GetPInvokeErrorMessage(error)),
    };

    public static string Text(int error) => ToFault(error).Message;
}

/// <summary>Opens files for reading without ever waiting, and asks what the framework does not.</summary>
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

    /// <returns>Null with the error number.</returns>
    public static SafeFileHandle? TryOpen(string path, out int error)
    {
        // To note when a file was read would write to the disk, for each read of a log that grows.
        var flags = LibC.OpenReadOnly | LibC.OpenNonBlocking | LibC.OpenCloseOnExec | LibC.OpenNoTerminal
            | LibC.OpenNoAccessTime;
        for (;;)
        {
            var descriptor = LibC.Open(path, flags, 0);
            error = descriptor < 0 ? Marshal.GetLastPInvokeError() : 0;
            if (descriptor >= 0) return new SafeFileHandle(descriptor, ownsHandle: true);
            if (error == LibC.ErrorNotPermitted && (flags & LibC.OpenNoAccessTime) != 0)
                flags &= ~LibC.OpenNoAccessTime; // only a file's owner may ask for that
            else if (error != LibC.ErrorInterrupted) return null;
        }
    }

    /// <summary>Whether the file, or a folder above it, denies reading it.</summary>
    public static bool IsDenied(string path)
    {
        using var handle = TryOpen(path, out var error);
        return error is LibC.ErrorAccess or LibC.ErrorNotPermitted;
    }

    /// <summary>Another host may change the file without this kernel's notice: inotify says nothing there.</summary>
    public static unsafe bool IsRemote(SafeFileHandle handle)
    {
        var buffer = stackalloc long[64]; // struct statfs is 120 bytes at the most
        return LibC.FileSystemOf((int)handle.DangerousGetHandle(), buffer) != 0
            || RemoteFileSystems.Contains(buffer[0] & 0xffff_ffff);
    }

    /// <returns>Where the next byte that is no hole lies, at or after <paramref name="offset"/>; -1: there is
    /// none.</returns>
    public static long NextData(SafeFileHandle handle, long offset)
    {
        var at = LibC.Seek((int)handle.DangerousGetHandle(), offset, LibC.SeekData);
        if (at >= 0) return at;
        return Marshal.GetLastPInvokeError() == LibC.ErrorNoSuchDevice ? -1 : offset;
    }
}
