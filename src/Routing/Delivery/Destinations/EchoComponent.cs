using System.Globalization;
using System.Text;
using System.Text.Json.Nodes;
using Weir.Protocol.Batches;
using Weir.Protocol.Loki;
using Weir.Protocol.Time;
using Weir.Routing.Configuration.Binding;
using Weir.Routing.Configuration.Library;
using Weir.Routing.Configuration.Values;
using Weir.Routing.Foundation.Ports;
using Weir.Routing.Pipeline.Components;

namespace Weir.Routing.Delivery.Destinations;

/// <summary><c>loki.echo</c> writes every entry to Weir's own log, to show what a pipeline does.</summary>
[Component("loki.echo", Exports = typeof(EchoExports))]
public sealed record EchoOptions;

/// <summary>Exports of <c>loki.echo</c>.</summary>
public sealed record EchoExports
{
    /// <summary>Receiver for lines.</summary>
    [Export("receiver")]
    public required ILogsReceiver Receiver { get; init; }
}

/// <summary>Component <c>loki.echo</c>: prints every entry to Weir's own log, to show what a pipeline
/// produces.</summary>
public sealed class EchoComponent(IComponentHost host) : Component<EchoOptions>(host), ILogsReceiver
{
    public ILogsInlet Open() => new EchoInlet(Id, Log);

    protected override ValueTask ApplyAsync(EchoOptions options, CancellationToken cancel)
    {
        Host.Export(new EchoExports { Receiver = this });
        return ValueTask.CompletedTask;
    }
}

/// <summary>Prints the entries of each batch, and then disposes of the batch.</summary>
internal sealed class EchoInlet(string component, IProcessLog log) : ILogsInlet
{
    public bool HoldsLines => false;

    public ValueTask SendAsync(LogBatch batch, CancellationToken cancel)
    {
        if (log.IsEnabled(LogSeverity.Info))
        {
            foreach (ref var entry in batch.Entries)
            {
                log.Print(component, "received log entry",
                    new("entry", Encoding.UTF8.GetString(batch.Line(entry))),
                    new("entry_timestamp", TimeOf(entry.Timestamp)),
                    new("labels", entry.Labels.ToString()),
                    new("structured_metadata", MetadataOf(batch.Metadata(entry))));
            }
        }

        batch.Dispose();
        return ValueTask.CompletedTask;
    }

    public ValueTask ReleaseAsync(bool ending, CancellationToken cancel) => ValueTask.CompletedTask;

    public void Dispose()
    {
        // There is nothing to release.
    }

    private static string TimeOf(long timestamp)
    {
        var seconds = UnixNanoseconds.ToTime(timestamp);
        return seconds.ToString("yyyy-MM-dd'T'HH:mm:ss.fffffff", CultureInfo.InvariantCulture)
            + $"{timestamp % TimeSpan.NanosecondsPerTick:00}Z";
    }

    private static string MetadataOf(ReadOnlySpan<byte> metadata)
    {
        var pairs = new SortedDictionary<string, JsonNode?>(StringComparer.Ordinal);
        var reader = new MetadataReader(metadata);
        while (reader.Read()) pairs[Encoding.UTF8.GetString(reader.Name)] = Encoding.UTF8.GetString(reader.Value);
        return new JsonObject(pairs).ToJsonString();
    }
}
