using Weir.Routing.Foundation.Ports;
using Weir.Routing.Pipeline.Components;
using Weir.Routing.Pipeline.Telemetry;

namespace Weir.Node.Collect.Sources.FileLog;

/// <summary><c>otelcol.storage.file</c>: exports a handler, through which a receiver finds Alloy's offsets, and warns
/// about queues that Alloy has not sent.</summary>
internal sealed class FileStorage(IComponentHost host, AlloyStorage alloy)
    : Component<FileStorageOptions>(host), IStorageHandler
{
    public AlloyFileStorage Files { get; private set; } = new("");

    protected override ValueTask ApplyAsync(FileStorageOptions options, CancellationToken cancel)
    {
        Files = AlloyFileStorage.Of(options, Id, alloy);
        Host.Export(new FileStorageExports { Handler = this });
        foreach (var file in Files.ListUnsentQueues())
        {
            Log.Write(LogSeverity.Warn, Id, "Weir does not send the data in Alloy's queue: let Alloy run until its "
                + "queue is empty, or delete the file", new LogField("file", file));
        }

        return ValueTask.CompletedTask;
    }
}
