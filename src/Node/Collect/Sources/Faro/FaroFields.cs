using Weir.Routing.Foundation.Text;

namespace Weir.Node.Collect.Sources.Faro;

/// <summary>The ordered fields of a line. A field that is set again keeps its position.</summary>
internal sealed class FaroFields
{
    private readonly OrderedDictionary<string, object> _values = new(StringComparer.Ordinal);

    /// <summary>Each value is a string or a double.</summary>
    public IEnumerable<KeyValuePair<string, object>> All => _values;

    /// <summary>The total number of characters in all names and string values.</summary>
    public long Length => _values.Sum(one => one.Key.Length + (long)(one.Value is string text ? text.Length : 0));

    /// <summary>Formats a value as Go does: numbers of a million or more have an exponent.</summary>
    public static string Show(object value) => value as string ?? GoNumber.Shortest((double)value, plainMax: 6);

    /// <summary>Sets a field, unless the text is empty.</summary>
    public void Set(string name, string text)
    {
        if (text.Length > 0) _values[name] = text;
    }

    public void Set(string name, double number) => _values[name] = number;

    public void AddAll(FaroFields others)
    {
        foreach (var (name, value) in others._values) _values[name] = value;
    }

    /// <returns>"" where there is no such field.</returns>
    public string TextOf(string name) => _values.TryGetValue(name, out var value) ? Show(value) : "";
}
