using System.Buffers.Binary;
using System.Text;
using static Weir.Routing.Pipeline.Ottl.OttlFunction;
using static Weir.Routing.Pipeline.Ottl.OttlParameter;

namespace Weir.Routing.Pipeline.Ottl;

/// <summary>The table of all OTTL converters, the functions that return values. The converters that test or change a
/// type are defined here.</summary>
internal static class OttlConverters
{
    private const int ParentField = 4; // the field number of a span's parent_span_id

    public static IReadOnlyDictionary<string, OttlFunction> All { get; } = OttlTable.Join(
        Own, OttlTextFunctions.Converters, OttlListFunctions.Converters, OttlTimeFunctions.Converters,
        OttlEncoding.Converters, OttlPairs.Converters, OttlMetrics.Converters);

    private static OttlTable Own => new()
    {
        ["Bool"] = OfAny(ToBoolean),
        ["Double"] = OfAny(ToDouble),
        ["Int"] = OfAny(ToInteger),
        ["String"] = OfAny(OttlJson.ToText),
        ["Log"] = OfAny(value => ToDouble(value) is double number and > 0
            ? Math.Log(number) : new OttlFault("Log requires a number above 0")),
        ["IsBool"] = OfAny(value => value is bool),
        ["IsDouble"] = OfAny(value => value is double),
        ["IsInt"] = OfAny(value => value is long),
        ["IsList"] = OfAny(value => value is List<object?> or OttlParts),
        ["IsMap"] = OfAny(value => value is Dictionary<string, object?>),
        ["IsString"] = OfAny(value => value is string),
        ["IsInCIDR"] = OttlNetworks.Function,
        ["IsRootSpan"] = OfRecord([], (record, _) => !record.Item.Bytes(ParentField).Span.ContainsAnyExcept((byte)0))
            with { Contexts = [OttlContext.Span, OttlContext.SpanEvent] },
        ["Hex"] = Of<byte[]>(Bytes(bytes => bytes), Convert.ToHexStringLower),
        ["SpanID"] = Of<byte[]>(Bytes(bytes => ToId(bytes, OttlForms.SpanIdBytes)), id => id),
        ["TraceID"] = Of<byte[]>(Bytes(bytes => ToId(bytes, OttlForms.TraceIdBytes)), id => id),
        ["ParseCSV"] = OttlCsv.Function,
        ["ParseInt"] = Of<string, long>(Text("target"), Whole("base"), (text, radix) =>
            OttlNumbers.ParseWhole(text, radix) ?? (object)new OttlFault("the text is not an integer in that base")),
        ["ParseJSON"] = Of<string>(Text("target"), OttlJson.Parse),
        ["ParseSeverity"] = OttlSeverity.Function,
        ["UUID"] = OfRecord([], (_, _) => Guid.NewGuid().ToString()),
        ["UUIDv7"] = OfRecord([], (record, _) => Guid.CreateVersion7(record.Time.GetUtcNow()).ToString()),
    };

    private static OttlFunction OfAny(Func<object?, object?> call) => Of(Any("target|value"), call);

    /// <summary>A parameter that converts its argument to bytes: a string to UTF-8, and a number to
    /// big-endian.</summary>
    private static OttlParameter Bytes(Func<byte[], object> read) => new("target", value => value switch
    {
        null => read([]),
        byte[] bytes => read(bytes),
        string text => read(Encoding.UTF8.GetBytes(text)),
        bool truth => read([truth ? (byte)1 : (byte)0]),
        long number => read(BytesOf(number)),
        double number => read(BytesOf(BitConverter.DoubleToInt64Bits(number))),
        _ => OttlValues.Expected("bytes", value),
    })
    {
        IsBinary = true,
    };

    private static byte[] BytesOf(long number)
    {
        var bytes = new byte[sizeof(long)];
        BinaryPrimitives.WriteInt64BigEndian(bytes, number);
        return bytes;
    }

    private static object ToId(byte[] bytes, int length)
    {
        if (bytes.Length == length) return bytes;
        return bytes.Length == length * 2 && Array.TrueForAll(bytes, digit => char.IsAsciiHexDigit((char)digit))
            ? Convert.FromHexString(Encoding.ASCII.GetString(bytes))
            : new OttlFault($"the id needs {length} bytes, or {length * 2} hexadecimal digits");
    }

    private static object? ToBoolean(object? value) => value switch
    {
        null or bool => value,
        long number => number != 0,
        double number => number != 0,
        "1" or "t" or "T" or "true" or "True" or "TRUE" => true,
        "0" or "f" or "F" or "false" or "False" or "FALSE" => false,
        string => new OttlFault("the text is not a boolean"),
        _ => OttlValues.Expected("a string or a number", value),
    };

    private static object? ToDouble(object? value) => value switch
    {
        null or double => value,
        long number => (double)number,
        bool truth => truth ? 1.0 : 0.0,
        string text => OttlNumbers.ParseFloat(text) ?? (object)new OttlFault("the text is not a number"),
        _ => OttlValues.Expected("a string or a number", value),
    };

    /// <summary>Implements <c>Int</c>. A string that is not an integer gives nil instead of a fault.</summary>
    private static object? ToInteger(object? value) => value switch
    {
        null or long => value,
        double number when number is >= long.MinValue and < long.MaxValue => (long)number,
        double => new OttlFault("the float is too large for an integer"),
        bool truth => truth ? 1L : 0L,
        string text => OttlNumbers.ParseWhole(text, 10),
        _ => OttlValues.Expected("a string or a number", value),
    };
}
