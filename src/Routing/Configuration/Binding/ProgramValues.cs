using System.Collections;
using System.Diagnostics.CodeAnalysis;
using System.Globalization;
using Weir.Routing.Configuration.Values;
using Weir.Routing.Expressions.Time;

namespace Weir.Routing.Configuration.Binding;

/// <summary>Converts .NET objects, such as the exports of components, into values of the configuration
/// language.</summary>
public static class ProgramValues
{
    /// <summary>Converts null, strings, numbers, booleans, durations, sizes, enums, secrets, lists and maps to values
    /// of the language. A <see cref="Value"/> is returned unchanged. Any other object becomes a capsule, an opaque
    /// value that wraps it.</summary>
    public static Value ToValue(object? item) => item switch
    {
        null => NullValue.Instance,
        Value value => value,
        string text => new StringValue(text),
        bool truth => BoolValue.Of(truth),
        double or float => NumberValue.Of(Convert.ToDouble(item, CultureInfo.InvariantCulture)),
        ulong number => NumberValue.Of((Int128)number),
        sbyte or byte or short or ushort or int or uint or long =>
            NumberValue.Of((Int128)Convert.ToInt64(item, CultureInfo.InvariantCulture)),
        Secret secret => new SecretValue(secret.Reveal()),
        TimeSpan duration => new StringValue(GoDuration.Format(duration)),
        ByteSize size => new StringValue(size.ToString()),
        Enum word => new StringValue(EnumSpelling.Of(word)),
        Dictionary<string, string> labels => ObjectValue.WrapLabels(labels),
        IDictionary map => OfMap(map),
        IList list => new ArrayValue([.. list.Cast<object?>().Select(ToValue)]),
        IEnumerable items when IsPlainCollection(items) => ValueTypes.MapElement(items.GetType()) is null
            ? new ArrayValue([.. items.Cast<object?>().Select(ToValue)])
            : OfPairs(items),
        _ => new CapsuleValue(item),
    };

    // Weir's own collection types, such as compiled rules, are opaque objects and become capsules.
    private static bool IsPlainCollection(IEnumerable items) =>
        items.GetType().Namespace?.StartsWith("System", StringComparison.Ordinal) ?? true;

    private static ObjectValue OfMap(IDictionary map)
    {
        var fields = new List<KeyValuePair<string, Value>>(map.Count);
        foreach (DictionaryEntry entry in map) fields.Add(KeyValuePair.Create((string)entry.Key, ToValue(entry.Value)));
        return new ObjectValue(fields);
    }

    // Reads any read-only dictionary by reflection, because these have no common non-generic interface.
    [DynamicDependency(DynamicallyAccessedMemberTypes.PublicProperties, typeof(KeyValuePair<,>))]
    private static ObjectValue OfPairs(IEnumerable pairs)
    {
        var fields = new List<KeyValuePair<string, Value>>();
        foreach (var pair in pairs)
        {
            var type = pair!.GetType();
            fields.Add(KeyValuePair.Create((string)type.GetProperty("Key")!.GetValue(pair)!,
                ToValue(type.GetProperty("Value")!.GetValue(pair))));
        }
        return new ObjectValue(fields);
    }
}
