using Weir.Routing.Pipeline.Ottl;

namespace Weir.Node.Collect.Sources.FileLog.Operators;

/// <summary>A reference to a field of a record, such as <c>body</c>, <c>attributes.level</c> or
/// <c>resource["service.name"]</c>.</summary>
internal sealed class RecordField
{
    private const string Body = "body";
    private const string Attributes = "attributes";
    private const string Resource = "resource";

    private readonly string _text;
    private readonly string _root;
    private readonly string[] _keys;

    private RecordField(string text, string root, string[] keys)
    {
        (_text, _root, _keys) = (text, root, keys);
        Missing = $"the record has no {text}";
    }

    /// <summary>The error message for a record that lacks this field.</summary>
    public string Missing { get; }

    /// <summary>Whether the field is the whole <c>attributes</c> or <c>resource</c> map.</summary>
    public bool IsAllAttributes => _root != Body && _keys.Length == 0;

    /// <returns>Null if the text is not a valid field reference.</returns>
    public static RecordField? Parse(string text)
    {
        var rest = text.AsSpan();
        var root = TakeName(ref rest);
        if (root is not (Body or Attributes or Resource)) return null;
        var keys = new List<string>();
        while (!rest.IsEmpty)
        {
            if (rest is ['[', '"' or '\'', ..] && rest[2..].IndexOf(rest[1]) is >= 0 and var length
                && rest[(length + 3)..] is [']', ..])
            {
                keys.Add(rest.Slice(2, length).ToString());
                rest = rest[(length + 4)..];
            }
            else if (rest is ['.', not ('.' or '['), ..])
            {
                rest = rest[1..];
                keys.Add(TakeName(ref rest));
            }
            else return null;
        }

        return new RecordField(text, root, [.. keys]);
    }

    public bool TryGet(FileRecord record, out object? value)
    {
        value = RootOf(record);
        foreach (var key in _keys)
            if (value is not Dictionary<string, object?> map || !map.TryGetValue(key, out value)) return false;
        return true;
    }

    /// <summary>Sets the field. A map value is merged into the existing map. Non-map values along the path are replaced
    /// by maps.</summary>
    /// <returns>An error message, or null on success.</returns>
    public string? Set(FileRecord record, object? value)
    {
        if (value is Dictionary<string, object?> pairs)
        {
            var target = MakeMap(record, _keys);
            foreach (var (key, element) in pairs) target[key] = element;
        }
        else if (_keys.Length > 0) MakeMap(record, _keys.AsSpan(..^1))[_keys[^1]] = value;
        else if (_root == Body) record.Body = value;
        else return $"{_text} can only be set to a map";
        return null;
    }

    public bool TryRemove(FileRecord record, out object? value)
    {
        value = RootOf(record);
        if (IsAllAttributes) ((Dictionary<string, object?>)value!).Clear();
        else if (_keys.Length == 0) record.Body = null;
        for (var i = 0; i < _keys.Length; i++)
        {
            if (value is not Dictionary<string, object?> map) return false;
            if (!(i == _keys.Length - 1 ? map.Remove(_keys[i], out value) : map.TryGetValue(_keys[i], out value)))
                return false;
        }

        return true;
    }

    public override string ToString() => _text;

    private static string TakeName(ref ReadOnlySpan<char> rest)
    {
        var name = rest.IndexOfAny('.', '[') is >= 0 and var end ? rest[..end] : rest;
        rest = rest[name.Length..];
        return name.ToString();
    }

    private object? RootOf(FileRecord record) =>
        _root switch { Body => record.Body, Attributes => record.Attributes, _ => record.Resource };

    private Dictionary<string, object?> MakeMap(FileRecord record, ReadOnlySpan<string> keys)
    {
        if (RootOf(record) is not Dictionary<string, object?> map) record.Body = map = OttlValues.NewMap();
        foreach (var key in keys)
        {
            if (map.GetValueOrDefault(key) is not Dictionary<string, object?> inner)
                map[key] = inner = OttlValues.NewMap();
            map = inner;
        }

        return map;
    }
}
