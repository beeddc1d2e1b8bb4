using System.Buffers.Binary;
using Weir.Protocol.Otlp;
using Weir.Protocol.Protobuf;

namespace Weir.Routing.Pipeline.Ottl;

/// <summary>How a field's value is read and written.</summary>
internal enum OttlForm : byte
{
    Text,

    /// <summary>The numeric value of an enum, such as a severity.</summary>
    Integer,

    /// <summary>An unsigned 32-bit integer.</summary>
    Count,

    /// <summary>A signed 32-bit integer.</summary>
    Signed,
    Fixed32,
    Fixed64,
    Time,
    Double,
    Boolean,
    TraceId,
    SpanId,

    /// <summary>A trace id as hexadecimal text.</summary>
    TraceIdText,
    SpanIdText,

    /// <summary>An <c>AnyValue</c>.</summary>
    Value,

    /// <summary>An <c>AnyValue</c> as text.</summary>
    ValueText,
    Attributes,

    /// <summary>The type of a metric, which is the kind of points that it has.</summary>
    MetricType,

    /// <summary>The kind of a span as a name such as <c>Server</c>.</summary>
    KindText,

    /// <summary>The kind of a span as a name such as <c>SPAN_KIND_SERVER</c>.</summary>
    KindConstant,

    /// <summary>A repeated message, such as a span's events, which statements can only count.</summary>
    Parts,

    /// <summary>A list of numbers. The next two forms are lists too.</summary>
    Varints,
    Fixed64s,
    Doubles,
}

/// <summary>Reads and writes the fields of messages as values.</summary>
internal static class OttlForms
{
    public const int TraceIdBytes = 16;
    public const int SpanIdBytes = 8;

    public static int IdBytes(OttlForm form) =>
        form is OttlForm.TraceId or OttlForm.TraceIdText ? TraceIdBytes : SpanIdBytes;

    public static object? Read(OttlForm form, OtlpMessage owner, int field) => form switch
    {
        OttlForm.Text => owner.Text(field),
        OttlForm.Integer or OttlForm.Count or OttlForm.Fixed32 or OttlForm.Fixed64 => (long)owner.Number(field),
        OttlForm.Signed => Varint.FromZigZag(owner.Number(field)),
        OttlForm.Time => new OttlTime((long)owner.Number(field)),
        OttlForm.Double => owner.Double(field),
        OttlForm.Boolean => owner.Number(field) != 0,
        OttlForm.TraceId or OttlForm.SpanId => owner.Bytes(field).ToArray(),
        OttlForm.TraceIdText or OttlForm.SpanIdText =>
            Convert.ToHexStringLower(owner.Bytes(field).Span).PadLeft(IdBytes(form) * 2, '0'),
        OttlForm.ValueText => OttlJson.AsText(OtlpValue.Read(owner.Message(field))),
        OttlForm.Attributes => OtlpValue.ReadMap(owner, field),
        OttlForm.KindText or OttlForm.KindConstant => KindsOf(form).ElementAtOrDefault((int)owner.Number(field)) ?? "",
        OttlForm.Parts => new OttlParts(owner.Messages(field).Count()),
        OttlForm.Varints => owner.Numbers(field, WireType.Varint).ConvertAll<object?>(bits => (long)bits),
        OttlForm.Fixed64s => owner.Numbers(field, WireType.Fixed64).ConvertAll<object?>(bits => (long)bits),
        OttlForm.Doubles =>
            owner.Numbers(field, WireType.Fixed64).ConvertAll<object?>(bits => BitConverter.UInt64BitsToDouble(bits)),
        _ => OtlpValue.Read(owner.Message(field)),
    };

    /// <returns>The reason why nothing was written, or null on success.</returns>
    public static OttlFault? Write(OttlForm form, OtlpMessage owner, int field, object? value)
    {
        switch (form, value)
        {
            case (OttlForm.Text, string text): owner.SetText(field, text); break;
            case (OttlForm.Integer, long number): owner.SetVarint(field, (ulong)(int)number); break;
            case (OttlForm.Count, long number): owner.SetVarint(field, (uint)number); break;
            case (OttlForm.Signed, long number): owner.SetVarint(field, Varint.ZigZag((int)number)); break;
            case (OttlForm.Fixed32, long number): owner.SetFixed32(field, (uint)number); break;
            case (OttlForm.Fixed64, long number): owner.SetFixed64(field, (ulong)number); break;
            case (OttlForm.Time, OttlTime time): owner.SetFixed64(field, (ulong)time.UnixNanoseconds); break;
            case (OttlForm.Double, double number): owner.SetDouble(field, number); break;
            case (OttlForm.Boolean, bool truth): owner.SetVarint(field, truth ? 1UL : 0); break;
            case (OttlForm.TraceId or OttlForm.SpanId, byte[] id) when id.Length == IdBytes(form):
                WriteId(owner, field, id);
                break;
            case (OttlForm.TraceIdText or OttlForm.SpanIdText, string text)
                when text.Length == IdBytes(form) * 2 && text.All(char.IsAsciiHexDigit):
                WriteId(owner, field, Convert.FromHexString(text));
                break;
            case (OttlForm.KindText or OttlForm.KindConstant, string text)
                when Array.IndexOf(KindsOf(form), text) is var kind and >= 0:
                owner.SetVarint(field, (ulong)kind);
                break;
            case (OttlForm.Varints or OttlForm.Fixed64s, List<object?> list) when list.TrueForAll(one => one is long):
            case (OttlForm.Doubles, List<object?> bounds) when bounds.TrueForAll(one => one is double):
                owner.Clear(field);
                owner.SetBytes(field, Pack(form, (List<object?>)value!));
                break;
            case (OttlForm.Value, _) or (OttlForm.ValueText, string):
                value = OttlValues.ToStored(value);
                if (value is not OttlFault) owner.SetMessage(field, OtlpValue.Write(value));
                return value as OttlFault;
            case (OttlForm.Attributes, Dictionary<string, object?>):
                // The depth starts below 0, because attributes are stored without the messages that wrap a map value.
                value = OttlValues.ToStored(value, -OttlValues.MessagesOfMap);
                if (value is Dictionary<string, object?> map) new OtlpAttributes(owner, field).Replace(map);
                return value as OttlFault;
            default: return new OttlFault($"the field cannot be set to this value ({OttlValues.NameOf(value)})");
        }

        return null;
    }

    private static string[] KindsOf(OttlForm form) =>
        form == OttlForm.KindText ? SpanWords.Kinds : SpanWords.KindConstants;

    /// <summary>Writes an id, or clears the field if the id is all zeros.</summary>
    private static void WriteId(OtlpMessage owner, int field, byte[] id)
    {
        if (id.AsSpan().ContainsAnyExcept((byte)0)) owner.SetBytes(field, id);
        else owner.Clear(field);
    }

    private static ReadOnlyMemory<byte> Pack(OttlForm form, List<object?> numbers)
    {
        var packed = new byte[numbers.Count * Varint.BytesMax];
        var length = 0;
        foreach (var number in numbers)
        {
            var bits = number is double real ? BitConverter.DoubleToUInt64Bits(real) : (ulong)(long)number!;
            if (form == OttlForm.Varints) length += Varint.Write(packed.AsSpan(length), bits);
            else
            {
                BinaryPrimitives.WriteUInt64LittleEndian(packed.AsSpan(length), bits);
                length += sizeof(ulong);
            }
        }

        return packed.AsMemory(0, length);
    }
}
