using Weir.Node.Deliver.Spool;
using Weir.Node.OperatingSystem.Linux;

namespace Weir.Node.Operate.Configuration;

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
    /// spool, because this is then not the node's first start.</summary>
    /// <param name="isReadable">Usually <see cref="IsReadable"/>.</param>
    public static void Record(string storagePath, string spoolPath, Predicate<string> isReadable)
    {
        if (!Path.Exists(spoolPath) && Array.Find(Candidates, isReadable) is { } path)
            WholeFile.Replace(Path.Combine(storagePath, StorageFolder.SystemLog), path + "\n", WholeFile.Private);
    }

    /// <summary>Returns the path that <see cref="Record"/> stored, if that system log is to be collected. Collection
    /// begins only while the node sends to its embedded store, so an upgrade adds no streams to Loki. Once begun, it
    /// continues if the node later sends to Loki or a fleet, so a change of destination removes no streams.</summary>
    /// <returns>Null if no system log is collected.</returns>
    public static string? Select(string storagePath, bool sendsToOwnStore)
    {
        var path = ReadChoice(storagePath);
        if (path is null || IsMarked(storagePath)) return path;
        if (!sendsToOwnStore) return null;
        Mark(storagePath);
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

    private static string? ReadChoice(string storagePath)
    {
        var choice = Path.Combine(storagePath, StorageFolder.SystemLog);
        var path = File.Exists(choice) ? File.ReadAllText(choice).Trim() : "";
        return Candidates.Contains(path) ? path : null;
    }

    private static bool IsMarked(string storagePath) =>
        File.Exists(Path.Combine(storagePath, StorageFolder.SystemLogCollected));

    private static void Mark(string storagePath)
    {
        try
        {
            var mark = Path.Combine(storagePath, StorageFolder.SystemLogCollected);
            WholeFile.Replace(mark, $"{MarkVersion}\n", WholeFile.Private);
        }
        catch (IOException)
        {
            // A full disk must not prevent the start. The next start or reload tries again.
        }
    }
}
