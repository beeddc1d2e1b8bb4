using System.Globalization;

namespace Weir.Node.Collect.Sources.FileLog;

/// <summary>The folder of one of Alloy's <c>otelcol.storage.file</c> components. It has a database for each receiver,
/// and for each signal of an exporter. Weir only reads them.</summary>
/// <param name="folder">Empty if the host has not run Alloy.</param>
internal sealed class AlloyFileStorage(string folder)
{
    /// <param name="id">The id of the storage component.</param>
    public static AlloyFileStorage Of(FileStorageOptions options, string id, AlloyStorage alloy) =>
        new(options.Directory.Length > 0 || alloy.Folder.Length == 0
            ? options.Directory : Path.Combine(alloy.Folder, id));

    /// <param name="receiver">The id of an <c>otelcol.receiver.filelog</c>.</param>
    /// <returns>The file with its offsets; null if there is none.</returns>
    public string? FindOffsets(string receiver)
    {
        var name = string.Concat(receiver.Select(letter => char.IsAsciiLetterOrDigit(letter) || ".-_".Contains(letter)
            ? letter.ToString() : string.Create(CultureInfo.InvariantCulture, $"~{(int)letter:X4}")));
        // The collector has renamed the receiver's type from filelog to file_log.
        string[] files = [$"receiver_filelog_{name}", $"receiver_file_log_{name}"];
        return List("receiver_*").Where(file => files.Contains(Path.GetFileName(file))).MaxBy(File.GetLastWriteTimeUtc);
    }

    /// <summary>Lists the exporters' files that hold unsent requests, or that cannot be read and so may hold
    /// some.</summary>
    public List<string> ListUnsentQueues() => [.. List("exporter_*").Where(MayHoldRequests)];

    private static bool MayHoldRequests(string file)
    {
        try
        {
            // A request is stored under its number until it is sent. The queue's own keys have letters.
            using var database = new BoltFile(file);
            return database.ReadEntries().Any(entry => entry.Key.All(char.IsAsciiDigit));
        }
        catch (IOException)
        {
            return true;
        }
    }

    private List<string> List(string names)
    {
        if (!Directory.Exists(folder)) return [];
        try
        {
            return [.. Directory.EnumerateFiles(Path.GetFullPath(folder), names, new EnumerationOptions())];
        }
        catch (IOException)
        {
            return []; // the folder was deleted meanwhile
        }
    }
}
