using System.Buffers;
using Weir.Protocol.Batches;
using Weir.Protocol.Protobuf;

namespace Weir.Protocol.Prometheus;

/// <summary>Converts a remote-write 2.0 <c>Request</c>, whose labels are references into a symbol table, to a 1.0
/// <c>WriteRequest</c>, so that later steps handle only one format.</summary>
/// <remarks>An instance reuses its buffers, and is not thread-safe. Metadata and start times are left out, because a
/// 1.0 series has no fields for them.</remarks>
public sealed class SymbolRequest
{
    internal const int SymbolsField = 4;
    internal const int SeriesField = 5;
    internal const int LabelRefsField = 1;
    internal const int SamplesField = 2;
    internal const int HistogramsField = 3;
    internal const int ExemplarsField = 4;
    internal const int MetadataField = 5;
    internal const int ExemplarLabelsField = 1;
    private const int ExemplarTimestampField = 3;

    private readonly List<Range> _symbols = [];
    private readonly List<int> _refs = [];
    private readonly ArrayBufferWriter<byte> _series = new();
    private readonly ArrayBufferWriter<byte> _exemplar = new();

    /// <param name="destination">Receives the request. After an error, it has the series that were complete before the
    /// error.</param>
    /// <param name="bytesMax">The maximum size of the output. A small request can expand greatly by referencing large
    /// labels many times.</param>
    /// <param name="fault">The error message, or "" on success.</param>
    /// <returns>False when the request is malformed or too large.</returns>
    public bool TryConvert(
        ReadOnlySpan<byte> request, IBufferWriter<byte> destination, long bytesMax, out string fault)
    {
        _symbols.Clear();
        var symbols = new FieldReader(request);
        while (symbols.TryRead())
        {
            if (symbols.Field == SymbolsField)
                _symbols.Add(symbols.BytesOffset..(symbols.BytesOffset + symbols.Bytes.Length));
        }

        fault = symbols.AtEnd ? "" : $"a malformed request at byte {symbols.Offset}";
        var fields = new FieldReader(request);
        var written = 0L;
        while (fault.Length == 0 && fields.TryRead())
        {
            if (fields.Field != SeriesField) continue;
            _series.ResetWrittenCount();
            fault = ReadSeries(request, fields.Bytes, bytesMax - written);
            if (fault.Length > 0) fault = $"{fault} in the series at byte {fields.BytesOffset}";
            else written += Write(destination, WriteRequestWriter.SeriesField, _series.WrittenSpan);
        }

        return fault.Length == 0;
    }

    private string ReadSeries(ReadOnlySpan<byte> request, ReadOnlySpan<byte> series, long bytesMax)
    {
        if (!TryReadRefs(series, LabelRefsField)
            || !TryWriteLabels(request, _series, LabelFields.LabelsField, bytesMax)) return "malformed labels";
        var fields = new FieldReader(series);
        while (fields.TryRead())
        {
            if (fields.Field is < SamplesField or > ExemplarsField) continue;
            if (fields.Type != WireType.Bytes) return "a sample that is not a message";
            if (_series.WrittenCount + fields.Bytes.Length > bytesMax) return "size limit exceeded";
            if (fields.Field == SamplesField) Write(_series, WriteRequestWriter.SamplesField, fields.Bytes);
            else if (fields.Field == HistogramsField) Write(_series, WriteRequestWriter.HistogramsField, fields.Bytes);
            else if (!TryWriteExemplar(request, fields.Bytes, bytesMax)) return "a malformed exemplar";
        }

        return fields.AtEnd ? "" : "a malformed field";
    }

    /// <summary>Converts an exemplar. Its value and timestamp keep their field numbers, and its label references become
    /// name-value pairs.</summary>
    private bool TryWriteExemplar(ReadOnlySpan<byte> request, ReadOnlySpan<byte> exemplar, long bytesMax)
    {
        _exemplar.ResetWrittenCount();
        if (!TryReadRefs(exemplar, ExemplarLabelsField)
            || !TryWriteLabels(request, _exemplar, ExemplarLabelsField, bytesMax - _series.WrittenCount)) return false;
        var fields = new FieldReader(exemplar);
        for (var start = 0; fields.TryRead(); start = fields.Offset)
        {
            if (fields.Field is > ExemplarLabelsField and <= ExemplarTimestampField)
                _exemplar.Write(exemplar[start..fields.Offset]);
        }

        Write(_series, WriteRequestWriter.ExemplarsField, _exemplar.WrittenSpan);
        return true;
    }

    /// <summary>Reads the symbol references in a repeated field, whether it is packed or not.</summary>
    private bool TryReadRefs(ReadOnlySpan<byte> message, int field)
    {
        _refs.Clear();
        var fields = new FieldReader(message);
        while (fields.TryRead())
        {
            if (fields.Field != field) continue;
            if (fields.Type == WireType.Varint && !TryAddRef(fields.Number)) return false;
            for (var packed = fields.Bytes; packed.Length > 0;)
            {
                if (!Varint.TryRead(packed, out var number, out var consumed) || !TryAddRef(number)) return false;
                packed = packed[consumed..];
            }
        }

        return fields.AtEnd && _refs.Count % 2 == 0;
    }

    private bool TryAddRef(ulong number)
    {
        if (number >= (ulong)_symbols.Count) return false;
        _refs.Add((int)number);
        return true;
    }

    private bool TryWriteLabels(
        ReadOnlySpan<byte> request, ArrayBufferWriter<byte> destination, int field, long bytesMax)
    {
        for (var i = 0; i < _refs.Count; i += 2)
        {
            var name = request[_symbols[_refs[i]]];
            var value = request[_symbols[_refs[i + 1]]];
            var length = FieldWriter.Bytes(name.Length) + FieldWriter.Bytes(value.Length);
            if (destination.WrittenCount + length > bytesMax) return false;
            var span = destination.GetSpan(FieldWriter.Bytes(length));
            var written = FieldWriter.WriteTag(span, field, length);
            written += FieldWriter.Write(span[written..], LabelFields.NameField, name);
            written += FieldWriter.Write(span[written..], LabelFields.ValueField, value);
            destination.Advance(written);
        }

        return true;
    }

    private static int Write(IBufferWriter<byte> destination, int field, ReadOnlySpan<byte> content)
    {
        var written = FieldWriter.Write(destination.GetSpan(FieldWriter.Bytes(content.Length)), field, content);
        destination.Advance(written);
        return written;
    }
}
