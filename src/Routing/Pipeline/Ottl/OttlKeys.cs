namespace Weir.Routing.Pipeline.Ottl;

/// <summary>Creates the nodes that index into maps and lists, as in <c>["a"][0]</c>.</summary>
internal static class OttlKeys
{
    /// <summary>Writing to an index of a missing list creates a list of the necessary length. This limits that length,
    /// because indexes can come from records.</summary>
    private const int NewElementsMax = 1000;

    private static readonly OttlFault OutOfRange = new("the index is out of range");

    /// <summary>Indexes into a path. A key that the map does not have gives nil.</summary>
    public static OttlNode OfPath(OttlNode root, OttlNode[] keys) => keys.Length == 0 ? root : new OttlNode(
        record => Get(record, root.Get(record), keys, ofMissing: null),
        (record, value) => OttlFunction.Write(record, root, With(record, root.Get(record), keys, value)));

    /// <summary>Indexes into a converter's result. A key that the map does not have is a fault.</summary>
    public static OttlNode OfValue(OttlNode root, OttlNode[] keys)
    {
        var missing = new OttlFault("the map has no such key");
        return keys.Length == 0 ? root : new OttlNode(record => Get(record, root.Get(record), keys, missing));
    }

    /// <summary>Indexes into a map whose entries can be read and written individually, without decoding the whole
    /// map.</summary>
    public static OttlNode OfEntry(
        OttlNode[] keys, Func<OttlRecord, string, object?> get, Func<OttlRecord, string, object?, OttlFault?> set) =>
        new(
            record => keys[0].Get(record) switch
            {
                string key => get(record, key) is { } entry ? Get(record, entry, keys.AsSpan(1), null) : null,
                var other => OttlValues.Expected("a string as key", other),
            },
            (record, value) =>
            {
                var first = keys[0].Get(record);
                if (first is not string key) return OttlValues.Expected("a string as key", first);
                if (keys.Length > 1) value = With(record, get(record, key), keys.AsSpan(1), value);
                return value as OttlFault ?? set(record, key, value);
            });

    private static object? Get(OttlRecord record, object? value, ReadOnlySpan<OttlNode> keys, OttlFault? ofMissing)
    {
        foreach (var node in keys)
        {
            switch (value, node.Get(record))
            {
                case (Dictionary<string, object?> map, string key):
                    if (!map.TryGetValue(key, out value)) return ofMissing;
                    break;
                case (List<object?> list, long index):
                    if (index < 0 || index >= list.Count) return OutOfRange;
                    value = list[(int)index];
                    break;
                case var (_, key): return Mismatch(value, key);
            }
        }

        return value;
    }

    /// <returns>A copy of the container with the value set at the keys, or a fault.</returns>
    private static object? With(OttlRecord record, object? container, ReadOnlySpan<OttlNode> keys, object? value)
    {
        if (keys.IsEmpty) return value;
        switch (container, keys[0].Get(record))
        {
            case (null or Dictionary<string, object?>, string key):
                var map = container is null ? OttlValues.NewMap() : OttlValues.Copy(container);
                return (map[key] = With(record, map.GetValueOrDefault(key), keys[1..], value)) as OttlFault
                    ?? (object)map;
            case (null or List<object?>, long index):
                var known = container as List<object?>;
                if (index < 0 || index >= (known?.Count ?? NewElementsMax)) return OutOfRange;
                List<object?> list = known is null ? [.. new object?[index + 1]] : [.. known];
                return (list[(int)index] = With(record, list[(int)index], keys[1..], value)) as OttlFault
                    ?? (object)list;
            case var (_, key): return Mismatch(container, key);
        }
    }

    private static OttlFault Mismatch(object? container, object? key) => container as OttlFault ?? key as OttlFault
        ?? new OttlFault($"{OttlValues.NameOf(key)} is not a valid key for {OttlValues.NameOf(container)}");
}
