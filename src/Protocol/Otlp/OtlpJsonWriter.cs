using System.Buffers;
using System.Globalization;
using System.Text;
using System.Text.Encodings.Web;
using System.Text.Json;
using Weir.Protocol.Protobuf;

namespace Weir.Protocol.Otlp;

/// <summary>Writes export requests and their records as OTLP's JSON.</summary>
/// <remarks>The input must have been validated by <see cref="ExportRequest.TryInspect"/>.</remarks>
public static class OtlpJsonWriter
{
    private static readonly JsonWriterOptions Options = new()
    {
        Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping,
        MaxDepth = ExportRequest.DepthMax * 4,
    };

    /// <param name="record">A record from <see cref="ExportRecordReader"/>.</param>
    /// <returns>The JSON on a single line.</returns>
    public static string RecordText(OtlpSignal signal, ReadOnlySpan<byte> record)
    {
        var shape = OtlpShapes.Of(signal).Find(ExportRequest.ResourcesField)!.Shape!
            .Find(ExportRequest.ScopesField)!.Shape!.Find(ExportRequest.ItemsField)!.Shape!;
        var buffer = new ArrayBufferWriter<byte>(record.Length * 2 + 16);
        using (var writer = new Utf8JsonWriter(buffer, Options)) Write(writer, record, shape);
        return Encoding.UTF8.GetString(buffer.WrittenSpan);
    }

    private static void Write(Utf8JsonWriter writer, ReadOnlySpan<byte> message, MessageShape shape)
    {
        writer.WriteStartObject();
        foreach (var field in shape.Fields)
        {
            var isOpen = false;
            var fields = new FieldReader(message);
            while (fields.TryRead())
            {
                if (fields.Field != field.Number) continue;
                if (!isOpen) writer.WritePropertyName(field.Name);
                if (!isOpen && field.IsRepeated) writer.WriteStartArray();
                else if (isOpen && !field.IsRepeated) break; // a singular field is written only once
                isOpen = true;
                if (field.CanBePacked && fields.Type == WireType.Bytes) WritePacked(writer, fields.Bytes, field);
                else if (field.Content == FieldContent.Message) Write(writer, fields.Bytes, field.Shape!);
                else WriteValue(writer, field.Content, fields.Number, fields.Bytes);
            }

            if (isOpen && field.IsRepeated) writer.WriteEndArray();
        }

        writer.WriteEndObject();
    }

    private static void WritePacked(Utf8JsonWriter writer, ReadOnlySpan<byte> packed, FieldShape field)
    {
        while (FieldReader.TryReadPacked(ref packed, field.WireType, out var number))
            WriteValue(writer, field.Content, number, default);
    }

    private static void WriteValue(
        Utf8JsonWriter writer, FieldContent content, ulong number, ReadOnlySpan<byte> bytes)
    {
        switch (content)
        {
            case FieldContent.Text: writer.WriteStringValue(bytes); break;
            case FieldContent.Bytes: writer.WriteBase64StringValue(bytes); break;
            case FieldContent.Id: writer.WriteStringValue(Convert.ToHexStringLower(bytes)); break;
            case FieldContent.Boolean: writer.WriteBooleanValue(number != 0); break;
            case FieldContent.Long or FieldContent.SignedFixed64:
                writer.WriteStringValue(((long)number).ToString(CultureInfo.InvariantCulture));
                break;
            case FieldContent.Fixed64:
                writer.WriteStringValue(number.ToString(CultureInfo.InvariantCulture));
                break;
            case FieldContent.ZigZag: writer.WriteNumberValue(Varint.FromZigZag(number)); break;
            case FieldContent.Double: OtlpValueJson.Write(writer, BitConverter.UInt64BitsToDouble(number)); break;
            default: writer.WriteNumberValue(number); break;
        }
    }
}
