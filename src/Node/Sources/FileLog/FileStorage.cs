using Weir.Routing.Foundation.Ports;
using Weir.Routing.Pipeline.Components;
using Weir.Routing.Pipeline.Telemetry;

namespace Weir.Node.Sources.FileLog;

/// <summary><c>otelcol.storage.file</c>: exports a handler, and warns about files that Alloy left in the storage
/// folder.</summary>
internal sealed class FileStorage(IComponentHost host, AlloyStorage alloy)
    : Component<FileStorageOptions>(host), IStorageHandler
{
    protected override ValueTask ApplyAsync(FileStorageOptions options, CancellationToken cancel)
    {
        Host.Export(new FileStorageExports { Handler = this });
        var folder = options.Directory.Length > 0 || alloy.Folder.Length == 0
            ? options.Directory : Path.Combine(alloy.Folder, Id);
        WarnOf(folder, "receiver_*",
            "Weir does not read Alloy's offsets: a file without a position in the spool is read from start_at. "
            + "Delete the file to clear this warning");
        WarnOf(folder, "exporter_*",
            "Weir does not send the data in Alloy's queue: let Alloy run until its queue is empty, "
            + "then delete the file");
        return ValueTask.CompletedTask;
    }

    /// <param name="names">A glob for the file names that the OpenTelemetry Collector gives to components.</param>
    private void WarnOf(string folder, string names, string message)
    {
        if (!Directory.Exists(folder)) return;
        try
        {
            foreach (var file in Directory.EnumerateFiles(folder, names, new EnumerationOptions()))
                Log.Write(LogSeverity.Warn, Id, message, new LogField("file", file));
        }
        catch (IOException)
        {
            // The folder was deleted meanwhile. Weir does not need its files.
        }
    }
}
