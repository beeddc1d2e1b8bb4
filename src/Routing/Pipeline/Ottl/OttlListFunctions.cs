using System.Globalization;
using System.Text;
using static Weir.Routing.Pipeline.Ottl.OttlFunction;
using static Weir.Routing.Pipeline.Ottl.OttlParameter;

namespace Weir.Routing.Pipeline.Ottl;

/// <summary>The OTTL converters that work on lists and maps.</summary>
internal static class OttlListFunctions
{
    private static readonly Comparer<object?> NumberOrder = Comparer<object?>.Create((left, right) =>
        (left, right) is (long a, long b) ? a.CompareTo(b) : FloatOf(left).CompareTo(FloatOf(right)));

    private static readonly Comparer<object?> TextOrder = Comparer<object?>.Create((left, right) =>
        OttlOperators.CompareTexts(OttlText.Of(left), OttlText.Of(right)));

    public static OttlTable Converters => new()
    {
        ["Coalesce"] = new([Any("values")], Coalesce)
        {
            Verify = arguments => arguments[0] is { IsConstant: true, Constant: not List<object?> { Count: > 0 } }
                ? "Coalesce requires a list with at least one value" : null,
        },
        ["ContainsValue"] = Of<List<object?>, object?>(List("target"), Any("item"),
            (list, item) => list.Exists(element => OttlOperators.AreEqual(element, item))),
        ["Index"] = Of<object?, object?>(Any("target"), Any("value"), IndexOf),
        ["Keys"] = Of<Dictionary<string, object?>>(Map("target"), map => new List<object?>(map.Keys)),
        ["Len"] = Of<object?>(Any("target"), LengthOf),
        ["SliceToMap"] = Of([List("target"), Texts("key_path").OrNone(), Texts("value_path").OrNone()], ToMap),
        ["Sort"] = Of<List<object?>, string>(List("target"), Choice("order", "asc", "desc").Or("asc"), Sort),
        ["Values"] = Of<Dictionary<string, object?>>(Map("target"), map => new List<object?>(map.Values)),
    };

    /// <summary>Returns the first value that is not nil. Later elements of a literal list are not evaluated, so they
    /// cannot fail.</summary>
    private static object? Coalesce(OttlRecord record, OttlNode[] arguments)
    {
        if (arguments[0].Elements is { } elements)
            return elements.Select(element => element.Get(record)).FirstOrDefault(value => value is not null);
        var values = arguments[0].Get(record);
        return values is List<object?> list ? list.Find(one => one is not null) : OttlValues.Expected("a list", values);
    }

    /// <returns>The index of the value, in bytes for a string, or -1 if it is not found.</returns>
    private static object IndexOf(object? target, object? value) => (target, value) switch
    {
        (string text, string part) => (long)Encoding.UTF8.GetBytes(text).AsSpan().IndexOf(Encoding.UTF8.GetBytes(part)),
        (string, _) => OttlValues.Expected("a string", value),
        (List<object?> list, _) => (long)list.FindIndex(element => OttlOperators.AreEqual(element, value)),
        _ => OttlValues.Expected("a string or a list", target),
    };

    private static object LengthOf(object? value) => value switch
    {
        string text => (long)Encoding.UTF8.GetByteCount(text),
        List<object?> list => (long)list.Count,
        Dictionary<string, object?> map => (long)map.Count,
        byte[] bytes => (long)bytes.Length,
        OttlParts parts => (long)parts.Count,
        _ => new OttlFault($"{OttlValues.NameOf(value)} has no length"),
    };

    private static object ToMap(object?[] values)
    {
        var map = OttlValues.NewMap();
        foreach (var (index, element) in ((List<object?>)values[0]!).Index())
        {
            var key = values[1] is string[] keyPath
                ? Follow(element, keyPath) : index.ToString(CultureInfo.InvariantCulture);
            if (key is not string name) return OttlValues.Expected("a string as key", key);
            if ((map[name] = values[2] is string[] path ? Follow(element, path) : element) is OttlFault fault)
                return fault;
        }

        return map;
    }

    private static object? Follow(object? value, string[] path)
    {
        foreach (var key in path)
        {
            if (value is not Dictionary<string, object?> map || !map.TryGetValue(key, out value))
                return new OttlFault("an element does not have the path");
        }

        return value;
    }

    /// <summary>Sorts a list of numbers by value, and a mix with other scalars by their text. Other lists are returned
    /// unchanged.</summary>
    private static List<object?> Sort(List<object?> list, string order)
    {
        if (!list.TrueForAll(element => element is null or string or bool or long or double)) return list;
        var comparer = list.TrueForAll(element => element is long or double) ? NumberOrder : TextOrder;
        return [.. order == "asc" ? list.Order(comparer) : list.OrderDescending(comparer)];
    }

    private static double FloatOf(object? number) => number is long whole ? whole : (double)number!;
}
