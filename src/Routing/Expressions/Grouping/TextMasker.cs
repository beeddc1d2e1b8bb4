using System.Buffers;
using System.Text.Unicode;

namespace Weir.Routing.Expressions.Grouping;

/// <summary>Which words of a text become keywords.</summary>
internal enum Keywords : byte
{
    None,

    /// <summary>Words of a sentence, but not paths, host names or assigned values.</summary>
    Prose,

    /// <summary>Also identifiers such as <c>user.login</c> and <c>s3_upload</c>.</summary>
    Identifiers,
}

/// <summary>Sorts the words of free text into keywords, literals and wildcards. Allocates nothing.</summary>
/// <remarks>A literal is a probable value. It stays in the template for as long as all lines share it.</remarks>
internal sealed class TextMasker(TemplateWriter template)
{
    private const int WordBytesMax = 160;
    private const int HexBytesMin = 8;

    /// <summary>Where the host name begins after an RFC 3164 timestamp.</summary>
    private const int SyslogHostOffset = 16;

    private static readonly Traits[] TraitsOf = [.. Enumerable.Range(0, 256).Select(unit => Classify((char)unit))];
    private static readonly SearchValues<byte> Digits = SearchValues.Create("0123456789"u8);

    private WordKind _previous;
    private Range _previousWord;
    private int _variableEnd;
    private int _contextEnd;
    private bool _hasMethod;

    [Flags]
    private enum Traits : byte { None = 0, Hex = 1, Letter = 2, Digit = 4, Dot = 8, Joiner = 16, Path = 32, Wide = 64 }

    /// <summary>The number of keywords in the current line, not counting levels and HTTP statuses.</summary>
    public int Words { get; set; }

    public void Add(ReadOnlySpan<byte> text, Keywords keywords)
    {
        (_previous, _variableEnd, _contextEnd, _hasMethod) = (WordKind.Other, -2, 0, false);
        for (var at = 0; at < text.Length && !template.IsClosed;)
        {
            if (TraitsOf[text[at]] is Traits.None or Traits.Dot or Traits.Joiner) at = AddSeparator(text, at, keywords);
            else if (text[at] == '/' && _hasMethod
                && (_previous == WordKind.HttpMethod || Vocabulary.EndsWith(text[_previousWord], WordKind.PathField)))
                at = AddRequest(text, at);
            else at = AddWord(text, at, keywords);
        }
    }

    /// <summary>Adds a URL path. Each segment is a keyword, and every id becomes
    /// <see cref="Template.AnySegment"/>.</summary>
    /// <remarks>A path with an id or a query string gets a different pattern from the plain path. Otherwise the pattern
    /// for <c>/health</c> would end in a wildcard, and a drop stage made from that pattern would also drop
    /// <c>/healthcare</c>.</remarks>
    public void AddPath(ReadOnlySpan<byte> path)
    {
        while (path is [(byte)'/', ..] or [(byte)'\\', (byte)'/', ..])
        {
            var end = 1;
            while (end < path.Length && path[end] is not (byte)'/' and < 0x80 && TraitsOf[path[end]] != 0) end++;
            var isId = path[..end].ContainsAny(Digits) && path[..end] is not [_, (byte)'v', _];
            if (path[end..] is [(byte)'?', ..]) end++;
            if (path[0] == '\\') template.AddLiteral(path[0]);
            else AddKeyword(isId ? Template.AnySegment : path[..end]);
            path = path[end..];
        }

        if (!path.IsEmpty) AddWildcardFor(path);
    }

    /// <summary>Adds a field value that does not identify the pattern.</summary>
    public void AddValue(ReadOnlySpan<byte> value)
    {
        var isLiteral = value.Length <= WordBytesMax;
        for (var i = 0; isLiteral && i < value.Length; i++)
            isLiteral = TraitsOf[value[i]] is not (Traits.None or Traits.Digit or Traits.Wide);
        if (isLiteral) template.AddLiteral(value);
        else AddWildcardFor(value);
    }

    /// <summary>Whether the text can be an HTTP status or a numeric level.</summary>
    public static bool IsCode(ReadOnlySpan<byte> text) =>
        text.Length is > 0 and <= 3 && !text.ContainsAnyExcept(Digits);

    private void AddWildcardFor(ReadOnlySpan<byte> text) =>
        template.AddWildcard(text.ContainsAnyInRange((byte)0, (byte)' ') ? Template.AnyText : Template.AnyWord);

