using Weir.Routing.Configuration.Diagnostics;
using Weir.Routing.Configuration.Syntax;

namespace Weir.Routing.Configuration.Formatting;

/// <summary>The whitespace between two tokens. It is written together with the following token, because a comment may
/// come first.</summary>
internal enum Gap : byte
{
    /// <summary>A gap that a comment has replaced.</summary>
    None,
    Blank,

    /// <summary>The end of a name that is aligned with those of the lines around it.</summary>
    Column,

    /// <summary>A line end.</summary>
    Line,

    /// <summary>A line end that also ends all columns.</summary>
    Break,
    Indent,
    Unindent,
}

/// <summary>Writes tokens with the gaps between them, and puts the comments of the source where they were.</summary>
internal sealed class LayoutWriter(SourceFile source, IReadOnlyList<Token> comments)
{
    private const int LineEndsMax = 2; // one blank line

    private readonly AlignedText _text = new();
    private readonly List<Gap> _gaps = [];
    private int _comments; // the number of comments written so far
    private int _indent;
    private bool _isLineStart = true;
    private bool _endsWithNumber;

    // The assumed source position of the next token: right after the last one, unless At has set it.
    private int _offset;
    private int _line = 1;

    // The source line on which the last text ended.
    private int _lastLine = 1;

    public LayoutWriter At(int offset)
    {
        (_offset, _line) = (offset, source.LineOf(offset));
        return this;
    }

    public LayoutWriter Add(params ReadOnlySpan<Gap> gaps)
    {
        _gaps.AddRange(gaps);
        _endsWithNumber = false;
        return this;
    }

    public LayoutWriter Write(string token)
    {
        // "1 .x" without its blank would be the number "1." and a name.
        if (_endsWithNumber && token[0] == '.') _gaps.Add(Gap.Blank);
        _endsWithNumber = false;
        var (offset, line) = (_offset, _line);
        if (HasCommentBefore(offset)) WriteComments(offset, line);
        else WriteGaps(_gaps.Count);
        WriteText(token, isKept: false);
        (_offset, _line) = (offset + token.Length, line + token.Count('\n'));
        _lastLine = _line;
        return this;
    }

    public LayoutWriter WriteNumber(string token)
    {
        Write(token);
        _endsWithNumber = true;
        return this;
    }

    /// <summary>Writes the remaining comments, and returns the whole text.</summary>
    public string End()
    {
        while (_comments < comments.Count) WriteComment(comments[_comments++], int.MaxValue);
        return _text.ToString();
    }

    private bool HasCommentBefore(int offset) => _comments < comments.Count && comments[_comments].Offset <= offset;

    private void WriteComments(int offset, int line)
    {
        Token last = default;
        while (HasCommentBefore(offset))
        {
            last = comments[_comments++];
            WriteComment(last, line);
        }

        var isBlock = source.Text[last.Offset + 1] == '*';
        if (isBlock && line == source.LineOf(last.End)) WriteBlank();
        var lineEnds = isBlock ? line - _lastLine : Math.Max(1, line - _lastLine);
        var endsColumns = _gaps.Contains(Gap.Break);
        for (var i = 0; i < _gaps.Count; i++)
            if (_gaps[i] is not (Gap.Indent or Gap.Unindent)) _gaps[i] = Gap.None;
        WriteGaps(_gaps.Count);
        EndLines(lineEnds, endsColumns);
    }

    /// <param name="nextLine">The source line of the token after the comment.</param>
    private void WriteComment(Token comment, int nextLine)
    {
        var line = source.LineOf(comment.Offset);
        if (!_text.IsEmpty)
        {
            if (line == _lastLine && line == nextLine) WriteBlank();
            else if (line == _lastLine) WriteCellEnd();
            else StartLine(line - _lastLine);
        }

        WriteText(TextOf(comment), isKept: true);
        _lastLine = source.LineOf(comment.End);
    }

    private string TextOf(Token comment)
    {
        var text = source.Text.Substring(comment.Offset, comment.Length).Replace("\r", "", StringComparison.Ordinal);
        return text[0] == '#' ? string.Concat("//", text.AsSpan(1)) : text;
    }

    /// <summary>Starts a line for a comment. The comment replaces the first gap, and the indents before that gap apply
    /// to it.</summary>
    private void StartLine(int lineEnds)
    {
        var first = _gaps.FindIndex(gap => gap is not (Gap.Indent or Gap.Unindent));
        if (first >= 0)
        {
            _gaps[first] = Gap.None;
            WriteGaps(first);
        }
        EndLines(lineEnds, endsColumns: true);
    }

    private void WriteGaps(int count)
    {
        foreach (var gap in _gaps[..count])
        {
            switch (gap)
            {
                case Gap.Blank: WriteBlank(); break;
                case Gap.Column: WriteCellEnd(); break;
                case Gap.Line: EndLines(1, endsColumns: false); break;
                case Gap.Break: EndLines(1, endsColumns: true); break;
                case Gap.Indent: _indent++; break;
                case Gap.Unindent: _indent--; break;
            }
        }
        _gaps.RemoveRange(0, count);
    }

    private void WriteBlank()
    {
        WriteIndent();
        _text.Append(" ");
    }

    private void WriteCellEnd()
    {
        WriteIndent();
        _text.EndCell();
    }

    private void EndLines(int count, bool endsColumns)
    {
        if (count <= 0) return;
        WriteIndent();
        for (var i = 0; i < Math.Min(count, LineEndsMax); i++) _text.EndLine(endsColumns);
        _isLineStart = true;
    }

    private void WriteIndent()
    {
        if (!_isLineStart) return;
        _isLineStart = false;
        for (var i = 0; i < _indent; i++) _text.EndCell();
    }

    /// <summary>Writes a token or comment. Multi-line raw strings and comments keep every character.</summary>
    private void WriteText(string text, bool isKept)
    {
        WriteIndent();
        if (!isKept && !text.Contains('\n', StringComparison.Ordinal))
        {
            _text.Append(text);
            return;
        }

        var lines = isKept ? [text] : text.Split('\n');
        for (var i = 0; i < lines.Length; i++)
        {
            if (i > 0) _text.EndLine(endsColumns: false);
            _text.AppendKept(lines[i]);
        }
    }
}
