using System.Globalization;
using System.Text;
using System.Text.Unicode;

namespace Weir.Routing.Expressions.LogQl;

internal enum LogQlTokenKind : byte { End, Name, Text, Number, Quantity, Sign }

/// <param name="Text">A name, an operator or punctuation mark (a "sign"), the decoded value of a string, or a number as
/// it is written.</param>
internal readonly record struct LogQlToken(LogQlTokenKind Kind, string Text, int Position)
{
    public bool Is(string sign) => Kind == LogQlTokenKind.Sign && Text == sign;

    /// <summary>The text to compare with keywords and operators: a name in lower case, or an operator or punctuation
    /// mark. Empty for other tokens. Keywords ignore case, label names do not.</summary>
    public string Keyword => Kind is LogQlTokenKind.Name or LogQlTokenKind.Sign ? Text.ToLowerInvariant() : "";

    public bool IsComparison => Keyword is "=" or "==" or "!=" or "=~" or "!~" or ">" or ">=" or "<" or "<=";

    public bool IsName(string name) => Keyword == name;

    public override string ToString() => Kind == LogQlTokenKind.End ? "the end of the query" : $"\"{Text}\"";
}

/// <summary>Splits a query into tokens in linear time. Rejects a query longer than <see cref="LengthMax"/>.</summary>
internal static class LogQlLexer
{
    /// <summary>The most characters in a query. Loki has the same limit.</summary>
    public const int LengthMax = 128 * 1024;

    // Longer signs first: "|=" must not be read as "|".
    private static readonly string[] Signs =
    [
        "--strict", "--keep-empty", "|=", "|~", "|>", "!=", "!~", "!>", "=~", "==", ">=", "<=",
        "|", "=", ">", "<", "{", "}", "(", ")", "[", "]", ",", "+", "-", "*", "/", "%", "^",
    ];

    public static List<LogQlToken> Scan(string query)
    {
        if (query.Length > LengthMax)
            throw new LogQlException("", 0, $"the query has {query.Length} characters; the limit is {LengthMax}");
        var tokens = new List<LogQlToken>();
        for (var at = 0; at < query.Length;)
        {
            var (c, next) = (query[at], at + 1 < query.Length ? query[at + 1] : '\0');
            if (char.IsWhiteSpace(c)) at++;
            else if (c == '#' || (c, next) is ('/', '/')) at = EndOfLine(query, at);
            else if ((c, next) is ('/', '*')) at = EndOfComment(query, at);
            else if (c is '"' or '`') tokens.Add(ScanText(query, ref at));
            else if (char.IsAsciiDigit(c == '.' ? next : c)) tokens.Add(ScanNumber(query, ref at));
            else if (char.IsLetter(c) || c == '_') tokens.Add(ScanName(query, ref at));
            else tokens.Add(ScanSign(query, ref at));
        }

        tokens.Add(new LogQlToken(LogQlTokenKind.End, "", query.Length));
        return tokens;
    }

    private static int EndOfLine(string query, int at)
    {
        var end = query.IndexOf('\n', at);
        return end < 0 ? query.Length : end;
    }

    private static int EndOfComment(string query, int at) =>
        query.IndexOf("*/", at + 2, StringComparison.Ordinal) is >= 0 and var end
            ? end + 2 : throw new LogQlException(query, at, "the comment is not closed");

    private static LogQlToken ScanName(string query, ref int at)
    {
        var start = at;
        while (at < query.Length && (char.IsLetterOrDigit(query[at]) || query[at] is '_' or ':' or '.')) at++;
        return new LogQlToken(LogQlTokenKind.Name, query[start..at], start);
    }

