namespace Weir.Node.OperatingSystem.Terminal;

/// <summary>A column of a table.</summary>
internal sealed record Column(string Header)
{
    /// <summary>Whether the cells should not be shortened, because people copy them.</summary>
    public bool IsWhole { get; init; }

    /// <summary>The priority for omitting the column on a narrow screen. The highest is omitted first, and 0 marks a
    /// required column.</summary>
    public int LeftOut { get; init; }

    /// <summary>The width in characters that the column should get. Optional columns are omitted to make that
    /// room.</summary>
    public int Wanted { get; init; } = 24;

    public static implicit operator Column(string header) => new(header);
}

/// <summary>A table cell, with a tone that determines its colour.</summary>
internal readonly record struct Cell(string Text, Tone Tone = Tone.Plain)
{
    public static implicit operator Cell(string text) => new(text);
}

/// <summary>Prints a table. To fit a terminal, it omits optional columns and cuts the middle out of long cells. Piped
/// output is complete.</summary>
internal sealed class TextTable(params Column[] columns)
{
    private const string Gap = "  ";
    private const string Nothing = "-";

    /// <summary>The width below which a cell is shortened only as a last resort.</summary>
    private const int ShortMin = 8;

    private readonly List<Cell[]> _rows = [];

    /// <summary>Whether long cells wrap onto further lines instead of being shortened.</summary>
    public bool Wraps { get; init; }

    /// <param name="cells">One cell for each column. Control characters are escaped.</param>
    public void Add(params Cell[] cells) =>
        _rows.Add([.. cells.Select(cell => cell with { Text = Readable.Line(cell.Text) })]);

    public void Print(Screen screen)
    {
        var shown = Enumerable.Range(0, columns.Length).ToList();
        var widths = columns.Select((column, i) =>
            _rows.Select(row => row[i].Text.Length).Append(column.Header.Length).Max()).ToArray();
        var leftOut = screen.Width is { } width ? Fit(shown, widths, width) : [];
        Cell[] header = [.. columns.Select(column => new Cell(column.Header, Tone.Heading))];
        var rows = Wraps ? _rows.SelectMany(row => Wrap(row, widths)) : _rows;
        foreach (var row in rows.Prepend(header)) screen.Output.WriteLine(Line(screen, row, shown, widths));
        if (leftOut.Count > 0)
            screen.WriteLine(Shorten($"too narrow for: {string.Join(", ", leftOut)}", screen.Width!.Value));
    }

    /// <summary>Replaces the middle of a text with an ellipsis if it is longer than <paramref name="width"/>.</summary>
    public static string Shorten(string text, int width)
    {
        if (text.Length <= width) return text;
        if (width < 3) return width > 0 ? "…" : "";
        var (head, tail) = (width / 2, width - width / 2 - 1);
        if (char.IsHighSurrogate(text[head - 1])) head--;
        if (char.IsLowSurrogate(text[^tail])) tail--;
        return $"{text[..head]}…{text[^tail..]}";
    }

    private static IEnumerable<Cell[]> Wrap(Cell[] row, int[] widths)
    {
        var cells = row.Select((cell, i) => ProblemText.Wrap(cell.Text, Math.Max(1, widths[i])).ToList()).ToList();
        for (var line = 0; line < cells.Max(lines => lines.Count); line++)
            yield return [.. row.Select((cell, i) => cell with { Text = cells[i].ElementAtOrDefault(line) ?? "" })];
    }

    private static string Line(Screen screen, Cell[] row, List<int> shown, int[] widths)
    {
        var cells = shown.Select((column, place) =>
        {
            var text = Shorten(row[column].Text, widths[column]);
            var padding = place < shown.Count - 1 ? new string(' ', widths[column] - text.Length) : "";
            return screen.Paint(text, row[column].Tone) + padding;
        });
        return string.Join(Gap, cells).TrimEnd();
    }

    /// <summary>Omits and narrows columns until the table fits the screen.</summary>
    /// <returns>The headers of the omitted columns.</returns>
    private List<string> Fit(List<int> shown, int[] widths, int width)
    {
        List<string> leftOut = [];
        shown.RemoveAll(IsEmpty);
        while (shown.Sum(i => WantedOf(i, widths[i])) + Gap.Length * (shown.Count - 1) > width
            && shown.Where(i => columns[i].LeftOut > 0).ToList() is { Count: > 0 } optional)
            LeaveOut(optional.MaxBy(i => columns[i].LeftOut));
        while (shown.Count > 1 && shown.Count * (1 + Gap.Length) - Gap.Length > width) LeaveOut(shown[^1]);
        Shrink(shown, widths, width);
        return leftOut;

        void LeaveOut(int column)
        {
            shown.Remove(column);
            leftOut.Add(columns[column].Header);
        }
    }

    /// <summary>Narrows the widest column until the table fits. Columns at their minimum width are narrowed only as a
    /// last resort.</summary>
    private void Shrink(List<int> shown, int[] widths, int width)
    {
        for (var over = shown.Sum(i => widths[i]) + Gap.Length * (shown.Count - 1) - width; over > 0; over--)
        {
            var rich = shown.Where(i => widths[i] > LeastOf(i, widths[i])).ToList();
            widths[(rich.Count > 0 ? rich : shown).MaxBy(i => widths[i])]--;
        }
    }

    private int LeastOf(int column, int width) => columns[column].IsWhole ? width
        : Math.Min(width, Math.Max(columns[column].Header.Length, ShortMin));

    private int WantedOf(int column, int width) =>
        columns[column].IsWhole ? width : Math.Min(width, columns[column].Wanted);

    private bool IsEmpty(int column) =>
        _rows.Count > 0 && _rows.TrueForAll(row => row[column].Text is "" or Nothing);
}
