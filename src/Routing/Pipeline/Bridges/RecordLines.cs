using Weir.Protocol.Batches;
using Weir.Protocol.Otlp;
using Weir.Protocol.Protobuf;

namespace Weir.Routing.Pipeline.Bridges;

/// <summary>Converts OTLP log records to entries, for <c>otelcol.exporter.loki</c>. Hint attributes (<c>loki.*</c>)
/// select the labels, and everything else goes into the line.</summary>
/// <remarks>Most records have no hints. In the JSON format, <see cref="RecordJson"/> usually writes their lines without
/// decoding the records into objects. Not thread-safe.</remarks>
/// <param name="format">The line format for records without a format hint.</param>
/// <seealso href="docs/reference/opentelemetry.md"/>
internal sealed class RecordLines(LabelSets sets, string format = RecordText.Json) : IDisposable
{
    private readonly HintedLines _hinted = new(sets, format);
    private readonly RecordJson _json = new();
    private RecordResource? _resource; // the resource of the last record, reused while it stays the same

    /// <param name="request">A request that <see cref="ExportRequest.TryInspect"/> has validated.</param>
    /// <param name="now">For records without a time, nanoseconds since the Unix epoch.</param>
    public LogBatch Convert(ReadOnlySpan<byte> request, long now)
    {
        var batch = new LogBatch();
        var resources = new FieldReader(request);
        while (resources.TryRead())
            if (resources.Field == 1) AddResource(batch, resources.Bytes, now);
        return batch;
    }

    public void Dispose() => _json.Dispose();

    private void AddResource(LogBatch batch, ReadOnlySpan<byte> records, long now)
    {
        var wire = OwnerOf(records);
        if (_resource?.IsOf(wire) != true) _resource = new RecordResource(wire, sets);
        var scopes = new FieldReader(records);
        while (scopes.TryRead())
        {
            if (scopes.Field != 2) continue;
            var scope = OwnerOf(scopes.Bytes);
            var logs = new FieldReader(scopes.Bytes);
            while (logs.TryRead())
                if (logs.Field == 2) Add(batch, logs.Bytes, scope, _resource, now);
        }
    }

    /// <returns>The encoded resource or scope of a group of records. Empty if the group has none.</returns>
    private static ReadOnlySpan<byte> OwnerOf(ReadOnlySpan<byte> records)
    {
        ReadOnlySpan<byte> owner = default;
        var fields = new FieldReader(records);
        while (fields.TryRead())
            if (fields.Field == 1) owner = fields.Bytes;
        return owner;
    }

    private void Add(
        LogBatch batch, ReadOnlySpan<byte> record, ReadOnlySpan<byte> scope, RecordResource resource, long now)
    {
        if (format == RecordText.Json && !resource.HasHints && _json.TryWrite(record, scope, resource))
        {
            batch.Add(_json.Time != 0 ? _json.Time : now, resource.LabelsOf(_json.Severity), _json.Line, 0);
            return;
        }

        var log = new ReadRecord(new(record.ToArray()), resource.Message, new(scope.ToArray()));
        _hinted.Add(batch, log, now);
    }
}
