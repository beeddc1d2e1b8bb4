using System.Buffers;
using System.Globalization;
using System.Text;
using System.Text.Json;
using Weir.Protocol.Batches;
using Weir.Protocol.Collections;
using Weir.Protocol.Protobuf;

namespace Weir.Protocol.Otlp;

/// <summary>Converts an export request from JSON to protobuf, so that later steps handle only one format.</summary>
/// <remarks>64-bit numbers may be strings, ids are hexadecimal, and enums are numbers or names. Names are camelCase or
/// snake_case, unknown members are skipped, and invalid Unicode becomes U+FFFD. An instance reuses its buffers, and is
/// not thread-safe.</remarks>
public sealed class OtlpJson
{
    // The JSON depth limit is four times that of protobuf messages, because one nested attribute value takes up to four
    // JSON levels.
    private static readonly JsonReaderOptions Options = new() { MaxDepth = ExportRequest.DepthMax * 4 };

    private readonly List<FieldBuffer> _buffers = []; // one for each nesting level

    /// <param name="fault">The error message with its byte offset, or "" on success.</param>
    /// <returns>False if the body is malformed. Otherwise the result is in <see cref="Request"/>.</returns>
    public bool TryConvert(OtlpSignal signal, ReadOnlySpan<byte> json, out string fault)
    {
        var repaired = TextRepair.RepairJson(json);
        (IsRepaired, HasUnknownFields) = (repaired is not null, false);
        var reader = new Utf8JsonReader(repaired is null ? json : repaired, Options);
        try
        {
            reader.Read();
            fault = ReadMessage(ref reader, OtlpShapes.Of(signal), 0);
            if (fault.Length == 0) reader.Read(); // throws if anything but whitespace follows
            else fault = $"{fault} at byte {reader.TokenStartIndex}";
        }
        catch (JsonException malformed)
        {
            fault = $"invalid JSON: {malformed.Message}";
        }

        return fault.Length == 0;
    }

    /// <summary>The converted request, which is valid until the next conversion.</summary>
    public ReadOnlySpan<byte> Request => _buffers[0].Written;

    /// <summary>Whether the last body had invalid Unicode.</summary>
    internal bool IsRepaired { get; private set; }

    /// <summary>Whether a member of the last body was skipped.</summary>
    internal bool HasUnknownFields { get; private set; }

    private string ReadMessage(ref Utf8JsonReader reader, MessageShape shape, int level)
    {
        if (reader.TokenType != JsonTokenType.StartObject) return "expected an object";
        if (level >= ExportRequest.DepthMax) return $"more than {ExportRequest.DepthMax} levels of nested messages";
        if (_buffers.Count == level) _buffers.Add(new FieldBuffer());
        _buffers[level].Clear();
        while (reader.Read() && reader.TokenType == JsonTokenType.PropertyName)
        {
            var field = FieldOf(ref reader, shape);
            reader.Read();
            HasUnknownFields |= field is null;
            if (field is null) reader.Skip();
            else if (reader.TokenType != JsonTokenType.Null
                && ReadField(ref reader, field, level) is { Length: > 0 } fault) return fault;
        }

        return "";
    }

    private static FieldShape? FieldOf(ref Utf8JsonReader reader, MessageShape shape)
    {
        foreach (var field in shape.Fields)
            if (reader.ValueTextEquals(field.JsonName) || reader.ValueTextEquals(field.ProtoName)) return field;
        return null;
    }

    private string ReadField(ref Utf8JsonReader reader, FieldShape field, int level)
    {
        if (!field.IsRepeated) return ReadValue(ref reader, field, level);
        if (reader.TokenType != JsonTokenType.StartArray) return $"expected an array for {field.Name}";
        while (reader.Read() && reader.TokenType != JsonTokenType.EndArray)
            if (ReadValue(ref reader, field, level) is { Length: > 0 } fault) return fault;
        return "";
    }

    private string ReadValue(ref Utf8JsonReader reader, FieldShape field, int level)
    {
        var buffer = _buffers[level];
        switch (field.Content)
        {
            case FieldContent.Message:
                if (ReadMessage(ref reader, field.Shape!, level + 1) is { Length: > 0 } fault) return fault;
                buffer.Bytes(field.Number, _buffers[level + 1].Written);
                return "";
            case FieldContent.Text when reader.TokenType == JsonTokenType.String:
                WriteText(ref reader, field.Number, buffer);
                return "";
            case FieldContent.Bytes when reader.TokenType == JsonTokenType.String
                && reader.TryGetBytesFromBase64(out var bytes):
                buffer.Bytes(field.Number, bytes);
                return "";
            case FieldContent.Id when reader.TokenType == JsonTokenType.String:
                return TryWriteId(reader.GetString()!, field.Number, buffer) ? "" : $"invalid ID in {field.Name}";
            case FieldContent.Boolean when reader.TokenType is JsonTokenType.True or JsonTokenType.False:
                buffer.Number(field.Number, reader.GetBoolean() ? 1UL : 0);
                return "";
            case FieldContent.Text or FieldContent.Bytes or FieldContent.Id or FieldContent.Boolean:
                return $"wrong type for field {field.Name}";
            default:
                return TryWriteNumber(NumberText(ref reader), field, buffer) ? "" : $"invalid number in {field.Name}";
        }
    }

    private static void WriteText(ref Utf8JsonReader reader, int field, FieldBuffer buffer)
    {
        var length = reader.HasValueSequence ? (int)reader.ValueSequence.Length : reader.ValueSpan.Length;
        var text = BufferPool.Rent(length);
        buffer.Bytes(field, text.AsSpan(0, reader.CopyString(text)));
        BufferPool.Return(text);
    }

    private static bool TryWriteId(string text, int field, FieldBuffer buffer)
    {
        Span<byte> id = stackalloc byte[16];
        if (text.Length is not (0 or 16 or 32)
            || Convert.FromHexString(text, id, out _, out var written) != OperationStatus.Done) return false;
        buffer.Bytes(field, id[..written]);
        return true;
    }

    private static string NumberText(ref Utf8JsonReader reader) => reader.TokenType switch
    {
        JsonTokenType.Number => Encoding.ASCII.GetString(reader.ValueSpan),
        JsonTokenType.String => reader.GetString()!,
        _ => "",
    };

    private static bool TryWriteNumber(string text, FieldShape field, FieldBuffer buffer)
    {
        if (field.Content == FieldContent.Double)
        {
            var isNumber = double.TryParse(text, NumberStyles.Float, CultureInfo.InvariantCulture, out var value);
            if (isNumber) buffer.Double(field.Number, value);
            return isNumber;
        }

        if (Array.IndexOf(field.EnumNames, text) is >= 0 and var named)
        {
            buffer.Number(field.Number, (ulong)named);
            return true;
        }

        // A number above long.MaxValue can only be an unsigned 64-bit value.
        ulong bits;
        if (long.TryParse(text, NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture, out var number))
            bits = (ulong)number;
        else if (!ulong.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out bits)) return false;
        switch (field.Content)
        {
            case FieldContent.Fixed64 or FieldContent.SignedFixed64:
                buffer.Fixed64(field.Number, bits);
                return true;
            case FieldContent.Fixed32:
                buffer.Fixed32(field.Number, (uint)bits);
                return bits <= uint.MaxValue;
            case FieldContent.ZigZag:
                buffer.Number(field.Number, Varint.ZigZag(number));
                return true;
            default:
                buffer.Number(field.Number, bits);
                return true;
        }
    }
}
