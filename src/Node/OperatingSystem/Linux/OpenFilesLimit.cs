using System.Runtime.InteropServices;

namespace Weir.Node.OperatingSystem.Linux;

/// <summary>The process's limit of file descriptors, <c>ulimit -n</c>.</summary>
internal static unsafe partial class OpenFilesLimit
{
    private const int OpenFiles = 7; // RLIMIT_NOFILE

    public static int Read()
    {
        var limits = stackalloc nuint[2];
        return GetLimit(OpenFiles, limits) == 0 ? (int)Math.Min(limits[0], (nuint)int.MaxValue) : int.MaxValue;
    }

    [LibraryImport("libc", EntryPoint = "getrlimit")]
    private static partial int GetLimit(int resource, nuint* limits);
}
