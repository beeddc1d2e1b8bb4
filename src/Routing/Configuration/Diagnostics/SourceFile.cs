using Weir.Routing.Foundation.Text;

namespace Weir.Routing.Configuration.Diagnostics;

/// <summary>The text of one configuration file and where its lines begin. Immutable.</summary>
public sealed class SourceFile
{
    /// <summary>The maximum length of a file, in UTF-16 units. The largest known configurations are a hundredth of
    /// this.</summary>
    public const int LengthMax = 16 * 1024 * 1024;

    internal const string NoUtf8 = "has bytes that are not UTF-8";
    internal const string SaveAsUtf8 = "save the file as UTF-8; `iconv -f latin1 -t utf-8` converts from Latin-1";

    private const char ByteOrderMark = '\uFEFF';
    private const char Replacement = '\uFFFD';

    private readonly int[] _lineStarts;

    /// <param name="name">Shown in errors, usually the path as the operator gave it.</param>
    /// <param name="text">The content. A leading byte order mark is removed, because Alloy's syntax and YAML allow
    /// one, and a text from a server or a string has not passed <see cref="Decode"/>.</param>
    public SourceFile(string name, string text)
    {
        Name = name;
        Text = text.Length > 0 && text[0] == ByteOrderMark ? text[1..] : text;
        _lineStarts = FindLineStarts(Text);
    }

    /// <summary>The name that is shown in errors.</summary>
    public string Name { get; }

    /// <summary>Whether the whole file is secret, so that none of its lines may be shown.</summary>
    public bool IsSecret { get; init; }

    /// <summary>The whole text without byte order mark.</summary>
    public string Text { get; }

    /// <summary>A message with the number of the first line that had invalid UTF-8, and the remedy; null if the file
    /// had none. Such a text must not be written back to the file, because decoding has replaced the invalid
    /// bytes.</summary>
    public string? Damage => IsGarbled
        ? $"line {LineOf(Text.IndexOf(Replacement, StringComparison.Ordinal))} {NoUtf8}; {SaveAsUtf8}" : null;

    /// <summary>The text with its secrets masked, for output.</summary>
    internal RedactedSource Redacted => field ??= new RedactedSource(this);

    private bool IsGarbled { get; init; }

    /// <summary>Decodes a file's bytes as <see cref="TextDecoding"/> does. Invalid bytes become U+FFFD.</summary>
    public static SourceFile Decode(string name, ReadOnlySpan<byte> utf8)
    {
        var text = TextDecoding.Decode(utf8, out var isGarbled);
        // Convert CR-only line endings, or the first comment would swallow the whole file.
        if (!text.Contains('\n', StringComparison.Ordinal)) text = text.Replace('\r', '\n');
        return new SourceFile(name, text) { IsGarbled = isGarbled };
    }

    /// <summary>Reports the first invalid bytes as an error, or as a warning if they occur only in comments.</summary>
    /// <param name="endOfComment">Returns the end offset of the comment that contains an offset, or null if it is not
    /// in a comment.</param>
    internal void ReportDamage(DiagnosticBag diagnostics, Func<int, int?> endOfComment)
    {
        if (!IsGarbled) return;
        var first = Text.IndexOf(Replacement, StringComparison.Ordinal);
        var at = first;
        while (at >= 0 && endOfComment(at) is { } end) at = Text.IndexOf(Replacement, end);
        if (at >= 0) diagnostics.Error(new SourcePlace(this, at, 1), $"this line {NoUtf8}", SaveAsUtf8);
        else diagnostics.Warning(new SourcePlace(this, first, 1), $"this comment {NoUtf8}", SaveAsUtf8);
    }

    /// <summary>Returns the 1-based line of an offset.</summary>
    public int LineOf(int offset)
    {
        var found = Array.BinarySearch(_lineStarts, offset);
        return found >= 0 ? found + 1 : ~found;
    }

    /// <summary>Returns the 1-based column of an offset, in UTF-16 units.</summary>
    public int ColumnOf(int offset) => offset - _lineStarts[LineOf(offset) - 1] + 1;

    /// <summary>Offset of the first character of a line; the first line is 1.</summary>
    public int LineStart(int line) => _lineStarts[line - 1];

    /// <summary>Returns the text of a 1-based line, without its line ending.</summary>
    public ReadOnlySpan<char> LineText(int line)
    {
        var start = _lineStarts[line - 1];
        var end = line < _lineStarts.Length ? _lineStarts[line] : Text.Length;
        return Text.AsSpan(start, end - start).TrimEnd("\r\n");
    }

    private static int[] FindLineStarts(string text)
    {
        var starts = new List<int> { 0 };
        for (var at = 0; at < text.Length; at++)
            if (text[at] == '\n') starts.Add(at + 1);
        return [.. starts];
    }
}
