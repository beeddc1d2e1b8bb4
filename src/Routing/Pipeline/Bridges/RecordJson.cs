using System.Buffers;
using System.Text.Json;
using Weir.Protocol.Batches;
using Weir.Protocol.Otlp;
using Weir.Protocol.Protobuf;

namespace Weir.Routing.Pipeline.Bridges;

/// <summary>Writes the JSON line for a log record without hints directly from its protobuf bytes. This is a fast path
/// with the same output as <see cref="RecordText"/>.</summary>
internal sealed class RecordJson : IDisposable
{
    /// <summary>The fast path is limited to this many attributes, because its sort takes quadratic time.</summary>
    private const int AttributesMax = 64;

    private readonly ArrayBufferWriter<byte> _line = new(1024);
    private readonly Pair[] _attributes = new Pair[AttributesMax];
    private readonly Utf8JsonWriter _writer;
    private int _count;

    public RecordJson() => _writer = new Utf8JsonWriter(_line, new JsonWriterOptions
    {
        Encoder = LineJsonEncoder.Instance, SkipValidation = true,
    });

    /// <summary>The line of the last record that was written. <see cref="Time"/> and <see cref="Severity"/> also belong
    /// to that record.</summary>
    public ReadOnlySpan<byte> Line => _line.WrittenSpan;

    /// <summary>The time of the record in nanoseconds since the Unix epoch, or 0 if it has none.</summary>
    public long Time { get; private set; }

    public long Severity { get; private set; }

    /// <returns>False if the record needs the slow path, because it has hint or level attributes, or too many
    /// attributes.</returns>
    public bool TryWrite(ReadOnlySpan<byte> record, ReadOnlySpan<byte> scope, RecordResource resource)
    {
        var log = default(LogFields);
        if (!TryRead(record, ref log)) return false;
        Time = log.Time != 0 ? log.Time : log.ObservedTime;
        Severity = log.Severity;
        _line.ResetWrittenCount();
        _writer.Reset();
        _writer.WriteStartObject();
        if (!IsNothing(log.Body))
        {
            _writer.WritePropertyName("body"u8);
            OtlpValueJson.Write(_writer, log.Body);
        }

        WriteId("traceid"u8, log.TraceId);
        WriteId("spanid"u8, log.SpanId);
        if (!log.SeverityText.IsEmpty) _writer.WriteString("severity"u8, log.SeverityText);
        if (log.Flags != 0) _writer.WriteNumber("flags"u8, log.Flags);
        if (_count > 0) WriteAttributes(record);
        if (resource.Json.Length > 0)
        {
            _writer.WritePropertyName("resources"u8);
            _writer.WriteRawValue(resource.Json, skipInputValidation: true);
        }

        WriteScope(scope);
        _writer.WriteEndObject();
        _writer.Flush();
        return true;
    }

    public void Dispose() => _writer.Dispose();

    private bool TryRead(ReadOnlySpan<byte> record, ref LogFields log)
    {
        _count = 0;
        var fields = new FieldReader(record);
        while (fields.TryRead())
        {
            switch (fields.Field)
            {
                case 1: log.Time = (long)fields.Number; break;
                case 2: log.Severity = (long)fields.Number; break;
                case 3: log.SeverityText = fields.Bytes; break;
                case 5: log.Body = fields.Bytes; break;
                case 6 when !TryAdd(fields.Bytes, fields.BytesOffset): return false;
                case 8: log.Flags = (uint)fields.Number; break;
                case 9: log.TraceId = fields.Bytes; break;
                case 10: log.SpanId = fields.Bytes; break;
                case 11: log.ObservedTime = (long)fields.Number; break;
            }
        }

        return true;
    }

    /// <summary>Remembers the position of an attribute. Returns false if the record needs the slow path.</summary>
    private bool TryAdd(ReadOnlySpan<byte> attribute, int start)
    {
        var pair = default(Pair);
        var fields = new FieldReader(attribute);
        while (fields.TryRead())
        {
            if (fields.Field == 1) pair.Key = new Part(start + fields.BytesOffset, fields.Bytes.Length);
            else if (fields.Field == 2) pair.Value = new Part(start + fields.BytesOffset, fields.Bytes.Length);
        }

        if (_count == AttributesMax) return false;
        var key = attribute.Slice(Math.Max(pair.Key.Start - start, 0), pair.Key.Length);
        if (key.StartsWith("loki."u8) || key.SequenceEqual("level"u8)) return false;
        _attributes[_count++] = pair;
        return true;
    }

    private void WriteAttributes(ReadOnlySpan<byte> record)
    {
        for (var i = 1; i < _count; i++)
        {
            var pair = _attributes[i];
            var at = i;
            for (; at > 0 && KeyOf(record, _attributes[at - 1]).SequenceCompareTo(KeyOf(record, pair)) > 0; at--)
                _attributes[at] = _attributes[at - 1];
            _attributes[at] = pair;
        }

        _writer.WriteStartObject("attributes"u8);
        for (var i = 0; i < _count; i++)
        {
            var key = KeyOf(record, _attributes[i]);
            if (i + 1 < _count && key.SequenceEqual(KeyOf(record, _attributes[i + 1]))) continue;
            _writer.WritePropertyName(key);
            OtlpValueJson.Write(_writer, _attributes[i].Value.In(record));
        }

        _writer.WriteEndObject();
    }

    private static ReadOnlySpan<byte> KeyOf(ReadOnlySpan<byte> record, in Pair pair) => pair.Key.In(record);

    private void WriteScope(ReadOnlySpan<byte> scope)
    {
        ReadOnlySpan<byte> name = default, version = default;
        var fields = new FieldReader(scope);
        while (fields.TryRead())
        {
            if (fields.Field == 1) name = fields.Bytes;
            else if (fields.Field == 2) version = fields.Bytes;
        }

        if (name.IsEmpty && version.IsEmpty) return;
        _writer.WriteStartObject("instrumentation_scope"u8);
        if (!name.IsEmpty) _writer.WriteString("name"u8, name);
        if (!version.IsEmpty) _writer.WriteString("version"u8, version);
        _writer.WriteEndObject();
    }

    private void WriteId(ReadOnlySpan<byte> name, ReadOnlySpan<byte> id)
    {
        if (id.IsEmpty) return;
        Span<char> text = stackalloc char[32]; // the longest id has 16 bytes
        Convert.TryToHexStringLower(id, text, out var length);
        _writer.WriteString(name, text[..length]);
    }

    /// <summary>Whether an encoded value is missing or an empty string.</summary>
    private static bool IsNothing(ReadOnlySpan<byte> value)
    {
        var fields = new FieldReader(value);
        return !fields.TryRead() || (fields is { Field: 1, Bytes.IsEmpty: true } && !fields.TryRead());
    }

    private ref struct LogFields
    {
        public long Time;
        public long ObservedTime;
        public long Severity;
        public uint Flags;
        public ReadOnlySpan<byte> SeverityText;
        public ReadOnlySpan<byte> Body;
        public ReadOnlySpan<byte> TraceId;
        public ReadOnlySpan<byte> SpanId;
    }

    /// <summary>A range of bytes within the record.</summary>
    private readonly record struct Part(int Start, int Length)
    {
        public ReadOnlySpan<byte> In(ReadOnlySpan<byte> record) => record.Slice(Start, Length);
    }

    private struct Pair
    {
        public Part Key;
        public Part Value;
    }
}
