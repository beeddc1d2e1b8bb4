using System.Text;
using Weir.Protocol.Batches;
using Weir.Routing.Expressions.Entries;
using Weir.Routing.Expressions.Fingerprints;
using Weir.Routing.Expressions.LogQl;
using Weir.Routing.Expressions.Patterns;

namespace Weir.Routing.Expressions.Filters;

/// <summary>Reads <c>word "a phrase" -word name=value</c>, or LogQL where the text begins with a brace.</summary>
internal sealed class LogFilterParser(string text)
{
    /// <summary>The most terms in a filter. Each term costs one pass over a line.</summary>
    private const int TermsMax = 64;

    /// <summary>The most parts in a dotted name. Each dot is tried both as part of a key and as a step into an
    /// object.</summary>
    private const int NamePartsMax = 8;

    private static readonly string[] Signs = ["!=", "!~", "=~", "=", ">=", "<=", ">", "<"];

    private static readonly string[] StageSigns = ["|", "|=", "|~", "!=", "!~", "=", "=~"];

    private readonly List<TextTerm> _texts = [];
    private readonly List<FieldTerm> _fields = [];
    private readonly List<(int Start, string Word)> _words = [];
    private readonly List<ulong> _excludedKinds = [];
    private int _levels = LogFilter.AllLevels;
    private int _at;
    private ulong? _errorKind;

    /// <summary>Whether the term <c>error_kind=ID</c> is allowed. If not, it is a syntax error.</summary>
    public bool AcceptsErrorKind { get; init; }

    /// <summary>Whether <c>service=</c> is parsed as a <see cref="ServiceTerm"/>, which accepts every name that Weir
    /// shows.</summary>
    public bool AcceptsShownNames { get; init; }

    /// <summary>After <see cref="Parse"/>: the terms that test a level field against a word that is not a level. They
    /// are valid, because logs can have levels of their own.</summary>
    public List<(string Name, string Sign, string Value)> UnknownLevels { get; } = [];

    private bool IsAtGap => _at == text.Length || char.IsWhiteSpace(text[_at]);

    public LogFilter Parse()
    {
        if (text.Length > LogFilter.LengthMax)
            throw Fault(0, $"the filter has more than {LogFilter.LengthMax} characters");
        // In LogQL a comment may stand before the selector.
        var first = text.Split('\n').Select(line => line.TrimStart()).FirstOrDefault(line => line is [not '#', ..]);
        if (first is ['{', ..]) return ParseQuery();
        for (var terms = 1; SkipGap(); terms++)
        {
            if (terms > TermsMax) throw Fault(_at, $"the filter has more than {TermsMax} terms");
            ParseTerm();
        }

        return new LogFilter
        {
            Texts = _texts, Fields = _fields, Levels = _levels, ErrorKind = _errorKind,
            ExcludedKinds = _excludedKinds,
        };
    }

    /// <inheritdoc cref="LogFilter.ToContains"/>
    public string RewriteToContains()
    {
        _ = Parse();
        var rewritten = new StringBuilder(text);
        foreach (var (start, word) in Enumerable.Reverse(_words))
        {
            rewritten.Remove(start, word.Length).Insert(start, HasOperator(word)
                ? string.Join('|', TextTerm.SplitAlternatives(word).Select(Widen)) : LogFilter.Quote(word));
        }

        return rewritten.ToString();
        static string Widen(string word) => word.Trim('*') is { Length: > 0 } core ? $"*{core}*" : word;
    }

    private static bool HasOperator(string word) => word.Contains('*') || TextTerm.SplitAlternatives(word).Length > 1;

    private static bool IsFieldName(string name) => name is [not ('.' or '-'), ..] and [.., not ('.' or '-')]
        && name.AsSpan().Count('.') < NamePartsMax
        && LabelText.IsName(name.Replace('.', '_').Replace('-', '_').Replace('@', '_'));

    private LogFilter ParseQuery()
    {
        if (text.TrimStart().StartsWith("{\"", StringComparison.Ordinal))
            throw Fault(0, "expected a label name after {; to search for JSON text, put it in backticks");
        return LogQlParser.Parse(text) is LogQuery query
            ? new LogFilter
            {
                Query = query, DetectsLevel = text.Contains(LineLevels.Detected, StringComparison.Ordinal),
            }
            : throw Fault(0, "expected a log query, found a metric query");
    }

    private bool SkipGap()
    {
        while (_at < text.Length && IsAtGap) _at++;
        return _at < text.Length;
    }

    private void ParseTerm()
    {
        var start = _at;
        var isNegated = text[_at] == '-';
        if (isNegated) _at++;
        if (IsAtGap) throw Fault(start, "expected a word after -; to search for a dash, write \"-\"");
        if (text[_at] is '"' or '`')
        {
            var phrase = TakeQuoted();
            if (phrase.Length == 0) throw Fault(start, "expected text between the quotes");
            _texts.Add(new TextTerm([TextPattern.CreatePhrase(phrase)], isNegated));
        }
        else if (!TryParseField(isNegated))
        {
            var word = TakeBare();
            if (StageSigns.Contains(word))
            {
                throw Fault(start, $"expected a word, a \"phrase\" or name=value without spaces; {word} is LogQL, "
                    + "which must start with a selector: {} |= \"error\"");
            }

            if (word.Contains("({", StringComparison.Ordinal))
                throw Fault(start, "expected a filter, found a function; to search for this text, quote it");
            var alternatives = TextTerm.SplitAlternatives(word);
            if (alternatives.Length > TermsMax) throw Fault(start, $"a term has more than {TermsMax} alternatives");
            _texts.Add(new TextTerm([.. alternatives.Select(TextPattern.CreateWord)], isNegated));
            _words.Add((_at - word.Length, word));
        }
    }