    /// <returns>The index at which the next token begins.</returns>
    private int AddSeparator(ReadOnlySpan<byte> text, int at, Keywords keywords)
    {
        switch ((char)text[at])
        {
            case '\n' when Words > 0 && keywords != Keywords.None:
            case '\\' when Words > 1 && text[at..] is [_, (byte)'n', (byte)' ' or (byte)'\\', ..]:
                // The text before the line break identifies the pattern, so the rest, such as a stack trace, becomes
                // one wildcard.
                template.AddWildcard(Template.AnyText);
                return text.Length;
            case '\\' when CountEscapedLetters(text[at..]) is > 0 and var length && keywords != Keywords.None:
                AddKeyword(text.Slice(at, length));
                return at + length;
            case '\e' when text[at..] is [_, (byte)'[', .. var colour]
                && colour.IndexOfAnyExceptInRange((byte)'0', (byte)'?') is >= 0 and var last
                && char.IsAsciiLetter((char)colour[last]):
                template.AddWildcard(Template.AnyWord);
                return at + last + 3;
            case < ' ' and not '\t':
                template.AddWildcard(Template.AnyText);
                return at + 1;
            case '[' when Words == 0 && at >= _contextEnd:
                // Brackets before the message hold a thread name or a request context.
                _contextEnd = at + text[at..Math.Min(text.Length, at + TemplateWriter.BytesMax)].IndexOf((byte)']');
                break;
            case '-' when at + 1 < text.Length && TraitsOf[text[at + 1]] == Traits.Digit:
                template.AddWildcard(Template.AnyWord);
                return at + 1;
        }

        template.AddLiteral(text[at]);
        return at + 1;
    }

    /// <summary>Adds the path after an HTTP method. In an access log, the status that follows becomes the last
    /// keyword.</summary>
    private int AddRequest(ReadOnlySpan<byte> text, int at)
    {
        (_previous, _previousWord) = (WordKind.Other, default);
        var end = text[at..].IndexOfAny((byte)' ', (byte)'"') is >= 0 and var length ? at + length : text.Length;
        AddPath(text[at..end]);
        var rest = text[end..];
        var hasProtocol = rest.StartsWith(" HTTP/"u8);
        var status = hasProtocol ? rest[1..].IndexOf((byte)' ') + 2 : 1;
        if (rest is not [(byte)' ', ..] || rest[status..] is not ([_, _, _] or [_, _, _, (byte)' ', ..])
            || !IsCode(rest.Slice(status, 3))) return end;
        Add(rest[..status], Keywords.None);
        template.AddKeyword(rest.Slice(status, 3));
        if (!hasProtocol || rest.Length == status + 3) return end + status + 3;
        template.AddLiteral((byte)' ');
        template.AddWildcard(Template.AnyText);
        return text.Length;
    }

    private int AddWord(ReadOnlySpan<byte> text, int start, Keywords keywords)
    {
        var end = FindEnd(text, start, out var traits);
        var word = text[start..end];
        var kind = traits <= (Traits.Hex | Traits.Letter) ? Vocabulary.Find(word) : WordKind.Other;
        var isAssigned = start > 0 && text[start - 1] == '=';
        var field = isAssigned ? _previous : WordKind.Other;
        var isStatus = isAssigned && _hasMethod && IsCode(word)
            && Vocabulary.EndsWith(text[_previousWord], WordKind.StatusField);
        (_previous, _previousWord) = (kind, start..end);
        _hasMethod |= kind == WordKind.HttpMethod && word[1] < 'a' && keywords != Keywords.None;
        if (isStatus) template.AddKeyword(word);
        else if (((traits & Traits.Digit) != 0 && !(keywords == Keywords.Identifiers && IsIdentifier(word)))
            || word.Length > WordBytesMax || (traits == Traits.Hex && IsHexNumber(text, start, end))
            || (kind == WordKind.Calendar && word[0] < 'a') || (kind == WordKind.Unit && start == _variableEnd + 1)
            || ((traits & Traits.Wide) != 0 && !Utf8.IsValid(word)))
        {
            template.AddWildcard(Template.AnyWord);
            _variableEnd = end;
        }
        else if (keywords == Keywords.None) template.AddLiteral(word);
        else if (kind == WordKind.Level) template.AddKeyword(word);
        else if (field == WordKind.MessageField) AddKeyword(word);
        else if (kind == WordKind.Constant || (traits & Traits.Path) != 0 || IsValue(text, start, end)
            || (keywords == Keywords.Prose && (start < _contextEnd || IsDottedName(text[end..], traits))))
            template.AddLiteral(word);
        else AddKeyword(word);
        return end;
    }

