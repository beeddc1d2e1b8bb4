using Weir.Routing.Configuration.Binding;
using Weir.Routing.Configuration.Diagnostics;
using Weir.Routing.Configuration.Syntax;

namespace Weir.Routing.Configuration.Redaction;

/// <summary>Records what the syntax tree of an Alloy text covers, and marks the rest: comments, lines with an error,
/// and lines that the parser skipped.</summary>
internal sealed class ParsedLines(SyntaxTree tree)
{
    private readonly bool[] _parsed = new bool[tree.Source.Text.Length + 1];

    /// <summary>The scope at the start of each line, by line number.</summary>
    private readonly Scope[] _scopes = [.. Enumerable.Repeat(Scope.Root, tree.Source.Text.AsSpan().Count('\n') + 2)];

    private readonly HashSet<int> _secretLines = [];
    private readonly HashSet<int> _readableStrings = [];

    public void AddParsed(SourcePlace place) => _parsed.AsSpan(place.Offset, place.Length).Fill(true);

    public void AddReadableString(SourcePlace place) => _readableStrings.Add(place.Offset);

    /// <param name="place">From a name to the end of its value or block. Set outer places first.</param>
    public void SetScope(SourcePlace place, Scope scope)
    {
        _scopes.AsSpan((place.Line + 1)..(tree.Source.LineOf(place.End) + 1)).Fill(scope);
        if (scope.IsSecret) _secretLines.Add(place.Line);
    }

    public void MarkUnparsed(MarkedText text, DisplaySchema schema)
    {
        var source = tree.Source;
        var hasErrors = tree.HasErrors;
        var broken = new SortedSet<int>(tree.Diagnostics
            .Where(found => found.Severity == DiagnosticSeverity.Error).Select(found => found.Place.Line));
        var comments = new UnparsedLines(text, schema, areComments: true);
        foreach (var token in tree.Tokens)
        {
            var first = source.LineOf(token.Offset);
            var last = source.LineOf(token.End);
            var hasText = token.Kind is >= TokenKind.Illegal and <= TokenKind.RawString;
            if (token.Kind == TokenKind.Comment) MarkComment(text, comments, token);
            else if (hasText && !_parsed[token.Offset]) broken.UnionWith(Enumerable.Range(first, last - first + 1));
            else if (_readableStrings.Contains(token.Offset))
            {
                // Treat a multi-line string's later lines as unparsed: with a missing backtick, they are statements.
                if (hasErrors) _scopes.AsSpan((first + 1)..(last + 1)).Fill(_scopes[first]);
                broken.UnionWith(Enumerable.Range(first + 1, last - first));
            }
        }

        var lines = new UnparsedLines(text, schema, areComments: false);
        foreach (var line in broken)
        {
            var start = source.LineStart(line);
            var end = start + source.LineText(line).Length;
            lines.Mark(start, end, _scopes[line]);
        }
    }

    private void MarkComment(MarkedText text, UnparsedLines comments, Token comment)
    {
        var line = tree.Source.LineOf(comment.Offset);
        var lineStart = tree.Source.LineStart(line);
        var before = text.Text.AsSpan(lineStart..comment.Offset).TrimEnd();
        if (_secretLines.Contains(line) && (before.EndsWith('=') || text.HasHidden(lineStart, comment.Offset)))
        {
            // The comment can be the rest of an unquoted secret, or an earlier secret that was commented out.
            text.Hide(comment.Offset + (text.Text[comment.Offset] == '#' ? 1 : 2), comment.End);
            return;
        }

        var scope = _scopes[line].Kind == OptionKind.Unknown ? Scope.Root : _scopes[line];
        foreach (var (start, end) in text.SplitLines(comment.Offset, comment.End)) comments.Mark(start, end, scope);
    }
}
