using Weir.Protocol.Otlp;

namespace Weir.Routing.Pipeline.Ottl;

/// <summary>The result of an expression that cannot be evaluated for a record, for example because a text is not
/// JSON.</summary>
/// <param name="Text">The message. It is written to the log, so it must not quote the record.</param>
internal sealed record OttlFault(string Text);

/// <summary>The time between two times.</summary>
internal readonly record struct OttlDuration(long Nanoseconds);

/// <summary>The OTTL value of a list of span events, links, data points, exemplars or quantiles. It holds only the
/// length, because statements can only count these items.</summary>
internal readonly record struct OttlParts(int Count);

/// <summary>The values of OTTL: those of <see cref="OtlpValue"/>, <see cref="OttlTime"/>, <see cref="OttlDuration"/>
/// and <see cref="OttlParts"/>.</summary>
/// <remarks>Lists and maps must not be changed in place, because constants and the cache share them.</remarks>
internal static class OttlValues
{
    /// <summary>The maximum nesting depth of protobuf messages within a value. It is 8 less than the limit for a
    /// request, because the deepest attribute value, that of a data point, is already nested 8 levels deep.</summary>
    public const int MessagesMax = ExportRequest.DepthMax - 8;

    public const int MessagesOfMap = 3; // protobuf nesting levels of one map: the map, a pair and its value
    private const int MessagesOfList = 2;

    public static Dictionary<string, object?> NewMap() => new(StringComparer.Ordinal);

    public static Dictionary<string, object?> Copy(object? map) =>
        new((Dictionary<string, object?>)map!, StringComparer.Ordinal);

    public static string NameOf(object? value) => value switch
    {
        null => "nil",
        string => "a string",
        long => "an integer",
        double => "a float",
        bool => "a boolean",
        OttlTime => "a time",
        OttlDuration => "a duration",
        OttlParts => "parts of a record",
        byte[] => "bytes",
        Dictionary<string, object?> => "a map",
        _ => "a list",
    };

    /// <summary>Creates the fault for a value of the wrong type. A value that is already a fault is returned
    /// unchanged.</summary>
    public static OttlFault Expected(string type, object? value) =>
        value as OttlFault ?? new OttlFault($"expected {type}, got {NameOf(value)}");

    /// <summary>Converts a value to a form that records can store. Times and durations become nanoseconds.</summary>
    /// <param name="messages">The nesting depth of the value, in protobuf messages.</param>
    /// <returns>The converted value, or a fault.</returns>
    public static object? ToStored(object? value, int messages = 0)
    {
        if (messages > MessagesMax) return new OttlFault("the value is nested too deeply for a record");
        switch (value)
        {
            case OttlTime time: return time.UnixNanoseconds;
            case OttlDuration duration: return duration.Nanoseconds;
            case OttlParts: return Expected("a value", value);
            case List<object?> list:
                var elements = list.ConvertAll(element => ToStored(element, messages + MessagesOfList));
                return elements.Find(element => element is OttlFault) ?? elements;
            case Dictionary<string, object?> map:
                var pairs = new Dictionary<string, object?>(map.Count, StringComparer.Ordinal);
                foreach (var (key, element) in map)
                    if ((pairs[key] = ToStored(element, messages + MessagesOfMap)) is OttlFault fault) return fault;
                return pairs;
            default: return value;
        }
    }
}