    /// <summary>A number, or a number with a unit: <c>5m</c>, <c>1h30m</c>, <c>10KB</c>, <c>1.5s</c>.</summary>
    private static LogQlToken ScanNumber(string query, ref int at)
    {
        var start = at;
        while (at < query.Length && (char.IsAsciiLetterOrDigit(query[at]) || query[at] is '.' or 'µ'
            || (query[at] is '+' or '-' && query[at - 1] is 'e' or 'E'))) at++;
        var text = query[start..at];
        var isNumber = double.TryParse(text, NumberStyles.Float, CultureInfo.InvariantCulture, out _);
        return new LogQlToken(isNumber ? LogQlTokenKind.Number : LogQlTokenKind.Quantity, text, start);
    }

    private static LogQlToken ScanSign(string query, ref int at)
    {
        foreach (var sign in Signs)
        {
            if (string.CompareOrdinal(query, at, sign, 0, sign.Length) != 0) continue;
            at += sign.Length;
            return new LogQlToken(LogQlTokenKind.Sign, sign, at - sign.Length);
        }

        throw new LogQlException(query, at, $"unexpected character {query[at]}");
    }

    private static LogQlToken ScanText(string query, ref int at)
    {
        var start = at;
        var quote = query[at++];
        var text = new StringBuilder();
        while (true)
        {
            if (at >= query.Length || (quote == '"' && query[at] == '\n'))
                throw new LogQlException(query, start, "the string is not closed");
            var c = query[at++];
            if (c == quote) return new LogQlToken(LogQlTokenKind.Text, text.ToString(), start);
            if (c == '\\' && quote == '"') ScanEscape(query, ref at, text);
            else text.Append(c);
        }
    }

    private static void ScanEscape(string query, ref int at, StringBuilder text)
    {
        var start = at - 1;
        var c = at < query.Length ? query[at++] : '\0';
        switch (c)
        {
            case 'n': text.Append('\n'); break;
            case 't': text.Append('\t'); break;
            case 'r': text.Append('\r'); break;
            case 'a': text.Append('\a'); break;
            case 'b': text.Append('\b'); break;
            case 'f': text.Append('\f'); break;
            case 'v': text.Append('\v'); break;
            case '\\' or '"' or '\'': text.Append(c); break;
            case 'x' or (>= '0' and <= '7'):
                at = start;
                text.Append(ScanBytes(query, ref at));
                break;
            case 'u': text.Append((char)ScanHex(query, ref at, 4, start)); break;
            case 'U':
                text.Append(Rune.TryCreate(ScanHex(query, ref at, 8, start), out var rune)
                    ? rune.ToString() : throw new LogQlException(query, start, "the escape is not a code point"));
                break;
            default:
                throw new LogQlException(
                    query, start, $"unknown escape \\{c}: write \\\\ for a backslash, or use `…`");
        }
    }

    /// <summary>Reads consecutive hexadecimal and octal escapes, such as <c>\xc3\xa9</c>. Each escape is one byte, as
    /// in Go. The bytes are decoded as UTF-8, or as Latin-1 if they are not valid UTF-8.</summary>
    private static string ScanBytes(string query, ref int at)
    {
        var run = new List<byte>();
        while (query.AsSpan(at) is ['\\', 'x' or (>= '0' and <= '7'), ..])
        {
            var start = at;
            var isOctal = query.AsSpan(at) is [_, <= '3', >= '0' and <= '7', >= '0' and <= '7', ..];
            if (!isOctal && query[at + 1] != 'x')
                throw new LogQlException(query, at, @"expected an octal escape, \000 to \377: a backslash is \\");
            at += isOctal ? 4 : 2;
            run.Add(isOctal ? Convert.ToByte(query[(start + 1)..at], 8) : (byte)ScanHex(query, ref at, 2, start));
        }

        var bytes = run.ToArray();
        return (Utf8.IsValid(bytes) ? Encoding.UTF8 : Encoding.Latin1).GetString(bytes);
    }

    private static int ScanHex(string query, ref int at, int digits, int start)
    {
        if (at + digits > query.Length || !int.TryParse(
            query.AsSpan(at, digits), NumberStyles.AllowHexSpecifier, CultureInfo.InvariantCulture, out var value))
            throw new LogQlException(query, start, $"an escape needs {digits} hexadecimal digits");
        at += digits;
        return value;
    }
}
