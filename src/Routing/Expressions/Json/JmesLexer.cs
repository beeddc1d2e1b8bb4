using System.Globalization;
using System.Text.Json;

namespace Weir.Routing.Expressions.Json;

internal enum JmesTokenKind : byte
{
    End, Identifier, Quoted, Literal, Number, Dot, Star, Current, Reference, Not, And, Or, Pipe, Comparison,
    Comma, Colon, Sum, Product,
    OpenBracket, CloseBracket, OpenFilter, Flatten, OpenParenthesis, CloseParenthesis, OpenBrace, CloseBrace,
}

/// <param name="Kind">The type of the token.</param>
/// <param name="Text">The token as written. For a quoted identifier, the decoded name.</param>
/// <param name="Value">The value of a literal.</param>
/// <param name="At">The token's offset in the expression.</param>
internal readonly record struct JmesToken(JmesTokenKind Kind, string Text, JmesValue Value, int At);

/// <summary>Splits a JMESPath expression into tokens.</summary>
internal sealed class JmesLexer(string text)
{
    private static readonly (string Text, JmesTokenKind Kind)[] Signs =
    [
        ("[?", JmesTokenKind.OpenFilter), ("[]", JmesTokenKind.Flatten), ("[", JmesTokenKind.OpenBracket),
        ("]", JmesTokenKind.CloseBracket), ("||", JmesTokenKind.Or), ("|", JmesTokenKind.Pipe),
        ("&&", JmesTokenKind.And), ("&", JmesTokenKind.Reference), ("==", JmesTokenKind.Comparison),
        ("!=", JmesTokenKind.Comparison), ("<=", JmesTokenKind.Comparison), (">=", JmesTokenKind.Comparison),
        ("<", JmesTokenKind.Comparison), (">", JmesTokenKind.Comparison), ("!", JmesTokenKind.Not),
        (".", JmesTokenKind.Dot), ("*", JmesTokenKind.Star), ("@", JmesTokenKind.Current),
        (",", JmesTokenKind.Comma), (":", JmesTokenKind.Colon), ("(", JmesTokenKind.OpenParenthesis),
        (")", JmesTokenKind.CloseParenthesis), ("{", JmesTokenKind.OpenBrace), ("}", JmesTokenKind.CloseBrace),
        ("+", JmesTokenKind.Sum), ("-", JmesTokenKind.Sum), ("//", JmesTokenKind.Product),
        ("/", JmesTokenKind.Product), ("%", JmesTokenKind.Product),
    ];

    private int _at;

    /// <exception cref="JmesException">The text has an unknown character, an unclosed quote, or an invalid
    /// literal.</exception>
    public List<JmesToken> Read()
    {
        var tokens = new List<JmesToken>();
        while (true)
        {
            while (_at < text.Length && text[_at] is ' ' or '\t' or '\r' or '\n') _at++;
            if (_at >= text.Length) break;
            tokens.Add(Next());
        }

        tokens.Add(new JmesToken(JmesTokenKind.End, "", default, text.Length));
        return tokens;
    }

    private JmesToken Next()
    {
        var start = _at;
        var first = text[_at];
        if (char.IsAsciiLetter(first) || first == '_')
        {
            while (_at < text.Length && (char.IsAsciiLetterOrDigit(text[_at]) || text[_at] == '_')) _at++;
            return new JmesToken(JmesTokenKind.Identifier, text[start.._at], default, start);
        }

        var digit = first == '-' && start + 1 < text.Length ? text[start + 1] : first;
        if (char.IsAsciiDigit(digit)) return Number(start);
        switch (first)
        {
            case '"':
                var name = Json(Quoted('"', keepsQuotes: true), start);
                return new JmesToken(JmesTokenKind.Quoted, name.Text, default, start);
            case '\'':
                var raw = Quoted('\'', keepsQuotes: false).Replace("\\'", "'", StringComparison.Ordinal);
                return new JmesToken(JmesTokenKind.Literal, "", JmesValue.Of(raw), start);
            case '`':
                var literal = Quoted('`', keepsQuotes: false).Replace("\\`", "`", StringComparison.Ordinal);
                return new JmesToken(JmesTokenKind.Literal, "", Json(literal, start), start);
        }

        foreach (var (sign, kind) in Signs)
        {
            if (string.CompareOrdinal(text, start, sign, 0, sign.Length) != 0) continue;
            _at += sign.Length;
            return new JmesToken(kind, sign, default, start);
        }

        throw new JmesException($"unknown character '{first}' at offset {start}");
    }

    private JmesToken Number(int start)
    {
        _at++;
        while (_at < text.Length && char.IsAsciiDigit(text[_at])) _at++;
        if (!int.TryParse(text.AsSpan(start, _at - start), NumberStyles.AllowLeadingSign,
            CultureInfo.InvariantCulture, out _))
            throw new JmesException($"not a number: \"{text[start.._at]}\" at offset {start}");
        return new JmesToken(JmesTokenKind.Number, text[start.._at], default, start);
    }

    private string Quoted(char quote, bool keepsQuotes)
    {
        var start = _at++;
        while (_at < text.Length && text[_at] != quote) _at += text[_at] == '\\' ? 2 : 1;
        if (_at >= text.Length) throw new JmesException($"unclosed {quote} at offset {start}");
        _at++;
        return keepsQuotes ? text[start.._at] : text[(start + 1)..(_at - 1)];
    }

    private static JmesValue Json(string json, int at)
    {
        try
        {
            using var document = JsonDocument.Parse(json);
            return new JmesValue(document.RootElement.Clone());
        }
        catch (JsonException)
        {
            throw new JmesException($"not JSON: {json} at offset {at}");
        }
        catch (InvalidOperationException) // the string has an unpaired surrogate escape
        {
            throw new JmesException($"not a valid string: {json} at offset {at}");
        }
    }
}
