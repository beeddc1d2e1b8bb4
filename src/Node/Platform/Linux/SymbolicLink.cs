using System.Runtime.InteropServices;

namespace Weir.Node.Platform.Linux;

/// <summary>Follows symbolic links as the kernel does: <c>..</c> leaves the folder that a link lies in, whatever the
/// way to it was.</summary>
internal static class SymbolicLink
{
    /// <summary>Linux's own limits.</summary>
    private const int LinksMax = 40;

    private const int PathBytesMax = 4096;

    /// <summary>The name that a link leads to in the end. No file need have it now.</summary>
    /// <returns>Null: the path is no link, or leads into no folder.</returns>
    public static unsafe string? FindTarget(string path)
    {
        var folder = stackalloc byte[PathBytesMax];
        var name = path;
        for (var links = 0; links < LinksMax; links++)
        {
            if (new FileInfo(name).LinkTarget is not { } next) return links == 0 ? null : name;
            next = Path.Combine(Path.GetDirectoryName(name) ?? "/", next);
            if (LibC.RealPath(Path.GetDirectoryName(next) ?? "/", folder) is null) return null;
            name = Path.Join(Marshal.PtrToStringUTF8((nint)folder), Path.GetFileName(next));
        }

        return null;
    }
}
