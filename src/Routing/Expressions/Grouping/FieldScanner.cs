using Weir.Routing.Expressions.Entries;

namespace Weir.Routing.Expressions.Grouping;

/// <summary>Finds the positions of the scalar values in a JSON or logfmt line. Accepts truncated lines.</summary>
internal ref struct FieldScanner(ReadOnlySpan<byte> line, bool isJson)
{
    private readonly ReadOnlySpan<byte> _line = line;
    private int _at;

    /// <summary>The name of the current field; empty for an element of an array.</summary>
    public ReadOnlySpan<byte> Name { get; private set; }

    /// <summary>Where the value begins, after its opening quote.</summary>
    public int Start { get; private set; }

    public int End { get; private set; }

    /// <summary>The offset after the current value and its closing quote.</summary>
    public readonly int Position => _at;

    /// <summary>The nesting depth of the current field; 0 for a top-level field.</summary>
    public int Depth { get; private set; } = isJson ? -1 : 0;

    public bool Read() => isJson ? ReadJson() : ReadLogfmt();

    private bool ReadJson()
    {
        Name = default;
        while (_at < _line.Length)
        {
            switch ((char)_line[_at])
            {
                case '"':
                    TakeValue(default);
                    if (_line[_at..] is not ([(byte)':', ..] or [(byte)' ', (byte)':', ..])) return true;
                    Name = _line[Start..End];
                    continue;
                case '{' or '[':
                    Depth++;
                    Name = default;
                    break;
                case '}' or ']':
                    Depth--;
                    break;
                case > ' ' and not (':' or ','):
                    TakeValue(" ,]}\""u8);
                    return true;
            }

            _at++;
        }

        return false;
    }

    private bool ReadLogfmt()
    {
        var rest = _line[_at..];
        var sign = rest.IndexOf((byte)'=');
        if (sign < 0) return false;
        Name = rest[(rest[..sign].LastIndexOfAny((byte)' ', (byte)'\t') + 1)..sign];
        _at += sign + 1;
        TakeValue(" \t"u8);
        return true;
    }

    /// <param name="ends">Bytes that end a value without quotes.</param>
    private void TakeValue(scoped ReadOnlySpan<byte> ends)
    {
        Start = _line[_at..] is [(byte)'"', ..] ? _at + 1 : _at;
        _at = RecordReader.ReadValue(_line, _at, ends, out var value);
        End = Start + value.Length;
    }
}
