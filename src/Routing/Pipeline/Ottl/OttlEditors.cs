using System.Text;
using Weir.Routing.Expressions.Patterns;
using static Weir.Routing.Pipeline.Ottl.OttlFunction;
using static Weir.Routing.Pipeline.Ottl.OttlParameter;

namespace Weir.Routing.Pipeline.Ottl;

/// <summary>The table of all OTTL editors, the functions that change records.</summary>
internal static class OttlEditors
{
    public static IReadOnlyDictionary<string, OttlFunction> All { get; } =
        OttlTable.Join(Own, OttlReplacements.Editors, OttlMetrics.Editors);

    private static OttlTable Own => new()
    {
        ["set"] = new([Any("target") with { IsTarget = true }, Any("value")],
            (record, arguments) => Write(record, arguments[0], arguments[1].Get(record))),
        ["append"] = new([Any("target") with { IsTarget = true }, Any("value").OrNone(), List("values").OrNone()],
            (record, arguments) => Write(record, arguments[0], Append(record, arguments)))
        {
            Verify = arguments => arguments[1] == OttlNode.Absent && arguments[2] == OttlNode.Absent
                ? "append requires value or values" : null,
        },
        ["delete_index"] = Editor([List("target"), Whole("start_index"), Whole("end_index").OrNone()], DeleteIndex),
        ["delete_key"] = Editor([Map("target"), Text("key")],
            values => Keep(values[0], key => key != (string)values[1]!)),
        ["delete_matching_keys"] = Editor([Map("target"), Pattern("pattern")],
            values => Keep(values[0], key => !((GoRegex)values[1]!).IsMatch(key))),
        ["keep_keys"] = Editor([Map("target"), Texts("keys")],
            values => Keep(values[0], key => ((string[])values[1]!).Contains(key))),
        ["keep_matching_keys"] = Editor([Map("target"), Pattern("pattern")],
            values => Keep(values[0], ((GoRegex)values[1]!).IsMatch)),
        ["merge_maps"] = Editor(
            [Map("target"), Map("source"), Choice("strategy", "insert", "update", "upsert").Or("upsert")], Merge),
        ["limit"] = Editor(
            [Map("target"), Whole("limit", min: 0), Texts("priority_keys").Or(new List<object?>())], Limit) with
        {
            Verify = arguments => arguments is [_, { Constant: long limit }, { Constant: string[] keys }]
                && limit < keys.Length ? "the limit is less than the number of priority keys" : null,
        },
        ["truncate_all"] = Editor([Map("target"), Whole("limit", min: 0), Truth("utf8_safe").Or(true)], Truncate),
        ["flatten"] = OttlFlattening.Function,
        ["set_semconv_span_name"] = OttlSpanName.Function,
    };

    /// <summary>Changes the strings among the values of a map.</summary>
    /// <param name="change">Returns the new string or a fault, or null to keep the value.</param>
    /// <returns>The new map, or the first fault; null where nothing changes.</returns>
    public static object? ChangeTexts(object? target, Func<string, object?> change)
    {
        Dictionary<string, object?>? changed = null;
        foreach (var (key, value) in (Dictionary<string, object?>)target!)
        {
            if (value is not string text || change(text) is not { } other) continue;
            if (other is OttlFault) return other;
            (changed ??= OttlValues.Copy(target))[key] = other;
        }

        return changed;
    }

    private static object Append(OttlRecord record, OttlNode[] arguments)
    {
        List<object?> list = arguments[0].Get(record) switch
        {
            null => [],
            List<object?> known => [.. known],
            var one => [one],
        };
        if (arguments[1] != OttlNode.Absent) list.Add(arguments[1].Get(record));
        var values = arguments[2].Get(record);
        if (values is List<object?> more) list.AddRange(more);
        return values as OttlFault ?? list.Find(element => element is OttlFault) ?? list;
    }

    private static object? DeleteIndex(object?[] values)
    {
        var (list, start) = ((List<object?>)values[0]!, (long)values[1]!);
        var end = values[2] as long? ?? start + 1;
        if (start < 0 || start >= Math.Max(list.Count, 1) || end < start || end > list.Count)
            return new OttlFault("the index is out of range");
        return (List<object?>)[.. list[..(int)start], .. list[(int)end..]];
    }

    /// <returns>A map with only the wanted keys, or null if all keys are kept.</returns>
    private static Dictionary<string, object?>? Keep(object? target, Func<string, bool> isWanted)
    {
        var map = (Dictionary<string, object?>)target!;
        var kept = map.Where(pair => isWanted(pair.Key)).ToDictionary(StringComparer.Ordinal);
        return kept.Count < map.Count ? kept : null;
    }

    private static Dictionary<string, object?> Merge(object?[] values)
    {
        var map = OttlValues.Copy(values[0]);
        foreach (var (key, value) in (Dictionary<string, object?>)values[1]!)
            if (values[2] is "upsert" || map.ContainsKey(key) == (values[2] is "update")) map[key] = value;
        return map;
    }

    private static Dictionary<string, object?>? Limit(object?[] values)
    {
        var first = (string[])values[2]!;
        var room = (long)values[1]! - ((Dictionary<string, object?>)values[0]!).Keys.Count(key => first.Contains(key));
        return Keep(values[0], key => first.Contains(key) || room-- > 0);
    }

    /// <summary>Implements <c>truncate_all</c>. The limit is in bytes.</summary>
    private static object? Truncate(object?[] values) => ChangeTexts(values[0], text =>
    {
        var limit = (long)values[1]!;
        if (Encoding.UTF8.GetByteCount(text) <= limit) return null;
        var bytes = Encoding.UTF8.GetBytes(text);
        // With utf8_safe, move the cut back so that it does not split a character.
        while (values[2] is true && limit > 0 && bytes[limit] is >= 0x80 and < 0xC0) limit--;
        return Encoding.UTF8.GetString(bytes, 0, (int)limit);
    });
}
