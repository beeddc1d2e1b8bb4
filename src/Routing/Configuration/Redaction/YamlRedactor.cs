using System.Text.RegularExpressions;
using Weir.Routing.Configuration.Binding;
using Weir.Routing.Configuration.Library;
using Weir.Routing.Configuration.Promtail;
using YamlDotNet.Core;
using YamlDotNet.Core.Events;

namespace Weir.Routing.Configuration.Redaction;

/// <summary>Marks the secrets in a YAML text, using the parser's spans. The parser stops at the first error, so a
/// broken text is parsed one line at a time.</summary>
internal sealed partial class YamlRedactor(MarkedText text, DisplaySchema schema)
{
    // The text to parse, with each ${NAME} replaced by underscores, because it is not valid YAML in every position.
    private readonly string _yaml = PastedYaml.Clean(
        Variable().Replace(text.Text, match => new string('_', match.Length)));

    private readonly UnparsedLines _comments = new(text, schema, areComments: true) { IsYaml = true };
    private readonly UnparsedLines _inScalars = new(text, schema, areComments: false) { IsYaml = true };

    /// <summary>The strictest scope in which each anchor is used.</summary>
    private readonly Dictionary<AnchorName, Scope> _aliases = [];
    private readonly HashSet<AnchorName> _anchors = [];

    /// <summary>The latest key at each level of indentation, which gives comments their scope.</summary>
    private readonly List<Key> _keys = [];

    private Queue<ParsingEvent> _events = new();
    private int _offset;
    private int _visited;

    public void Mark()
    {
        MarkOnce();
        if (_aliases.Count > 0) MarkOnce();
    }

    private void MarkOnce()
    {
        _keys.Clear();
        if (TryMark(0, _yaml.Length, Scope.Root)) return;
        var lines = new UnparsedLines(text, schema, areComments: false) { IsYaml = true };
        foreach (var (start, end) in text.SplitLines(0, _yaml.Length))
        {
            if (_yaml.AsSpan(start..end).TrimStart().StartsWith('#')) MarkComments(start, end);
            else lines.Mark(start, end, Scope.Root, scope => TryMark(start, end, scope));
        }
    }

    private bool TryMark(int start, int end, Scope scope)
    {
        var events = YamlEvents.TryRead(_yaml[start..end], PromtailYaml.DepthMax);
        if (events is null) return false;
        _events = new Queue<ParsingEvent>(events);
        _offset = start;
        _visited = start;
        while (_events.Count > 0) MarkNode(scope, scope);
        MarkComments(_visited, end);
        return true;
    }

    private void MarkNode(Scope scope, Scope parent)
    {
        var next = _events.Dequeue();
        if (next is NodeEvent node && !node.Anchor.IsEmpty)
        {
            _anchors.Add(node.Anchor);
            if (_aliases.TryGetValue(node.Anchor, out var use) && use.Kind > scope.Kind) scope = use;
        }

        switch (next)
        {
            case Scalar scalar:
                MarkScalar(scalar, scope, parent);
                break;
            case AnchorAlias alias when scope.IsSensitive:
                if (scope.Kind > _aliases.GetValueOrDefault(alias.Value).Kind) _aliases[alias.Value] = scope;
                // Hide an alias that names no anchor: it is probably a password that begins with a star.
                if (!_anchors.Contains(alias.Value)) text.Hide(Locate(alias.Start), Locate(alias.End));
                break;
            case SequenceStart:
                while (_events.Peek() is not SequenceEnd) MarkNode(scope, parent);
                _events.Dequeue();
                break;
            case MappingStart:
                while (_events.Peek() is not MappingEnd) MarkEntry(scope);
                _events.Dequeue();
                break;
        }
    }

    private void MarkEntry(Scope map)
    {
        if (_events.Peek() is not Scalar key)
        {
            MarkNode(map, map);
            MarkNode(map, map);
            return;
        }

        _events.Dequeue();
        var (start, end) = Visit(key);
        var isNested = MayBeMap();
        var name = PastedCharacters().Replace(key.Value, "");
        var scope = name == "<<" ? map : schema.Enter(map, name, isNested);
        var hasColon = _yaml.AsSpan(end).TrimStart(' ').StartsWith(':');
        if (name != "<<" && !(hasColon && schema.IsSafeKey(map, name))) _inScalars.Mark(start, end, map);

        var column = (int)key.Start.Column - 1;
        while (_keys.Count > 0 && _keys[^1].Column >= column) _keys.RemoveAt(_keys.Count - 1);
        _keys.Add(new Key(column, end, isNested, scope));
        MarkNode(scope, map);
    }

    private bool MayBeMap() => _events.Peek() switch
    {
        Scalar scalar => scalar.End.Index <= scalar.Start.Index,
        SequenceStart => _events.ElementAt(1) is MappingStart,
        _ => true,
    };

