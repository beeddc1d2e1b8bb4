using System.Text;
using static Weir.Routing.Pipeline.Ottl.OttlParameter;

namespace Weir.Routing.Pipeline.Ottl;

/// <summary>Implements <c>ParseCSV</c>, which maps the names in a header to the fields of one row.</summary>
/// <param name="row">The row. A line break in it belongs to its field, with or without quotes.</param>
/// <param name="isLazy">Whether quotes may appear anywhere in a field, and need not be closed.</param>
internal sealed class OttlCsv(string row, string delimiter, bool isLazy)
{
    private readonly StringBuilder _field = new();
    private int _at;

    public static OttlFunction Function => OttlFunction.Of(
        [
            Text("target"), Text("header"), Character("delimiter").Or(","), Character("header_delimiter").OrNone(),
            Choice("mode", "strict", "lazyQuotes", "ignoreQuotes").Or("strict"),
        ], Parse);

    private bool IsAtDelimiter => row.AsSpan(_at).StartsWith(delimiter, StringComparison.Ordinal);

    private bool IsAtEndOfField => _at == row.Length || row[_at] == '\n' || IsAtDelimiter;

    private static OttlParameter Character(string name) => Text(name, text =>
        text.EnumerateRunes().Count() == 1 ? text : new OttlFault($"{name} must be one character"));

    private static object Parse(object?[] values)
    {
        var (row, header, delimiter) = ((string)values[0]!, (string)values[1]!, (string)values[2]!);
        if (header.Length == 0) return new OttlFault("the header is empty");
        var names = header.Split(values[3] as string ?? delimiter);
        var fields = values[4] is "ignoreQuotes" ? [.. row.Split(delimiter)] : new OttlCsv(
            row.Replace("\r\n", "\n", StringComparison.Ordinal).TrimEnd('\r').Trim('\n'), delimiter,
            values[4] is "lazyQuotes").ReadFields();
        if (fields is null) return new OttlFault("the row has a misplaced quote");
        if (fields.Count != names.Length)
            return new OttlFault($"the row has {fields.Count} fields, the header {names.Length}");
        var map = OttlValues.NewMap();
        foreach (var (name, field) in names.Zip(fields)) map[name] = field;
        return map;
    }

    /// <returns>Null if a quote is misplaced.</returns>
    private List<string>? ReadFields()
    {
        var fields = new List<string>();
        while (row.Length > 0)
        {
            if (!(_at < row.Length && row[_at] == '"' ? TryReadQuoted() : TryReadPlain())) return null;
            if (_at < row.Length && row[_at] == '\n')
            {
                _field.Append('\n');
                while (_at < row.Length && row[_at] == '\n') _at++; // empty lines do not count
                continue;
            }

            fields.Add(_field.ToString());
            _field.Clear();
            if (_at == row.Length) break;
            _at += delimiter.Length;
        }

        return fields;
    }

    private bool TryReadPlain()
    {
        for (; !IsAtEndOfField; _at++)
        {
            if (row[_at] == '"' && !isLazy) return false;
            _field.Append(row[_at]);
        }

        return true;
    }

    private bool TryReadQuoted()
    {
        for (_at++; _at < row.Length;)
        {
            var letter = row[_at++];
            if (letter == '"')
            {
                if (_at < row.Length && row[_at] == '"') _at++; // a doubled quote is one literal quote
                else if (IsAtEndOfField) return true;
                else if (!isLazy) return false;
            }

            _field.Append(letter);
        }

        return isLazy;
    }
}
