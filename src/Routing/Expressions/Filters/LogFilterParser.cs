using System.Text;
using Weir.Protocol.Batches;
using Weir.Routing.Expressions.LogQl;
using Weir.Routing.Expressions.Patterns;

namespace Weir.Routing.Expressions.Filters;

/// <summary>Reads <c>word "a phrase" -word name=value</c>, or LogQL where the text begins with a brace.</summary>
internal sealed class LogFilterParser(string text)
{
    /// <summary>Each one is a pass over a line.</summary>
    private const int TermsMax = 64;

    private static readonly string[] Signs = ["!=", "!~", "=~", "="];

    private static readonly string[] StageSigns = ["|", "|=", "|~", "!=", "!~", "=", "=~"];

    private readonly List<TextTerm> _texts = [];
    private readonly List<FieldTerm> _fields = [];
    private int _levels = LogFilter.AllLevels;
    private int _at;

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

        return new LogFilter { Texts = _texts, Fields = _fields, Levels = _levels };
    }

    private LogFilter ParseQuery()
    {
        if (text.TrimStart().StartsWith("{\"", StringComparison.Ordinal))
            throw Fault(0, "a label name is expected behind {; to find a piece of JSON, put it between ` and `");
        return LogQlParser.Parse(text) is LogQuery query
            ? new LogFilter
            {
                Query = query, DetectsLevel = text.Contains(LineLevels.Detected, StringComparison.Ordinal),
            }
            : throw Fault(0, "a query for lines is expected, this one gives numbers");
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
        if (IsAtGap) throw Fault(start, "a word is expected behind -; to find the sign itself, write \"-\"");
        if (text[_at] is '"' or '`')
        {
            var phrase = TakeQuoted();
            if (phrase.Length == 0) throw Fault(start, "a text is expected between the quotes");
            _texts.Add(new TextTerm(phrase, isWhole: false, isNegated));
        }
        else if (!TryParseField(isNegated))
        {
            var word = TakeBare();
            if (StageSigns.Contains(word))
            {
                throw Fault(start, $"a word, a \"phrase\" or name=value without spaces is expected; {word} belongs to "
                    + "LogQL, which begins with a selector: {} |= \"error\"");
            }

            if (word.Contains("({", StringComparison.Ordinal))
                throw Fault(start, "a filter for lines is expected, not a function; to find this text, quote it");
            _texts.Add(new TextTerm(word, isWhole: true, isNegated));
        }
    }

    private bool TryParseField(bool isNegated)
    {
        var end = text.IndexOfAny(['=', '!'], _at);
        if (end < 0 || !LabelText.IsName(text.AsSpan(_at, end - _at))) return false;
        var sign = Array.Find(Signs, one => text.AsSpan(end).StartsWith(one, StringComparison.Ordinal));
        if (sign is null) return false;
        var name = text[_at..end];
        var start = _at = end + sign.Length;
        if (IsAtGap) throw Fault(start, $"a value is expected behind {name}{sign}; write \"\" for none");
        var value = text[_at] is '"' or '`' ? TakeQuoted() : TakeBare();
        GoRegex? pattern = null;
        if (sign[1..] == "~" && !GoRegex.TryCompileAnchored(value, out pattern, out var error))
            throw Fault(start, error);
        isNegated ^= sign[0] == '!';
        var levels = name is "level" or LineLevels.Detected ? LevelsOf(value, pattern) : 0;
        // A level of the user's own, such as audit, is a value like any other.
        if (levels == 0) _fields.Add(new FieldTerm(name, value, pattern, isNegated));
        else _levels &= isNegated ? ~levels : levels;
        return true;
    }

    private static int LevelsOf(string value, GoRegex? pattern) => Enum.GetValues<LineLevel>()
        .Where(level => pattern?.IsMatch(LineLevels.NameOf(level))
            ?? (level == LineLevel.Unknown ? value == LineLevels.NameOf(level) : level == LineLevels.Parse(value)))
        .Sum(level => 1 << (int)level);

    private string TakeBare()
    {
        var start = _at;
        while (!IsAtGap) _at++;
        return text[start.._at];
    }

    /// <summary>Between double quotes, <c>\"</c> and <c>\\</c> are one character each.</summary>
    private string TakeQuoted()
    {
        var (start, quote) = (_at, text[_at]);
        var value = new StringBuilder();
        for (_at++; _at < text.Length && text[_at] != quote; _at++)
        {
            if (quote == '"' && text.AsSpan(_at) is ['\\', '"' or '\\', ..]) _at++;
            value.Append(text[_at]);
        }

        if (_at++ == text.Length) throw Fault(start, $"a closing {quote} is expected");
        return IsAtGap ? value.ToString()
            : throw Fault(_at, "a space is expected behind the quotes; put a text that has quotes between ` and `");
    }

    private LogQlException Fault(int at, string message) => new(text, at, message);
}
