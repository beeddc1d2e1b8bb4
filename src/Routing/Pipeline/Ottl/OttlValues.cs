using Weir.Protocol.Otlp;

namespace Weir.Routing.Pipeline.Ottl;

/// <summary>What an expression comes to where it has no value for this record: a text that is no JSON, for
/// example.</summary>
/// <param name="Text">Goes to the log, so it quotes nothing of the record.</param>
internal sealed record OttlFault(string Text);

/// <summary>The time between two times.</summary>
internal readonly record struct OttlDuration(long Nanoseconds);

/// <summary>Events, links, points, exemplars or quantiles: statements can only count them.</summary>
internal readonly record struct OttlParts(int Count);

/// <summary>The values of OTTL: those of <see cref="OtlpValue"/>, <see cref="OttlTime"/>, <see cref="OttlDuration"/>
/// and <see cref="OttlParts"/>.</summary>
/// <remarks>Nobody changes a list or a map that it was given: constants and the cache share theirs.</remarks>
internal static class OttlValues
{
    /// <summary>Messages within a value. The deepest attribute, that of a point, is within 8 already.</summary>
    public const int MessagesMax = ExportRequest.DepthMax - 8;

    public const int MessagesOfMap = 3; // the map, a pair, its value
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

    /// <summary>The fault of a value of another type; a fault stays what it is.</summary>
    public static OttlFault Expected(string type, object? value) =>
        value as OttlFault ?? new OttlFault($"expected {type}, got {NameOf(value)}");

    /// <summary>A value as records can hold it: they have no times and durations, and get nanoseconds.</summary>
    /// <param name="messages">How many the value is in.</param>
    /// <returns>Or a fault.</returns>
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
