using System.Runtime.InteropServices;

namespace Weir.Node.OperatingSystem.Linux;

/// <summary>The real path, owner and permissions of a file.</summary>
/// <param name="RealPath">The path with symbolic links resolved.</param>
/// <param name="Permissions">The nine bits of read, write and execute.</param>
internal readonly record struct FileOwnership(string RealPath, uint User, uint Group, int Permissions)
{
    private const int PathBytesMax = 4096;
    private const int PermissionBits = 0x1ff;

    /// <returns>Null if the file does not exist or cannot be accessed.</returns>
    public static unsafe FileOwnership? Find(string path)
    {
        StatxBuffer file;
        var real = stackalloc byte[PathBytesMax];
        if (LibC.RealPath(path, real) is null
            || LibC.Statx(LibC.AtCurrentDirectory, path, 0, LibC.StatxBasicAndBirth, &file) != 0) return null;
        return new(Marshal.PtrToStringUTF8((nint)real)!, file.User, file.Group, file.Mode & PermissionBits);
    }
}
