namespace Weir.Node.OperatingSystem.Linux;

/// <summary>The mounts of this process.</summary>
internal static class MountTable
{
    /// <summary>The suffix that the kernel appends to the root of a mount whose file was deleted.</summary>
    public const string DeletedMark = "//deleted";

    private const ulong MountRootAttribute = 0x2000; // STATX_ATTR_MOUNT_ROOT

    /// <returns>The lines of <c>/proc/self/mountinfo</c>; none if it cannot be read.</returns>
    public static string[] ReadLines()
    {
        try
        {
            return File.ReadAllLines("/proc/self/mountinfo");
        }
        catch (Exception hidden) when (hidden is IOException or UnauthorizedAccessException)
        {
            return [];
        }
    }

    /// <summary>Finds the current name of a mounted file within its own file system. It follows a rename.</summary>
    /// <returns>Null if the path is no mount point.</returns>
    public static unsafe string? FindRoot(string path)
    {
        StatxBuffer status;
        if (LibC.Statx(LibC.AtCurrentDirectory, path, 0, LibC.StatxBasicAndBirth, &status) != 0) return null;
        // Skip the mount table if statx says that the path is no mount root. Before Linux 5.8, it does not report that.
        if ((status.AttributesMask & ~status.Attributes & MountRootAttribute) != 0) return null;
        var point = FileOwnership.Find(path)?.RealPath;
        var mount = ReadLines().Select(line => line.Split(' '))
            .LastOrDefault(fields => fields.Length > 4 && Unescape(fields[4]) == point);
        return mount is null ? null : Unescape(mount[3]);
    }

    /// <summary>Decodes the octal escapes with which the kernel writes whitespace and backslashes.</summary>
    public static string Unescape(string text) => !text.Contains('\\', StringComparison.Ordinal) ? text
        : text.Replace(@"\040", " ", StringComparison.Ordinal).Replace(@"\011", "\t", StringComparison.Ordinal)
            .Replace(@"\012", "\n", StringComparison.Ordinal).Replace(@"\134", @"\", StringComparison.Ordinal);
}