    private void AddKeyword(ReadOnlySpan<byte> word)
    {
        template.AddKeyword(word);
        Words++;
    }

    private static int FindEnd(ReadOnlySpan<byte> text, int start, out Traits traits)
    {
        const byte firstOfThreeBytes = 0xE0;
        var (end, seen, ofWord, table) = (start, Traits.None, Traits.None, TraitsOf);
        if (text[start] >= firstOfThreeBytes)
        {
            // A run of non-ASCII characters is one word, because Chinese and Japanese put no space between text and a
            // number.
            while (end < text.Length && text[end] >= 0x80) end++;
            traits = Traits.Wide;
            return end;
        }

        for (var at = start; at < text.Length && text[at] < firstOfThreeBytes; at++)
        {
            var own = table[text[at]];
            if (own == Traits.None || (own == Traits.Dot && text[at - 1] == '.')) break;
            seen |= own;
            if ((own & (Traits.Dot | Traits.Joiner)) == 0) (end, ofWord) = (at + 1, seen);
        }

        traits = ofWord;
        return end;
    }

    /// <summary>Whether the word is a value: it is assigned or quoted, or is the user of an access log or the host of a
    /// syslog line.</summary>
    private static bool IsValue(ReadOnlySpan<byte> text, int start, int end) => text[..start] switch
    {
        [.., (byte)'='] => true,
        [.., (byte)'m'] => text[..start].LastIndexOf((byte)0x1B) is > 0 and var colour && text[colour - 1] == '=',
        [.., (byte)' ', (byte)'-', (byte)' '] => text[end..] is [(byte)' ', (byte)'[', _, _, (byte)'/', ..],
        [.., ((byte)'"' or (byte)'\'') and var quote] =>
            text[end..].TrimStart((byte)'\\') is [var closing, ..] and not [_, (byte)':', ..] && closing == quote,
        [.., (byte)' '] => start == SyslogHostOffset && text[3] == ' ' && text[9] == ':' && text[12] == ':',
        _ => false,
    };

    /// <summary>Whether a dotted word is a host or file name, as opposed to the name of a logger or a
    /// function.</summary>
    private static bool IsDottedName(ReadOnlySpan<byte> after, Traits traits) =>
        (traits & Traits.Dot) != 0 && after is not ([(byte)':', (byte)' ', ..] or [(byte)'(', ..]);

    /// <summary>Whether a word of the letters a to f is a number: it is long, or is part of a MAC or IPv6
    /// address.</summary>
    private static bool IsHexNumber(ReadOnlySpan<byte> text, int start, int end) => end - start >= HexBytesMin
        || (end - start is 2 or 4 && (text[..start] is [.., (byte)':'] || text[end..] is [(byte)':', > (byte)' ', ..]));

    /// <summary>Whether the word is a compound name with one digit after a letter, such as
    /// <c>oauth2_failed</c>.</summary>
    private static bool IsIdentifier(ReadOnlySpan<byte> word) => word.IndexOfAny(Digits) is > 0 and var digit
        && digit == word.LastIndexOfAny(Digits) && char.IsAsciiLetter((char)word[digit - 1])
        && word[digit..].ContainsAny((byte)'_', (byte)'.');

    /// <returns>The length in bytes of the <c>\uXXXX</c> escapes at the start of the text. Many JSON encoders write
    /// only ASCII.</returns>
    private static int CountEscapedLetters(ReadOnlySpan<byte> text)
    {
        var length = 0;
        while (text[length..] is [(byte)'\\', (byte)'u', _, _, _, _, ..]
            && !text.Slice(length + 2, 4).ContainsAnyExceptInRange((byte)'0', (byte)'f')) length += 6;
        return length;
    }

    private static Traits Classify(char unit) => unit switch
    {
        >= '0' and <= '9' => Traits.Digit,
        (>= 'a' and <= 'f') or (>= 'A' and <= 'F') => Traits.Hex,
        (>= 'a' and <= 'z') or (>= 'A' and <= 'Z') or '_' or '$' or '%' => Traits.Letter,
        '.' => Traits.Dot,
        '-' or '+' or '~' => Traits.Joiner,
        '/' or '@' => Traits.Path,
        >= '\x80' => Traits.Wide,
        _ => Traits.None,
    };
}
