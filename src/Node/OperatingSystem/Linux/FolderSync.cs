using System.Runtime.InteropServices;
using Microsoft.Win32.SafeHandles;

namespace Weir.Node.OperatingSystem.Linux;

/// <summary>Makes creations, renames and deletions in a folder durable.</summary>
internal static partial class FolderSync
{
    private const int Invalid = 22; // EINVAL
    private const int NotSupported = 95; // EOPNOTSUPP

    /// <exception cref="IOException">The disk failed, or the folder cannot be synced.</exception>
    public static void Sync(string path)
    {
        using var folder = Open(path, LibC.OpenReadOnly | LibC.OpenCloseOnExec);
        if (folder.IsInvalid) throw CreateFailure("open", path, Marshal.GetLastPInvokeError());
        if (FileSync(folder) != 0) throw CreateFailure("fsync", path, Marshal.GetLastPInvokeError());
    }

    /// <summary>Syncs a folder, unless this user may write but not read it, or its file system cannot sync folders, as
    /// with some network shares.</summary>
    /// <exception cref="IOException">The disk failed.</exception>
    public static void SyncIfSupported(string path)
    {
        try
        {
            Sync(path);
        }
        catch (IOException failure) when (failure.HResult is LibC.ErrorAccess or Invalid or NotSupported)
        {
            // The change is made, and becomes durable when the file system writes it back.
        }
    }

    private static IOException CreateFailure(string call, string path, int error) =>
        new($"{call} {path}: {Marshal.GetPInvokeErrorMessage(error)}", error);

    [LibraryImport("libc", EntryPoint = "fsync", SetLastError = true)]
    private static partial int FileSync(SafeFileHandle file);

    [LibraryImport("libc", EntryPoint = "open", SetLastError = true, StringMarshalling = StringMarshalling.Utf8)]
    private static partial SafeFileHandle Open(string path, int flags);
}
