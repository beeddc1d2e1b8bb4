using System.Runtime.InteropServices;

namespace Weir.Node.OperatingSystem.Linux;

/// <summary>Resolves symbolic links as the kernel does: <c>..</c> is relative to the real folder of the link, whatever
/// path led to it.</summary>
internal static class SymbolicLink
{
    /// <summary>The limit on links in a chain, as in Linux.</summary>
    private const int LinksMax = 40;

    private const int PathBytesMax = 4096;

    /// <summary>Returns the final target of a chain of links. The target need not exist.</summary>
    /// <returns>Null if the path is not a link, leads into a folder that does not exist, or the chain is too
    /// long.</returns>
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
