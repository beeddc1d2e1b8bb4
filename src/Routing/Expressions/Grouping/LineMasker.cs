using System.Buffers;

namespace Weir.Routing.Expressions.Grouping;

/// <summary>Turns one line of text, JSON or logfmt into a <see cref="Template"/>: the line with wildcards in place of
/// its variable parts. Allocates nothing; not thread-safe.</summary>
/// <remarks>A structured line is identified by its level, its message and its HTTP request, or by all fields if it has
/// neither a message nor a request with a status.</remarks>
internal sealed class LineMasker
{
    private const int NoMessage = int.MaxValue;

    /// <summary>Once the template has this many bytes, further fields that do not identify the line become one
    /// wildcard. This leaves room for a message at the end of a long line.</summary>
    private const int FieldBytesMax = TemplateWriter.BytesMax / 2;

    private static readonly SearchValues<byte> NameBytes =
        SearchValues.Create("abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ_.-@"u8);

    private static readonly SearchValues<byte> SyntaxBytes =
        SearchValues.Create("abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ_.-@ \"{}[]:,="u8);

    private readonly TemplateWriter _template = new();
    private readonly TextMasker _text;

    public LineMasker() => _text = new TextMasker(_template);

    /// <returns>The template, which is valid until the next call.</returns>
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
        var (best, isRequest, hasStatus) = Survey(line, isJson);
        var hasMessage = best != NoMessage || _text.Words > 1 || (isRequest && hasStatus);
        var (done, isSkipping) = (0, false);
        for (var fields = new FieldScanner(line, isJson); !_template.IsClosed && fields.Read();)
        {
            var value = line[fields.Start..fields.End];
            var kind = Classify(fields.Name, value);
            var isKey = !hasMessage || kind == WordKind.LevelField
                || (isRequest && kind is WordKind.HttpMethod or WordKind.PathField or WordKind.StatusField)
                || (best != NoMessage && Rank(kind, fields.Depth) == best);
            if (!isKey && _template.Length > FieldBytesMax)
            {
                // Keep the delimiter after the previous value, so that the wildcard cannot match more characters of
                // that value.
                if (!isSkipping && done > 0) _template.AddLiteral(line[done]);
                _template.AddWildcard(Template.AnyText);
                (done, isSkipping) = (fields.Position, true);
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
            (done, isSkipping) = (fields.End, false);
            // A URL path at the end of the line has no delimiter after it, so add an empty keyword to mark its end.
            if (isKey && kind == WordKind.PathField && done == line.Length) _template.AddKeyword([]);
        }

        _text.Add(line[done..], Keywords.Prose);
    }

    /// <summary>Finds the <see cref="Rank"/> of the field that most likely holds the message, and whether the line
    /// describes an HTTP request.</summary>
    private static (int Rank, bool IsRequest, bool HasStatus) Survey(ReadOnlySpan<byte> line, bool isJson)
    {
        var (best, hasPath, hasStatus, isHttp) = (NoMessage, false, false, false);
        var mayHavePath = line.Contains((byte)'/');
        for (var fields = new FieldScanner(line, isJson); (best > 0 || mayHavePath) && fields.Read();)
        {
            var value = line[fields.Start..fields.End];
            var kind = Classify(fields.Name, value);
            if (!value.IsEmpty) best = Math.Min(best, Rank(kind, fields.Depth));
            hasPath |= kind == WordKind.PathField;
            hasStatus |= kind == WordKind.StatusField;
            // A field that is named "path" can also hold a file name, so it needs a second sign of HTTP.
            isHttp |= kind is WordKind.HttpMethod or WordKind.StatusField
                || (kind == WordKind.PathField && !fields.Name.EndsWith("ath"u8));
        }

        return (best, hasPath && (isHttp || line.IndexOf("equest"u8) >= 0 || line.IndexOf("http"u8) >= 0), hasStatus);
    }

    /// <summary>Classifies a field. A message or level is recognized by its name alone. An HTTP method needs a matching
    /// value, and a path or status needs both.</summary>
    private static WordKind Classify(ReadOnlySpan<byte> name, ReadOnlySpan<byte> value)
    {
        var kind = Vocabulary.Find(name);
        if (kind is WordKind.MessageField or WordKind.FallbackMessageField or WordKind.LevelField) return kind;
        if (Vocabulary.IsMethod(value)) return WordKind.HttpMethod;
        kind = TextMasker.IsCode(value) ? WordKind.StatusField
            : FindPath(value) >= 0 ? WordKind.PathField : WordKind.Other;
        return kind != WordKind.Other && Vocabulary.EndsWith(name, kind) ? kind : WordKind.Other;
    }

    /// <returns>Where the path begins in <c>/a</c>, <c>GET /a</c> or <c>http://host/a</c>; otherwise -1.</returns>
    private static int FindPath(ReadOnlySpan<byte> value)
    {
        var slash = value.IndexOf((byte)'/');
        if (slash <= 0 || value[..slash] is [(byte)'\\'] || Vocabulary.IsMethod(value[..(slash - 1)])) return slash;
        return value.StartsWith("http"u8) && value[slash..] is [_, (byte)'/', .. var rest]
            && rest.IndexOf((byte)'/') is >= 0 and var host ? slash + 2 + host : -1;
    }

    private void AddKeyValue(WordKind field, ReadOnlySpan<byte> value)
    {
        var isProse = value.Contains((byte)' ');
        if (field is WordKind.LevelField or WordKind.StatusField && TextMasker.IsCode(value))
            _template.AddKeyword(value);
        else if (field == WordKind.PathField && !isProse)
        {
            var path = FindPath(value);
            var host = value[..path].LastIndexOf((byte)'/');
            _text.Add(value[..(host < 0 ? path : host)], Keywords.None);
            if (host >= 0) _template.AddKeyword(Template.AnySegment);
            _text.AddPath(value[path..]);
        }
        else _text.Add(value, isProse || Rank(field, 0) == NoMessage ? Keywords.Prose : Keywords.Identifiers);
    }

    /// <summary>Ranks a field as a candidate for the message. The fields with the lowest rank hold the
    /// message.</summary>
    private static int Rank(WordKind field, int depth) => field switch
    {
        WordKind.MessageField => 2 * depth,
        WordKind.FallbackMessageField when depth == 0 => 1,
        _ => NoMessage,
    };
}
