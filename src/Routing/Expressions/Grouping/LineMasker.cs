using System.Buffers;

namespace Weir.Routing.Expressions.Grouping;

/// <summary>Makes the template of one line: text, JSON or logfmt. Allocates nothing; not thread-safe.</summary>
/// <remarks>A structured line is identified by its level and message, or by all fields if it has no message.</remarks>
internal sealed class LineMasker
{
    private const int NoMessage = int.MaxValue;

    /// <summary>Later fields become one wildcard, which leaves room for a message at the end of a long line.</summary>
    private const int FieldBytesMax = TemplateWriter.BytesMax / 2;

    private static readonly SearchValues<byte> NameBytes =
        SearchValues.Create("abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ_.-@"u8);

    private static readonly SearchValues<byte> SyntaxBytes =
        SearchValues.Create("abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ_.-@ \"{}[]:,="u8);

    private readonly TemplateWriter _template = new();
    private readonly TextMasker _text;

    public LineMasker() => _text = new TextMasker(_template);

    /// <returns>Valid until the next call.</returns>
    public Span<byte> Mask(ReadOnlySpan<byte> line)
    {
        Clear();
        if (line.IndexOfAnyExcept(NameBytes) is > 0 and var name && line[name] == '=') AddFields(line, isJson: false);
        else if (FindJson(line) is >= 0 and var json)
        {
            _text.Add(line[..json], Keywords.Prose);
            AddFields(line[json..], isJson: true);
        }
        else
        {
            _text.Add(line, Keywords.Prose);
            if (_text.Words > 1) return _template.Written;
            Clear();
            _text.Add(line, Keywords.Identifiers);
        }

        return _template.Written;
    }

    private static int FindJson(ReadOnlySpan<byte> line) =>
        line is [(byte)'{', .. var members] && members.TrimStart(" \t\r\n"u8) is [(byte)'"', ..] ? 0
        : line is [.., (byte)'}'] ? line.IndexOf("{\""u8) : -1;

    private void Clear()
    {
        _template.Clear();
        _text.Words = 0;
    }

    private void AddFields(ReadOnlySpan<byte> line, bool isJson)
    {
        var best = NoMessage;
        for (var fields = new FieldScanner(line, isJson); best > 0 && fields.Read();)
            if (fields.End > fields.Start) best = Math.Min(best, Rank(Vocabulary.Find(fields.Name), fields.Depth));
        var (hasMessage, done) = (best != NoMessage || _text.Words > 1, 0);
        for (var fields = new FieldScanner(line, isJson); !_template.IsClosed && fields.Read(); done = fields.End)
        {
            var kind = Vocabulary.Find(fields.Name);
            var value = line[fields.Start..fields.End];
            var isKey = !hasMessage || kind == WordKind.LevelField
                || (best != NoMessage && Rank(kind, fields.Depth) == best);
            if (!isKey && _template.Length > FieldBytesMax)
            {
                _template.AddWildcard(Template.AnyText);
                continue;
            }

            // Words between logfmt fields are the rest of an unquoted message.
            var before = line[done..fields.Start];
            var prose = isJson ? 0 : Math.Max(0, before.LastIndexOf((byte)' '));
            if (prose > 0) _text.Add(before[..prose], Keywords.Prose);
            if (hasMessage && !before.ContainsAnyExcept(SyntaxBytes)) _template.AddLiteral(before[prose..]);
            else _text.Add(before[prose..], hasMessage ? Keywords.None : Keywords.Identifiers);
            if (isKey) AddKeyValue(kind, value);
            else _text.AddValue(value);
        }

        _text.Add(line[done..], Keywords.Prose);
    }

    private void AddKeyValue(WordKind field, ReadOnlySpan<byte> value)
    {
        if (field is WordKind.LevelField or WordKind.StatusField && TextMasker.IsCode(value))
            _template.AddKeyword(value);
        else if (field == WordKind.PathField) _text.AddPath(value);
        else _text.Add(value, Rank(field, 0) == NoMessage || value.Contains((byte)' ')
            ? Keywords.Prose : Keywords.Identifiers);
    }

    /// <summary>The fields with the lowest rank hold the message.</summary>
    private static int Rank(WordKind field, int depth) => field switch
    {
        WordKind.MessageField => 2 * depth,
        WordKind.FallbackMessageField when depth == 0 => 1,
        _ => NoMessage,
    };
}
