using static Weir.Routing.Pipeline.Ottl.OttlParameter;

namespace Weir.Routing.Pipeline.Ottl;

/// <summary>Implements <c>flatten</c>, which moves the values in nested maps and lists to the top level, under keys
/// such as <c>a.b.0</c>.</summary>
/// <param name="depthMax">How many levels of nested maps and lists are flattened.</param>
/// <param name="numbersConflicts">Whether a key that is already taken gets a numeric suffix. Otherwise the last value
/// wins.</param>
internal sealed class OttlFlattening(long depthMax, bool numbersConflicts)
{
    private readonly Dictionary<string, object?> _flat = OttlValues.NewMap();
    private readonly Dictionary<string, int> _conflicts = new(StringComparer.Ordinal);

    public static OttlFunction Function => OttlFunction.Editor(
        [
            Map("target"), Text("prefix").Or(""), Whole("depth", min: 1).Or(long.MaxValue),
            Truth("resolve_conflicts").Or(false),
        ], values =>
        {
            var flattening = new OttlFlattening((long)values[2]!, values[3] is true);
            flattening.AddMap((string)values[1]!, (Dictionary<string, object?>)values[0]!, 0);
            return flattening._flat;
        });

    private void AddMap(string prefix, Dictionary<string, object?> map, long depth)
    {
        foreach (var (key, value) in map) Add(prefix.Length > 0 ? $"{prefix}.{key}" : key, value, depth);
    }

    private void Add(string key, object? value, long depth)
    {
        if (depth < depthMax && value is Dictionary<string, object?> map) AddMap(key, map, depth + 1);
        else if (depth < depthMax && value is List<object?> list) AddList(key, list, depth + 1);
        else Put(key, value);
    }

    /// <summary>Flattens a list. With <c>resolve_conflicts</c>, all scalar elements are stored under the list's own
    /// key, and so conflict with each other: the elements of a list <c>a</c> get the keys <c>a</c>, <c>a.0</c>,
    /// <c>a.1</c>, and so on.</summary>
    private void AddList(string key, List<object?> list, long depth)
    {
        for (var i = 0; i < list.Count; i++)
        {
            var isOpened = depth < depthMax && list[i] is Dictionary<string, object?> or List<object?>;
            Add(numbersConflicts && !isOpened ? key : $"{key}.{i}", list[i], depth);
        }
    }

    private void Put(string key, object? value)
    {
        if (numbersConflicts && _flat.ContainsKey(key))
        {
            var number = _conflicts.GetValueOrDefault(key);
            _conflicts[key] = number + 1;
            key = $"{key}.{number}";
        }

        _flat[key] = value;
    }
}
