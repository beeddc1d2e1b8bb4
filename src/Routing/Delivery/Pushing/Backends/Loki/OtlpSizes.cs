using System.Text;
using Weir.Protocol.Otlp;
using Weir.Routing.Delivery.Pushing.Bodies;
using Weir.Routing.Pipeline.Ottl;

namespace Weir.Routing.Delivery.Pushing.Backends.Loki;

/// <summary>Computes the sizes of the line and the structured metadata into which Loki, with its default settings,
/// converts an OTLP log record. It decodes every attribute, so it runs only after a rejection.</summary>
internal static class OtlpSizes
{
    // Field 1 is the resource in ResourceLogs, and the scope in ScopeLogs.
    private const int OwnerField = 1;
    private const int ResourceAttributes = 1;
    private const int ScopeName = 1, ScopeVersion = 2, ScopeAttributes = 3, ScopeDropped = 4;
    private const int Time = 1, SeverityNumber = 2, SeverityText = 3, Body = 5, Attributes = 6, Dropped = 7, Flags = 8;
    private const int TraceId = 9, SpanId = 10, ObservedTime = 11;

    /// <param name="entries">Entries that <see cref="OtlpStreams.TryDescribe"/> has already processed.</param>
    public static void Measure(PushEntries entries)
    {
        var place = 0;
        foreach (var resource in new OtlpMessage(entries.Request).Messages(ExportRequest.ResourcesField))
        {
            var attributes = new OtlpAttributes(resource.Message(OwnerField) ?? new(), ResourceAttributes).All;
            var ofResource = AddAttributes(default, attributes.Where(pair => !OtlpStreams.IsLabel(pair.Key)));
            foreach (var scope in resource.Messages(ExportRequest.ScopesField))
            {
                var shared = AddScope(ofResource, scope.Message(OwnerField) ?? new());
                foreach (var record in scope.Messages(ExportRequest.ItemsField))
                {
                    var lineBytes = CountBytes(OtlpValue.Read(record.Message(Body)));
                    var metadata = AddRecord(shared, record);
                    entries[place] = entries[place] with { LineBytes = lineBytes, Metadata = metadata };
                    place++;
                }
            }
        }
    }

    private static MetadataSize AddScope(MetadataSize size, OtlpMessage scope)
    {
        size = AddAttributes(size, new OtlpAttributes(scope, ScopeAttributes).All);
        size = AddField(size, "scope_name"u8, scope.Bytes(ScopeName).Length);
        size = AddField(size, "scope_version"u8, scope.Bytes(ScopeVersion).Length);
        return AddField(size, "scope_dropped_attributes_count"u8, CountDigits(scope, ScopeDropped));
    }

    private static MetadataSize AddRecord(MetadataSize size, OtlpMessage record)
    {
        size = AddAttributes(size, new OtlpAttributes(record, Attributes).All);
        if (record.Number(Time) != 0) size = AddField(size, "observed_timestamp"u8, CountDigits(record, ObservedTime));
        size = AddField(size, "severity_number"u8, CountDigits(record, SeverityNumber));
        size = AddField(size, "severity_text"u8, record.Bytes(SeverityText).Length);
        size = AddField(size, "dropped_attributes_count"u8, CountDigits(record, Dropped));
        size = AddField(size, "flags"u8, CountDigits(record, Flags));
        size = AddField(size, "trace_id"u8, CountHexDigits(record.Bytes(TraceId).Span));
        return AddField(size, "span_id"u8, CountHexDigits(record.Bytes(SpanId).Span));
    }

    /// <summary>Adds the sizes of attributes. Loki flattens a map into one pair for each value.</summary>
    private static MetadataSize AddAttributes(
        MetadataSize size, IEnumerable<KeyValuePair<string, object?>> attributes, string prefix = "")
    {
        foreach (var (name, value) in attributes)
        {
            if (value is Dictionary<string, object?> map) size = AddAttributes(size, map, $"{prefix}{name}_");
            else size = size.Add(Encoding.ASCII.GetBytes(prefix + name), CountBytes(value));
        }

        return size;
    }

    /// <summary>Adds the size of a field, unless it is not set, in which case Loki leaves it out.</summary>
    private static MetadataSize AddField(MetadataSize size, ReadOnlySpan<byte> name, int valueBytes) =>
        valueBytes > 0 ? size.Add(name, valueBytes) : size;

    private static int CountBytes(object? value) => Encoding.UTF8.GetByteCount(OttlText.Of(value));

    private static int CountDigits(OtlpMessage message, int field) =>
        message.Number(field) == 0 ? 0 : CountBytes((long)message.Number(field));

    private static int CountHexDigits(ReadOnlySpan<byte> id) => id.ContainsAnyExcept((byte)0) ? 2 * id.Length : 0;
}
