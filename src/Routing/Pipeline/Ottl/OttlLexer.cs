using System.Globalization;
using System.Text;

namespace Weir.Routing.Pipeline.Ottl;

internal enum OttlTokenKind : byte
{
    End,
    Name,

    /// <summary>A string, a number or bytes.</summary>
    Literal,
    Sign,
}

/// <param name="Text">The text of a name or a sign.</param>
/// <param name="At">The offset of the token in the statement.</param>
internal readonly record struct OttlToken(OttlTokenKind Kind, string Text, object? Value, int At)
{
    public bool IsSign(string sign) => Kind == OttlTokenKind.Sign && Text == sign;
}

/// <summary>Cuts a statement into tokens.</summary>
internal sealed class OttlLexer(string text)
{
    private static readonly string[] Signs =
        ["==", "!=", "<=", ">=", "<", ">", "=", "(", ")", "[", "]", "{", "}", ",", ".", ":", "+", "-", "*", "/"];

    private int _at;

    /// <exception cref="OttlException">The text has an unexpected character, an unterminated string or an invalid
    /// number.</exception>
    public List<OttlToken> Read()
    {
        var tokens = new List<OttlToken>();
        while (true)
        {
            while (_at < text.Length && char.IsWhiteSpace(text[_at])) _at++;
            if (_at >= text.Length) break;
            tokens.Add(Next());
        }

        tokens.Add(new OttlToken(OttlTokenKind.End, "", null, text.Length));
        return tokens;
    }

    private OttlToken Next()
    {
        var start = _at;
        var first = text[_at];
        if (first == '"') return new OttlToken(OttlTokenKind.Literal, "", ReadText(), start);
        if (char.IsAsciiDigit(first) || (first == '.' && _at + 1 < text.Length && char.IsAsciiDigit(text[_at + 1])))
            return new OttlToken(OttlTokenKind.Literal, "", ReadNumber(), start);
        if (char.IsAsciiLetter(first) || first == '_')
        {
            while (_at < text.Length && (char.IsAsciiLetterOrDigit(text[_at]) || text[_at] == '_')) _at++;
            return new OttlToken(OttlTokenKind.Name, text[start.._at], null, start);
        }

        foreach (var sign in Signs)
        {
            if (string.CompareOrdinal(text, _at, sign, 0, sign.Length) != 0) continue;
            _at += sign.Length;
            return new OttlToken(OttlTokenKind.Sign, sign, null, start);
        }

        throw new OttlException($"unexpected {first} at character {start + 1}");
    }

    private string ReadText()
    {
        var start = _at++;
        var value = new StringBuilder();
        while (_at < text.Length && text[_at] != '"')
        {
            if (text[_at] != '\\' || _at + 1 == text.Length)
            {
                value.Append(text[_at++]);
                continue;
            }

            value.Append(ReadEscape());
        }

        if (_at++ >= text.Length) throw new OttlException($"unterminated string at character {start + 1}");
        return value.ToString();
    }

    /// <summary>Reads an escape sequence as in Go. Patterns are often written with one backslash instead of two, so
    /// <c>\d</c>, <c>\b</c> and unknown escapes are kept unchanged.</summary>
    private string ReadEscape()
    {
        var escaped = text[_at + 1];
        var (start, digits, radix) = escaped switch
        {
            'x' => (_at + 2, 2, 16),
            'u' => (_at + 2, 4, 16),
            'U' => (_at + 2, 8, 16),
            _ => (_at + 1, 3, 8),
        };
        if (char.IsAsciiLetterOrDigit(escaped) && start + digits <= text.Length && char.IsAsciiHexDigit(text[start])
            && OttlNumbers.ParseWhole(text.AsSpan(start, digits), radix) is { } code && Rune.IsValid((uint)code))
        {
            _at = start + digits;
            return char.ConvertFromUtf32((int)code);
        }

        _at += 2;
        var known = "afnrtv\"\\".IndexOf(escaped, StringComparison.Ordinal);
        return known >= 0 ? "\a\f\n\r\t\v\"\\".Substring(known, 1) : $"\\{escaped}";
    }

    private object ReadNumber()
    {
        var start = _at;
        if (text.AsSpan(_at).StartsWith("0x", StringComparison.Ordinal))
        {
            _at += 2;
            while (_at < text.Length && char.IsAsciiHexDigit(text[_at])) _at++;
            var digits = text.AsSpan(start + 2, _at - start - 2);
            return digits.Length % 2 == 0 ? Convert.FromHexString(digits)
                : throw new OttlException($"odd number of hex digits at character {start + 1}");
        }

        while (_at < text.Length && (char.IsAsciiDigit(text[_at]) || text[_at] is '.' or 'e' or 'E'
            || (text[_at] is '+' or '-' && text[_at - 1] is 'e' or 'E'))) _at++;
        var number = text.AsSpan(start, _at - start);
        if (long.TryParse(number, NumberStyles.None, CultureInfo.InvariantCulture, out var whole)) return whole;
        return double.TryParse(number, NumberStyles.Float, CultureInfo.InvariantCulture, out var value)
            && double.IsFinite(value) ? value
            : throw new OttlException($"{number} at character {start + 1} is not a number");
    }
}