    private void MarkScalar(Scalar scalar, Scope scope, Scope parent)
    {
        if (scalar.End.Index <= scalar.Start.Index) return;
        var (start, end) = Visit(scalar);
        if (scalar.Value.Length > 0 && !scalar.Anchor.IsEmpty && (!scope.IsSecret || HasAlias(scalar.Anchor)))
            start += Anchor().Match(_yaml, start).Length;
        var startsLine = LineStart().IsMatch(_yaml, start);
        if (_yaml[start] is '|' or '>') start += BlockHeader().Match(_yaml, start).Length;
        else if (_yaml[start] is '"' or '\'')
        {
            start++;
            end--;
        }

        if (start >= end || NoValue().IsMatch(text.Text.AsSpan(start..end))) return;
        if (scope.Kind == OptionKind.Unknown && scalar.Value is "true" or "false") return;
        if (scope.Kind == OptionKind.Url) MarkUrl(start, end);
        else if (scope.IsSensitive || (scope.Kind == OptionKind.Block && !startsLine)) text.Hide(start, end);
        else MarkLines(start, end, scope, parent, startsLine);
    }

    private bool HasAlias(AnchorName anchor) => _yaml.Contains($"*{anchor.Value}", StringComparison.Ordinal);

    private void MarkUrl(int start, int end)
    {
        var value = _yaml.AsSpan(start..end);
        if (!value.IsWhiteSpace()) text.MarkUrl(end - value.TrimStart().Length, start + value.TrimEnd().Length);
    }

    /// <summary>Marks a scalar line by line, because a setting that lacks its colon parses as a scalar, or continues
    /// the one above it.</summary>
    private void MarkLines(int start, int end, Scope scope, Scope parent, bool startsLine)
    {
        text.MarkPatterns(start, end);
        foreach (var line in text.SplitLines(start, end))
        {
            var isFirst = line.Start == start;
            if (isFirst && !startsLine && scope.Kind == OptionKind.Open) continue;
            // Show a host and port such as "auth:80", although it looks like a secret's key and value.
            if (isFirst && scope.IsReadable && HostAndPort().IsMatch(_yaml.AsSpan(line.Start..line.End))) continue;
            _inScalars.Mark(line.Start, line.End, isFirst || scope.Kind != OptionKind.Plain ? scope : parent);
        }
    }

    /// <summary>Marks the comments before a scalar, and returns its range.</summary>
    private (int Start, int End) Visit(Scalar scalar)
    {
        var start = Locate(scalar.Start);
        MarkComments(_visited, start);
        _visited = Locate(scalar.End);
        return (start, _visited);
    }

    private void MarkComments(int from, int to)
    {
        foreach (var (start, end) in text.SplitLines(from, to))
        {
            var sign = _yaml.IndexOf('#', start, end - start);
            if (sign < 0) continue;
            var last = _keys.LastOrDefault();
            var lineStart = _yaml.LastIndexOf('\n', sign) + 1;
            var column = end - _yaml.AsSpan(sign..end).TrimStart("# -").Length - lineStart;
            if (last.End <= lineStart || last.End > sign)
            {
                // Find the block that the commented-out line belongs to. Its "# " has shifted it by two columns.
                var block = _keys.FindLastIndex(key => key.IsNested && key.Column < column - 2);
                _comments.Mark(lineStart, end, block < 0 ? Scope.Root : _keys[block].Scope);
            }
            else if (last.Scope.Kind >= OptionKind.Unknown && (last.IsNested || text.HasHidden(last.End, sign)))
                text.Hide(sign + 1, end); // may be the rest of the secret, or an old one
            else _comments.Mark(sign, end, new Scope("", OptionKind.Plain));
        }
    }

    private int Locate(Mark mark) => (int)Math.Min(_offset + mark.Index, _yaml.Length);

    [GeneratedRegex(@"\$\{[^{}\s]*\}")]
    private static partial Regex Variable();

    /// <summary>Matches an invisible character or a typographic dash, which must not make a key look like a
    /// secret.</summary>
    [GeneratedRegex(@"\p{Cf}|^[–—] ")]
    private static partial Regex PastedCharacters();

    /// <summary>Matches null or a variable without a default. A variable's name is not secret, but its default can
    /// be.</summary>
    [GeneratedRegex(@"^(?:\$\{\w+\}|null|~)\z")]
    private static partial Regex NoValue();

    [GeneratedRegex(@"\G&\S+\s+")]
    private static partial Regex Anchor();

    [GeneratedRegex(@"\G[|>][+\-\d]{0,2}")]
    private static partial Regex BlockHeader();

    [GeneratedRegex(@"\G(?<=^[ \t-]*)", RegexOptions.Multiline)]
    private static partial Regex LineStart();

    [GeneratedRegex(@"^[\w.-]+:\d{1,5}$")]
    private static partial Regex HostAndPort();

    private readonly record struct Key(int Column, int End, bool IsNested, Scope Scope);
}
