using Weir.Node.Platform.Linux;
using Weir.Node.Spool;

namespace Weir.Node.Configuration;

/// <summary>Chooses the system log of the built-in configuration at the first start and records it in the storage
/// folder, so that an upgrade never changes which files an installation collects.</summary>
internal static class SystemLogChoice
{
    public const string Syslog = "/var/log/syslog";

    /// <summary>Where both exist, as on Debian 11, the second is a subset of the first.</summary>
    private static readonly string[] Candidates = [Syslog, "/var/log/messages"];

    /// <summary>Does nothing when the storage folder has been used before.</summary>
    /// <param name="isReadable">Usually <see cref="IsReadable"/>.</param>
    public static void Record(string storagePath, string spoolPath, Predicate<string> isReadable)
    {
        if (!Path.Exists(spoolPath) && Array.Find(Candidates, isReadable) is { } path)
            WholeFile.Replace(Path.Combine(storagePath, StorageFolder.SystemLog), path + "\n", WholeFile.Private);
    }

    /// <returns>Null when none was recorded.</returns>
    public static string? Read(string storagePath) =>
        Path.Combine(storagePath, StorageFolder.SystemLog) is var file && File.Exists(file)
        && File.ReadAllText(file).Trim() is var path && Candidates.Contains(path) ? path : null;

    public static bool IsReadable(string path)
    {
        try
        {
            File.OpenHandle(path, share: FileShare.ReadWrite | FileShare.Delete).Dispose();
            return true;
        }
        catch (Exception unreadable) when (unreadable is IOException or UnauthorizedAccessException)
        {
            return false;
        }
    }
}
