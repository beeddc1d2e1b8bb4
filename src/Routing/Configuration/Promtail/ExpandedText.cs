using Weir.Routing.Configuration.Diagnostics;
using Weir.Routing.Configuration.Library;

namespace Weir.Routing.Configuration.Promtail;

/// <summary>A file's text after variable expansion, with the source location of each character. Immutable.</summary>
internal sealed class ExpandedText
{
    private readonly SourceFile _file;
    private readonly List<Piece> _pieces;

    private ExpandedText(SourceFile file, string text, List<Piece> pieces) =>
        (_file, Text, _pieces) = (file, PastedYaml.Clean(text), pieces);

    public string Text { get; }

    /// <summary>Reports bytes of the file that were not valid UTF-8.</summary>
    public void ReportDamage(DiagnosticBag diagnostics) => _file.ReportDamage(diagnostics, offset =>
    {
        var (start, line) = (_file.LineStart(_file.LineOf(offset)), _file.LineText(_file.LineOf(offset)).ToString());
        var before = line[..(offset - start)];
        var isComment = before.TrimStart().StartsWith('#') || before.Contains(" #", StringComparison.Ordinal);
        return isComment ? start + line.Length : null;
    });

    /// <summary>Wraps a file without expanding it.</summary>
    public static ExpandedText Unchanged(SourceFile file) => new(file, file.Text, [new Piece(0, 0, null)]);

    /// <param name="file">The file that was read.</param>
    /// <param name="text">The expanded text.</param>
    /// <param name="pieces">The pieces in ascending order, starting at 0.</param>
    public static ExpandedText Of(SourceFile file, string text, List<Piece> pieces) => new(file, text, pieces);

    /// <summary>Maps a range of the expanded text to its location in the file. A variable's value maps to the reference
    /// to the variable.</summary>
    public SourcePlace PlaceOf(int start, int end)
    {
        var first = Math.Clamp(start, 0, Text.Length);
        var last = Math.Clamp(end, first, Text.Length);
        var from = OffsetOf(first, false);
        var to = last == first ? from : OffsetOf(last - 1, true);
        return new SourcePlace(_file, from, Math.Max(0, to - from));
    }

    private int OffsetOf(int at, bool behind)
    {
        var index = PieceAt(at);
        var piece = _pieces[index];
        var offset = piece.SourceLength is { } length
            ? piece.Source + (behind ? length : 0)
            : piece.Source + (at - piece.Start) + (behind ? 1 : 0);
        return Math.Min(offset, _file.Text.Length);
    }

    // The last piece that begins at or before the character; an empty one (an unset variable) never holds a character.
    private int PieceAt(int at)
    {
        var (low, high) = (0, _pieces.Count - 1);
        while (low < high)
        {
            var middle = (low + high + 1) / 2;
            if (_pieces[middle].Start <= at) low = middle;
            else high = middle - 1;
        }
        return low;
    }

    /// <summary>A run of the expanded text that is either copied from the file or substituted.</summary>
    /// <param name="Start">Its offset in the expanded text.</param>
    /// <param name="Source">Its offset in the file.</param>
    /// <param name="SourceLength">The length of the text that it replaces in the file; null if it is copied
    /// unchanged.</param>
    internal readonly record struct Piece(int Start, int Source, int? SourceLength);
}
