using System.Buffers;
using System.Globalization;
using System.Text;
using System.Text.Json;
using Weir.Protocol.Batches;
using Weir.Protocol.Protobuf;

namespace Weir.Protocol.Otlp;

/// <summary>Values of OTLP as plain JSON.</summary>
public static class OtlpValueJson
{
    // Escapes only the characters that would break a line of JSON, and leaves the others as they are, like Go.
    private static readonly JsonWriterOptions Options = new() { Encoder = LineJsonEncoder.Instance };

    public static string Write(object? value)
    {
        var buffer = new ArrayBufferWriter<byte>();
        using (var writer = new Utf8JsonWriter(buffer, Options)) Write(writer, value);
        return Encoding.UTF8.GetString(buffer.WrittenSpan);
    }

    public static void Write(Utf8JsonWriter writer, object? value)
    {
        switch (value)
        {
            case null: writer.WriteNullValue(); break;
            case string text: writer.WriteStringValue(text); break;
            case bool truth: writer.WriteBooleanValue(truth); break;
            case long number: writer.WriteNumberValue(number); break;
            case double number when double.IsFinite(number): writer.WriteNumberValue(number); break;
            case double number: writer.WriteStringValue(number.ToString(CultureInfo.InvariantCulture)); break;
            case byte[] bytes: writer.WriteBase64StringValue(bytes); break;
            case IReadOnlyDictionary<string, object?> map:
                writer.WriteStartObject();
                foreach (var (key, element) in map)
                {
                    writer.WritePropertyName(key);
                    Write(writer, element);
                }

                writer.WriteEndObject();
                break;
            case IReadOnlyList<object?> list:
                writer.WriteStartArray();
                foreach (var element in list) Write(writer, element);
                writer.WriteEndArray();
                break;
            default: throw new ArgumentException($"{value.GetType()} is not an OTLP value", nameof(value));
        }
    }

    /// <param name="value">An <c>AnyValue</c> in protobuf encoding.</param>
    public static void Write(Utf8JsonWriter writer, ReadOnlySpan<byte> value)
    {
        var (kind, number) = (0, 0UL);
        ReadOnlySpan<byte> bytes = default;
        var fields = new FieldReader(value);
        while (fields.TryRead())
        {
            if (fields.Field > OtlpValue.BytesField) continue; // a field from a later version of OTLP
            (kind, number) = (fields.Field, fields.Number);
            bytes = fields.Bytes;
        }

        switch (kind)
        {
            case OtlpValue.TextField: writer.WriteStringValue(bytes); break;
            case OtlpValue.BooleanField: writer.WriteBooleanValue(number != 0); break;
            case OtlpValue.IntegerField: writer.WriteNumberValue((long)number); break;
            case OtlpValue.DoubleField: Write(writer, (object)BitConverter.UInt64BitsToDouble(number)); break;
            case OtlpValue.ListField: WriteList(writer, bytes); break;
            case OtlpValue.MapField: WriteMap(writer, bytes); break;
            case OtlpValue.BytesField: writer.WriteBase64StringValue(bytes); break;
            default: writer.WriteNullValue(); break;
        }
    }

    /// <param name="element">Whole numbers become long, others double.</param>
    public static object? Read(JsonElement element) => element.ValueKind switch
    {
        JsonValueKind.String => element.GetString(),
        JsonValueKind.True => true,
        JsonValueKind.False => false,
        JsonValueKind.Number when element.TryGetInt64(out var number) => number,
        JsonValueKind.Number => element.GetDouble(),
        JsonValueKind.Array => element.EnumerateArray().Select(Read).ToList(),
        JsonValueKind.Object => MapOf(element),
        _ => null,
    };

    private static void WriteList(Utf8JsonWriter writer, ReadOnlySpan<byte> list)
    {
        writer.WriteStartArray();
        var elements = new FieldReader(list);
        while (elements.TryRead())
            if (elements.Field == OtlpValue.ElementsField) Write(writer, elements.Bytes);
        writer.WriteEndArray();
    }

    private static void WriteMap(Utf8JsonWriter writer, ReadOnlySpan<byte> map)
    {
        writer.WriteStartObject();
        var pairs = new FieldReader(map);
        while (pairs.TryRead())
        {
            if (pairs.Field != OtlpValue.ElementsField) continue;
            ReadOnlySpan<byte> key = default, value = default;
            var pair = new FieldReader(pairs.Bytes);
            while (pair.TryRead())
            {
                if (pair.Field == OtlpValue.KeyField) key = pair.Bytes;
                else if (pair.Field == OtlpValue.ValueField) value = pair.Bytes;
            }

            writer.WritePropertyName(key);
            Write(writer, value);
        }

        writer.WriteEndObject();
    }

    private static Dictionary<string, object?> MapOf(JsonElement element)
    {
        var map = new Dictionary<string, object?>(StringComparer.Ordinal);
        foreach (var member in element.EnumerateObject()) map[member.Name] = Read(member.Value);
        return map;
    }
}
