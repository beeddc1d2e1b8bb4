using System.Globalization;
using System.Text;
using Weir.Routing.Foundation.Text;

namespace Weir.Routing.Expressions.Templates;

/// <summary>Supplies the fields that a template reads.</summary>
public interface ITemplateData
{
    /// <param name="name">A field of the dot.</param>
    /// <param name="value">Null, a bool, long, double or string.</param>
    /// <returns>False when there is no such name.</returns>
    bool TryGet(string name, out object? value);

    /// <summary>Returns all names and their values in a new map, which the caller may modify.</summary>
    SortedDictionary<string, object?> All();
}

/// <summary>A map of strings in which a missing name is "", as with Go's <c>missingkey=zero</c>.</summary>
internal sealed class TemplateLabels : SortedDictionary<string, object?>
{
    public TemplateLabels(IEnumerable<KeyValuePair<string, string>> labels)
        : base(StringComparer.Ordinal)
    {
        foreach (var (name, value) in labels) this[name] = value;
    }
}

/// <summary>A list that also has fields, as a slice with methods has in Go.</summary>
internal sealed class TemplateList(IEnumerable<object?> items) : List<object?>(items)
{
    public Dictionary<string, object?> Fields { get; } = [];
}

/// <summary>Values of a template: null, bool, long, double, string, lists, maps, and the data itself.</summary>
internal static class TemplateValues
{
    /// <summary>The deepest nesting of lists and maps that is traversed. Each level uses stack space.</summary>
    public const int DepthMax = 64;

    /// <summary>The dot of a template that is invoked without data. It has no value, and all its fields are missing
    /// too.</summary>
    public static readonly object Nothing = new();

    private const string NoValue = "<no value>";

    public static bool IsTrue(object? value) => value switch
    {
        null => false,
        bool truth => truth,
        long number => number != 0,
        double number => number != 0,
        string text => text.Length > 0,
        List<object?> list => list.Count > 0,
        SortedDictionary<string, object?> map => map.Count > 0,
        _ => !ReferenceEquals(value, Nothing),
    };

    public static object? Field(object? value, IReadOnlyList<string> fields)
    {
        // As in Go, reading a field of a missing value gives a missing value. Only a field of an explicit null is an
        // error.
        value ??= fields.Count > 0 ? Nothing : null;
        for (var i = 0; i < fields.Count; i++)
        {
            var name = fields[i];
            if (ReferenceEquals(value, Nothing)) return null;
            value = value switch
            {
                ITemplateData data => data.TryGet(name, out var found) ? found ?? Nothing : Nothing,
                TemplateLabels labels => labels.GetValueOrDefault(name) ?? "",
                SortedDictionary<string, object?> map => map.GetValueOrDefault(name, Nothing),
                TemplateList list when list.Fields.TryGetValue(name, out var member) => member,
                ITemplateObject known => known.Member(name),
                null => throw new TemplateException($"nil value has no field {name}"),
                _ => throw new TemplateException($"can't evaluate field {name} in a {KindOf(value)}"),
            };
        }

        return fields.Count > 0 && ReferenceEquals(value, Nothing) ? null : value;
    }

    /// <summary>Lists the keys and values that <c>range</c> iterates over.</summary>
    public static IEnumerable<(object? Key, object? Value)> Pairs(object? value) => value switch
    {
        List<object?> list => list.Select((item, index) => ((object?)(long)index, item)),
        SortedDictionary<string, object?> map => map.Select(pair => ((object?)pair.Key, pair.Value)),
        long count => Count(count),
        null => [],
        _ => throw new TemplateException($"range can't iterate over a {KindOf(value)}"),
    };

    public static string KindOf(object? value) => value switch
    {
        null => "nil",
        bool => "bool",
        long => "int",
        double => "float64",
        string => "string",
        List<object?> => "slice",
        ITemplateObject known => known.Kind,
        _ => ReferenceEquals(value, Nothing) ? "nil" : "map",
    };

    /// <summary>Formats a value as an action prints it. A missing value is <c>&lt;no value&gt;</c>.</summary>
    public static string PrintResult(object? value) => value is null ? NoValue : Print(value);

    /// <summary>Formats a value as Go's <c>%v</c> does.</summary>
    /// <exception cref="TemplateException">The value is too long, or nested too deeply.</exception>
    public static string Print(object? value)
    {
        if (value is not (List<object?> or SortedDictionary<string, object?>)) return PrintOne(value);
        var text = new StringBuilder();
        Print(value, text, 0);
        return text.ToString();
    }

    private static void Print(object? value, StringBuilder text, int depth)
    {
        if (depth > DepthMax) throw new TemplateException($"a value is nested more than {DepthMax} levels deep");
        if (text.Length > TemplateRun.CharactersMax)
            throw new TemplateException($"output exceeds {TemplateRun.CharactersMax} characters");
        var start = text.Length;
        switch (value)
        {
            case List<object?> list:
                foreach (var item in list) Print(item, text.Append(text.Length == start ? '[' : ' '), depth + 1);
                text.Append(list.Count == 0 ? "[]" : "]");
                break;
            case SortedDictionary<string, object?> map:
                foreach (var (name, inner) in map)
                    Print(inner, text.Append(text.Length == start ? "map[" : " ").Append(name).Append(':'), depth + 1);
                text.Append(map.Count == 0 ? "map[]" : "]");
                break;
            default: text.Append(PrintOne(value)); break;
        }
    }

    private static string PrintOne(object? value) => value switch
    {
        null => "<nil>",
        string text => text,
        bool truth => truth ? "true" : "false",
        long number => number.ToString(CultureInfo.InvariantCulture),
        double number => Print(number),
        ITemplateObject known => known.ToString(),
        _ => ReferenceEquals(value, Nothing) ? NoValue : "map[]",
    };

    /// <summary>Formats a number as Go's <c>%v</c> does: with the fewest digits, and with an exponent from 1e6 up and
    /// below 1e-4.</summary>
    public static string Print(double number) => GoNumber.Shortest(number, plainMax: 6);

    private static IEnumerable<(object? Key, object? Value)> Count(long count)
    {
        for (var i = 0L; i < count; i++) yield return (i, i);
    }
}