    private bool TryParseField(bool isNegated)
    {
        var (start, end) = (_at, text.IndexOfAny(['=', '!', '<', '>'], _at));
        var isFromTop = text[start] == '.';
        if (end < 0 || !IsFieldName(text[(isFromTop ? start + 1 : start)..end])) return false;
        var sign = Array.Find(Signs, one => text.AsSpan(end).StartsWith(one, StringComparison.Ordinal));
        if (sign is null) return false;
        var name = text[start..end];
        var isComparison = sign[0] is '<' or '>';
        // Text such as List<String> or java.home= looks like a field term, and stays searchable as a word.
        var mayBeWord = isComparison || !LabelText.IsName(name);
        var valueStart = _at = end + sign.Length;
        if (IsAtGap && !mayBeWord) throw Fault(_at,
            $"expected a value after {name}{sign}; write \"\" for an empty value");
        var isQuoted = !IsAtGap && !isComparison && text[_at] is '"' or '`';
        var value = isQuoted ? TakeQuoted() : TakeBare();
        // A quoted value, or a value that is not an id, refers to the user's own field named error_kind.
        if (name == ErrorKindId.Field && sign is "=" or "!=" && !isQuoted && ErrorKindId.TryParse(value, out var kind))
        {
            SelectErrorKind(kind, isNegated || sign == "!=", start);
            return true;
        }

        var isWildcard = !isQuoted && sign[^1] != '~' && HasOperator(value);
        var condition = isComparison ? FieldCondition.CreateComparison(sign, value)
            : sign[^1] == '~' ? Compile(value, valueStart)
            : isWildcard ? Compile(FieldCondition.ToRegex(value), valueStart) : FieldCondition.CreateEqual(value);
        var levels = name is "level" or LineLevels.Detected ? LevelsOf(sign, value, condition) : 0;
        if (LineLevels.IsField(name)) NoteUnknownLevels(name, sign, value, isUnderstood: levels != 0);
        isNegated ^= sign[0] == '!';
        // A known level narrows the set of wanted levels. A custom level, such as audit, becomes an ordinary field
        // term.
        if (levels != 0) _levels &= isNegated ? ~levels : levels;
        else if (condition is not null && _at > valueStart)
        {
            var asWord = mayBeWord && !isFromTop && sign[0] != '!' && !value.Contains('*')
                ? TextPattern.CreateWord(text[start.._at]) : null;
            var service = AcceptsShownNames && name == "service" ? new ServiceTerm(condition, value) : null;
            _fields.Add(new FieldTerm(name, condition, isNegated, asWord) { ShownService = service });
        }
        else
        {
            _at = start;
            return false;
        }

        return true;
    }

    private void SelectErrorKind(ulong kind, bool isNegated, int at)
    {
        const string ownField = "for a field of that name, quote the value";
        if (!AcceptsErrorKind)
            throw Fault(at, $"{ErrorKindId.Field}=ID works only in searches of stored lines; {ownField}");
        if (isNegated) _excludedKinds.Add(kind);
        else if ((_errorKind ?? kind) == kind) _errorKind = kind;
        else throw Fault(at, $"{ErrorKindId.Field}=ID selects only one kind of error; {ownField}");
    }

    private void NoteUnknownLevels(string name, string sign, string value, bool isUnderstood)
    {
        if (sign[0] is '<' or '>')
        {
            if (!isUnderstood && value is [var first, ..] && char.IsLetter(first))
                UnknownLevels.Add((name, sign, value));
        }
        else if (sign[^1] == '=' && !value.Contains('*'))
        {
            UnknownLevels.AddRange(TextTerm.SplitAlternatives(value)
                .Where(one => LineLevels.Parse(one) == LineLevel.Unknown).Select(one => (name, sign, one)));
        }
    }

    private FieldCondition Compile(string pattern, int at) =>
        GoRegex.TryCompileAnchored(pattern, out var regex, out var error)
            ? FieldCondition.CreateMatch(regex) : throw Fault(at, error);

    private static int LevelsOf(string sign, string value, FieldCondition? condition)
    {
        var named = TextTerm.SplitAlternatives(value).Select(LineLevels.Parse)
            .Where(level => level != LineLevel.Unknown && sign[^1] != '~').ToList();
        return Enum.GetValues<LineLevel>().Where(IsWanted).Sum(level => 1 << (int)level);

        bool IsWanted(LineLevel level) => sign[0] is '<' or '>'
            ? level != LineLevel.Unknown && named is [var bound] && FieldCondition.Holds((int)level, sign, (int)bound)
            : named.Contains(level) || condition?.AcceptsText(LineLevels.NameOf(level)) == true;
    }

    private string TakeBare()
    {
        var start = _at;
        while (!IsAtGap) _at++;
        return text[start.._at];
    }

    /// <summary>Reads a string in double quotes or backticks. In double quotes, <c>\"</c> and <c>\\</c> are
    /// escapes.</summary>
    private string TakeQuoted()
    {
        var (start, quote) = (_at, text[_at]);
        var value = new StringBuilder();
        for (_at++; _at < text.Length && text[_at] != quote; _at++)
        {
            if (quote == '"' && text.AsSpan(_at) is ['\\', '"' or '\\', ..]) _at++;
            value.Append(text[_at]);
        }

        if (_at++ == text.Length) throw Fault(start, $"expected a closing {quote}");
        return IsAtGap ? value.ToString()
            : throw Fault(_at, "expected a space after the closing quote; to search for text that contains quotes, put "
                + "it in backticks");
    }

    private LogQlException Fault(int at, string message) => new(text, at, message);
}
