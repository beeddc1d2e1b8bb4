using System.Text;
using System.Text.Unicode;
using Weir.Protocol.Batches;
using Weir.Protocol.Collections;
using Weir.Protocol.Loki;
using Weir.Protocol.Otlp;
using Weir.Protocol.Protobuf;
using Weir.Protocol.Time;
using Weir.Routing.Pipeline.Components;
using Weir.Routing.Pipeline.Telemetry;

namespace Weir.Routing.Pipeline.Bridges;

/// <summary>Component <c>otelcol.receiver.loki</c>.</summary>
/// <remarks>The exported receiver stays the same object across reloads.</remarks>
public sealed class LokiReceiverComponent(IComponentHost host) : Component<LokiReceiverOptions>(host), ILogsReceiver
{
    private volatile TelemetryOutputOptions _output = new();

    public ILogsInlet Open() => new Inlet(this);

    protected override ValueTask ApplyAsync(LokiReceiverOptions options, CancellationToken cancel)
    {
        _output = options.Output;
        Host.Export(new LokiReceiverExports { Receiver = this });
        return ValueTask.CompletedTask;
    }

    /// <summary>Converts each batch synchronously, on the sender's loop.</summary>
    private sealed class Inlet(LokiReceiverComponent owner) : ILogsInlet
    {
        private readonly TelemetryFanOut _next = new(() => owner._output);
        private readonly LineRecords _records = new();

        public bool HoldsLines => _next.HoldsLines;

        public async ValueTask SendAsync(LogBatch batch, CancellationToken cancel)
        {
            var records = _records.Convert(batch, UnixNanoseconds.Of(owner.Time.GetUtcNow()));
            ((IBatch)batch).HandOver(records);
            await _next.SendAsync(records, cancel);
        }

        public ValueTask ReleaseAsync(bool ending, CancellationToken cancel) => _next.ReleaseAsync(ending, cancel);

        public void Dispose() => _next.Dispose();
    }
}

/// <summary>Converts lines to OTLP log records. The attributes that are derived from a stream's labels are
/// cached.</summary>
internal sealed class LineRecords
{
    private const int StreamsMax = 10_000;
    private const string FileName = "filename";

    // Field numbers of an OTLP log record.
    private const int TimeField = 1;
    private const int BodyField = 5;
    private const int AttributesField = 6;
    private const int ObservedTimeField = 11;

    private readonly LabelSetCache<byte[]> _attributes = new(StreamsMax);
    private readonly FieldBuffer _record = new();
    private readonly FieldBuffer _scope = new();
    private readonly FieldBuffer _part = new();

    /// <param name="now">Nanoseconds since the Unix epoch.</param>
    public TelemetryBatch Convert(LogBatch batch, long now)
    {
        _scope.Clear();
        var resume = long.MaxValue;
        foreach (ref var entry in batch.Entries)
        {
            resume = Math.Min(resume, entry.Resume);
            _record.Clear();
            _record.Fixed64(TimeField, (ulong)(entry.Timestamp > 0 ? entry.Timestamp : now));
            _record.Fixed64(ObservedTimeField, (ulong)now);
            _part.Clear();
            var line = batch.Line(entry);
            _part.Bytes(1, Utf8.IsValid(line) ? line : Encoding.UTF8.GetBytes(Encoding.UTF8.GetString(line)));
            _record.Bytes(BodyField, _part.Written);
            _record.Raw(AttributesOf(entry.Labels));
            var metadata = new MetadataReader(batch.Metadata(entry));
            while (metadata.Read())
            {
                _record.Bytes(AttributesField, PairOf(
                    Encoding.UTF8.GetString(metadata.Name), Encoding.UTF8.GetString(metadata.Value)));
            }

            _scope.Bytes(2, _record.Written);
        }

        // All records go into one resource without attributes, and one scope without a name.
        _record.Clear();
        _record.Bytes(2, _scope.Written);
        _part.Clear();
        _part.Bytes(1, _record.Written);
        var length = _part.Written.Length;
        var bytes = BufferPool.Rent(length);
        _part.Written.CopyTo(bytes);
        ExportRequest.TryInspect(OtlpSignal.Logs, bytes.AsSpan(0, length), out var facts, out _);
        return new TelemetryBatch(OtlpSignal.Logs, bytes, length, facts) { Resume = resume };
    }

    private static byte[] PairOf(string name, string value)
    {
        var pair = new OtlpMessage();
        new OtlpAttributes(pair, 1).Set(name, value);
        var bytes = new byte[pair.Settle(out _)];
        pair.Write(bytes);
        var fields = new FieldReader(bytes);
        fields.TryRead();
        return fields.Bytes.ToArray();
    }

    private byte[] AttributesOf(LabelSet labels)
    {
        if (_attributes.Find(labels) is { } known) return known;
        var record = new OtlpMessage();
        var attributes = new OtlpAttributes(record, AttributesField);
        var names = new List<string>();
        foreach (var (name, value) in labels.Labels)
        {
            if (name.StartsWith(LabelSet.HiddenPrefix, StringComparison.Ordinal)) continue;
            attributes.Set(name, value);
            names.Add(name);
            if (name != FileName) continue;
            attributes.Set("log.file.path", value);
            attributes.Set("log.file.name", value[(value.LastIndexOf('/') + 1)..]);
        }

        // This hint lets otelcol.exporter.loki restore the same stream labels.
        if (names.Count > 0) attributes.Set("loki.attribute.labels", string.Join(',', names));
        var bytes = new byte[record.Settle(out _)];
        record.Write(bytes);
        return _attributes.Add(labels, bytes);
    }
}
