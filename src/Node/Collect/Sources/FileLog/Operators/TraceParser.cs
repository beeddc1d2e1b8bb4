using System.Buffers;

namespace Weir.Node.Collect.Sources.FileLog.Operators;

/// <summary>The operator <c>trace_parser</c>, and <c>trace</c> of other parsers.</summary>
internal static class TraceParser
{
    private const int TraceIdBytes = 16;
    private const int SpanIdBytes = 8;

    public static RecordStep Create(OperatorSettings settings)
    {
        var trace = CreatePart(settings, "trace_id", TraceIdBytes, (record, id) => record.TraceId = id);
        var span = CreatePart(settings, "span_id", SpanIdBytes, (record, id) => record.SpanId = id);
        var flags = CreatePart(settings, "trace_flags", 1, (record, bits) => record.TraceFlags = bits[0]);
        return record =>
        {
            var (ofTrace, ofSpan, ofFlags) = (trace(record), span(record), flags(record));
            return ofTrace ?? ofSpan ?? ofFlags;
        };
    }

    private static RecordStep CreatePart(
        OperatorSettings settings, string key, int length, Action<FileRecord, byte[]> set)
    {
        var from = settings.ReadObject(key, inner => inner.GetField("parse_from")) ?? RecordField.Parse($"body.{key}")!;
        var mismatch = $"{from} is not {length * 2} hexadecimal digits";
        return record =>
        {
            // A missing or empty field is not an error, because many records belong to no trace.
            if (!from.TryGet(record, out var value) || value is null or "") return null;
            var bytes = new byte[length];
            if (value is not string text || text.Length != length * 2
                || Convert.FromHexString(text.AsSpan(), bytes, out _, out _) != OperationStatus.Done) return mismatch;
            set(record, bytes);
            return null;
        };
    }
}
