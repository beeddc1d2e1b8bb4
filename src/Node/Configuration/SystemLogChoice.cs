using Weir.Node.Platform.Linux;
using Weir.Node.Spool;

namespace Weir.Node.Configuration;

/// <summary>Chooses the system log of the built-in configuration at the first start and records it in the storage
/// folder, so that an upgrade never changes which files an installation collects.</summary>
internal static class SystemLogChoice
{
    public const string Syslog = "/var/log/syslog";

    private const int MarkVersion = 1;

    /// <summary>The possible system logs, in order of preference. Where both exist, as on Debian 11, the second is a
    /// subset of the first.</summary>
    private static readonly string[] Candidates = [Syslog, "/var/log/messages"];

    /// <summary>Stores the path of the first readable system log. Does nothing if the storage folder already has a
    /// spool.</summary>
    /// <param name="isReadable">Usually <see cref="IsReadable"/>.</param>
    public static void Record(string storagePath, string spoolPath, Predicate<string> isReadable)
    {
        if (!Path.Exists(spoolPath) && Array.Find(Candidates, isReadable) is { } path)
            WholeFile.Replace(Path.Combine(storagePath, StorageFolder.SystemLog), path + "\n", WholeFile.Private);
    }

    /// <summary>Returns the path of the system log to collect. A node that sends to Loki or a fleet collects it only if
    /// it has done so before for its embedded store, so that neither a change of destination nor an upgrade changes the
    /// streams.</summary>
    /// <returns>Null if none is collected.</returns>
    public static string? Select(string storagePath, bool sendsToOwnStore)
    {
        var choice = Path.Combine(storagePath, StorageFolder.SystemLog);
        var path = File.Exists(choice) ? File.ReadAllText(choice).Trim() : "";
        if (!Candidates.Contains(path)) return null;
        var mark = Path.Combine(storagePath, StorageFolder.SystemLogCollected);
        if (File.Exists(mark)) return path;
        if (!sendsToOwnStore) return null;
        try
        {
            WholeFile.Replace(mark, $"{MarkVersion}\n", WholeFile.Private);
        }
        catch (IOException)
        {
            // A full disk must not prevent the start. The next start or reload tries again.
        }

        return path;
    }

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
