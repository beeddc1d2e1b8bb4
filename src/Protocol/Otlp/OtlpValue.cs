namespace Weir.Protocol.Otlp;

/// <summary>Values of attributes and bodies as objects: null, string, bool, long, double, byte[], a list of values or a
/// map of them.</summary>
public static class OtlpValue
{
    internal const int TextField = 1;
    internal const int BooleanField = 2;
    internal const int IntegerField = 3;
    internal const int DoubleField = 4;
    internal const int ListField = 5;
    internal const int MapField = 6;
    internal const int BytesField = 7;
    internal const int ElementsField = 1; // the field with the elements of a list or a map

    internal const int KeyField = 1; // this field and the next belong to a key-value pair
    internal const int ValueField = 2;

    /// <param name="value">An <c>AnyValue</c>; null for none.</param>
    public static object? Read(OtlpMessage? value)
    {
        if (value is null) return null;
        if (value.Has(TextField)) return value.Text(TextField);
        if (value.Has(BooleanField)) return value.Number(BooleanField) != 0;
        if (value.Has(IntegerField)) return (long)value.Number(IntegerField);
        if (value.Has(DoubleField)) return value.Double(DoubleField);
        if (value.Has(BytesField)) return value.Bytes(BytesField).ToArray();
        if (value.Message(ListField) is { } list)
            return list.Messages(ElementsField).Select(Read).ToList();
        return value.Message(MapField) is { } map ? ReadMap(map, ElementsField) : null;
    }

    /// <summary>Reads key-value pairs. If a key occurs twice, the last value wins.</summary>
    public static Dictionary<string, object?> ReadMap(OtlpMessage owner, int field)
    {
        var map = new Dictionary<string, object?>(StringComparer.Ordinal);
        foreach (var pair in owner.Messages(field)) map[pair.Text(KeyField)] = Read(pair.Message(ValueField));
        return map;
    }

    /// <returns>An <c>AnyValue</c>.</returns>
    /// <exception cref="ArgumentException">The value has a type that OTLP cannot represent.</exception>
    public static OtlpMessage Write(object? value)
    {
        var message = new OtlpMessage();
        switch (value)
        {
            case null: break;
            case string text: message.SetText(TextField, text); break;
            case bool truth: message.SetVarint(BooleanField, truth ? 1UL : 0); break;
            case long number: message.SetVarint(IntegerField, (ulong)number); break;
            case double number: message.SetDouble(DoubleField, number); break;
            case byte[] bytes: message.SetBytes(BytesField, bytes); break;
            case IReadOnlyDictionary<string, object?> map:
                var pairs = message.Add(MapField);
                foreach (var (key, element) in map) pairs.Add(ElementsField, Pair(key, element));
                break;
            case IReadOnlyList<object?> list:
                var elements = message.Add(ListField);
                foreach (var element in list) elements.Add(ElementsField, Write(element));
                break;
            default: throw new ArgumentException($"{value.GetType()} is not an OTLP value", nameof(value));
        }

        return message;
    }

    internal static OtlpMessage Pair(string key, object? value)
    {
        var pair = new OtlpMessage();
        pair.SetText(KeyField, key);
        pair.SetMessage(ValueField, Write(value));
        return pair;
    }
}
