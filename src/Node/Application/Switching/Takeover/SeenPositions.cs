using System.Security.Cryptography;
using Weir.Node.OperatingSystem.Linux;

namespace Weir.Node.Application.Switching.Takeover;

/// <summary>The digests of the other program's positions files when the node last saw them. They are stored in the
/// spool's folder, in the format of <c>sha256sum</c>.</summary>
internal static class SeenPositions
{
    /// <summary>The digest of a file that does not exist.</summary>
    public const string Missing = "-";

    /// <summary>The digest of a file that denies access.</summary>
    private const string Denied = "?";

    private const string FileName = "positions.sha256";
    private const string Separator = "  ";

    /// <returns>Digests by absolute path.</returns>
    public static Dictionary<string, string> Read(string spool)
    {
        var file = Path.Combine(spool, FileName);
        return !File.Exists(file) ? [] : File.ReadLines(file).Select(line => line.Split(Separator, 2))
            .Where(parts => parts.Length == 2).ToDictionary(parts => parts[1], parts => parts[0]);
    }

    public static Task WriteAsync(string spool, IEnumerable<string> files) => WholeFile.ReplaceAsync(
        Path.Combine(spool, FileName), string.Concat(files.Select(file => $"{ComputeDigest(file)}{Separator}{file}\n")),
        UnixFileMode.UserRead | UnixFileMode.UserWrite);

    /// <summary>Whether the other program is known to have written a file since it had this digest.</summary>
    public static bool HasChanged(string file, string digest)
    {
        var current = ComputeDigest(file);
        return current != digest && current != Denied && digest != Denied;
    }

    public static string ComputeDigest(string file)
    {
        if (NativeFile.IsDenied(file)) return Denied;
        return File.Exists(file) ? Convert.ToHexStringLower(SHA256.HashData(File.ReadAllBytes(file))) : Missing;
    }
}
