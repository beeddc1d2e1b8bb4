using System.Diagnostics;
using System.Text;
using Weir.Node.Collect.Sources.FileLog.Operators;
using Weir.Protocol.Collections;
using Weir.Protocol.Otlp;
using Weir.Protocol.Protobuf;
using Weir.Routing.Pipeline.Ottl;

namespace Weir.Node.Collect.Sources.FileLog.Records;

/// <summary>Encodes log records as OTLP export requests. Consecutive records with equal resources share one resource
/// entry.</summary>
/// <remarks>Reuses its buffers between requests. Not thread-safe.</remarks>
internal sealed class RecordWriter
{
    /// <summary>The protobuf field number of a resource's attributes.</summary>
    public const int ResourceAttributesField = 1;

    /// <summary>The protobuf field number of a log record's attributes. The numbers below belong to the log record
    /// too.</summary>
    public const int AttributesField = 6;

    private const int TimeField = 1;
    private const int SeverityField = 2;
    private const int SeverityTextField = 3;
    private const int BodyField = 5;
    private const int FlagsField = 8;
    private const int TraceIdField = 9;
    private const int SpanIdField = 10;
    private const int ObservedField = 11;
    private const int OwnerField = 1; // the field ResourceLogs.resource

    private readonly FieldBuffer _request = new();
    private readonly FieldBuffer _resource = new(); // the encoded resource that the records in _scope belong to
    private readonly FieldBuffer _scope = new();
    private readonly FieldBuffer _record = new();
    private readonly FieldBuffer _pair = new();
    private readonly FieldBuffer _value = new();

    /// <summary>Encodes pairs as a repeated field.</summary>
    public static byte[] Encode(int field, Dictionary<string, object?> pairs)
    {
        var owner = new OtlpMessage();
        foreach (var (key, value) in pairs) owner.Add(field, OtlpValue.Pair(key, Fit(value)));
        return BytesOf(owner);
    }

    /// <summary>Adds a record that needs no operators. Does not allocate.</summary>
    public void Add(in JoinedLine line, AttributeSet attributes, AttributeSet resource)
    {
        BeginRecord(line.Time, line.Observed);
        _record.Bytes(BodyField, ValueOf(line.Body));
        _record.Raw(attributes.Encoded);
        AddAttribute("log.iostream"u8, line.Stream);
        AddAttribute("logtag"u8, line.Tag);
        EndRecord(resource.Encoded);
    }

    public void Add(FileRecord record)
    {
        BeginRecord(record.Time, record.Observed);
        if (record.Severity > 0) _record.Number(SeverityField, (ulong)record.Severity);
        if (record.SeverityText.Length > 0)
            _record.Bytes(SeverityTextField, Encoding.UTF8.GetBytes(record.SeverityText));
        if (record.Body is not null) _record.Bytes(BodyField, BytesOf(OtlpValue.Write(Fit(record.Body))));
        _record.Raw(Encode(AttributesField, record.Attributes));
        if (record.TraceFlags != 0) _record.Fixed32(FlagsField, record.TraceFlags);
        if (record.TraceId.Length > 0) _record.Bytes(TraceIdField, record.TraceId);
        if (record.SpanId.Length > 0) _record.Bytes(SpanIdField, record.SpanId);
        EndRecord(Encode(ResourceAttributesField, record.Resource));
    }

    /// <summary>Returns the added records as one batch, and resets the writer.</summary>
    public TelemetryBatch Finish()
    {
        EndResource();
        var request = _request.Written;
        var bytes = BufferPool.Rent(Math.Max(request.Length, 1));
        request.CopyTo(bytes);
        var isWhole = ExportRequest.TryInspect(OtlpSignal.Logs, request, out var facts, out var fault);
        Debug.Assert(isWhole, fault);
        _request.Clear();
        return new TelemetryBatch(OtlpSignal.Logs, bytes, request.Length, facts);
    }

    /// <summary>Converts a value to JSON text if it is nested more deeply than OTLP readers allow.</summary>
    private static object? Fit(object? value) =>
        OttlValues.ToStored(value) is OttlFault ? OttlJson.AsText(value) : value;

    private static byte[] BytesOf(OtlpMessage message)
    {
        var bytes = new byte[message.Settle(out _)];
        message.Write(bytes);
        return bytes;
    }

    private ReadOnlySpan<byte> ValueOf(ReadOnlySpan<byte> text)
    {
        _value.Clear();
        _value.Bytes(OtlpValue.TextField, text);
        return _value.Written;
    }

    private void AddAttribute(ReadOnlySpan<byte> key, ReadOnlySpan<byte> text)
    {
        if (text.IsEmpty) return;
        _pair.Clear();
        _pair.Bytes(OtlpValue.KeyField, key);
        _pair.Bytes(OtlpValue.ValueField, ValueOf(text));
        _record.Bytes(AttributesField, _pair.Written);
    }

    private void BeginRecord(long time, long observed)
    {
        _record.Clear();
        if (time > 0) _record.Fixed64(TimeField, (ulong)time);
        _record.Fixed64(ObservedField, (ulong)observed);
    }

    private void EndRecord(ReadOnlySpan<byte> resource)
    {
        if (!resource.SequenceEqual(_resource.Written))
        {
            EndResource();
            _resource.Clear();
            _resource.Raw(resource);
        }

        _scope.Bytes(ExportRequest.ItemsField, _record.Written);
    }

    private void EndResource()
    {
        if (_scope.Written.IsEmpty) return;
        _value.Clear();
        _value.Bytes(OwnerField, _resource.Written);
        _value.Bytes(ExportRequest.ScopesField, _scope.Written);
        _request.Bytes(ExportRequest.ResourcesField, _value.Written);
        _scope.Clear();
    }
}

/// <summary>The text of one record, with the metadata that a container runtime added.</summary>
internal readonly ref struct JoinedLine
{
    /// <summary>The text in UTF-8, like all other spans of this type.</summary>
    public ReadOnlySpan<byte> Body { get; init; }

    /// <inheritdoc cref="FileRecord.Observed"/>
    public long Observed { get; init; }

    /// <inheritdoc cref="FileRecord.Time"/>
    public long Time { get; init; }

    /// <summary><c>stdout</c> or <c>stderr</c>. Empty if the line is not from a container.</summary>
    public ReadOnlySpan<byte> Stream { get; init; }

    /// <summary>The flags field of a CRI line.</summary>
    public ReadOnlySpan<byte> Tag { get; init; }

    /// <summary>The attributes from Docker's <c>labels</c> and <c>env</c> log options, as JSON.</summary>
    public ReadOnlySpan<byte> DockerAttributes { get; init; }
}

/// <summary>An immutable set of attributes that many records share.</summary>
internal sealed class AttributeSet(int field, Dictionary<string, object?> pairs)
{
    public byte[] Encoded { get; } = RecordWriter.Encode(field, pairs);

    public Dictionary<string, object?> Copy() => OttlValues.Copy(pairs);
}
