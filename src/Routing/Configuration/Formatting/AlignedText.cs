using System.Text;

namespace Weir.Routing.Configuration.Formatting;

/// <summary>Aligns lines of cells into columns. A cell is padded to the widest cell of its column, and a column ends at
/// the first line that does not have it. The last cell of a line belongs to no column.</summary>
internal sealed class AlignedText
{
    private const int TabWidth = 8;

    private readonly StringBuilder _text = new();
    private readonly List<List<Cell>> _lines = [[]]; // the lines whose columns are not aligned yet
    private readonly StringBuilder _cell = new();
    private int _keptTo; // blanks before this index in _cell are never trimmed

    public bool IsEmpty => _text.Length == 0 && _cell.Length == 0 && _lines is [[]];

    public void Append(string text) => _cell.Append(text);

    /// <summary>Appends text whose trailing blanks are not trimmed.</summary>
    public void AppendKept(string text)
    {
        _cell.Append(text);
        _keptTo = _cell.Length;
    }

    public void EndCell()
    {
        _lines[^1].Add(new Cell(_cell.ToString(), _keptTo));
        _cell.Clear();
        _keptTo = 0;
    }

    /// <param name="endsColumns">Whether all columns end with this line, so that later lines are aligned independently
    /// of the lines so far.</param>
    public void EndLine(bool endsColumns)
    {
        EndCell();
        _lines.Add([]);
        if (endsColumns) Flush();
    }

    public override string ToString()
    {
        if (_cell.Length > 0) EndCell();
        Flush();
        return _text.ToString();
    }

    private static bool HasColumn(List<Cell> line, int column) => column < line.Count - 1;

    /// <summary>Computes the widths of a column and of the columns to its right.</summary>
    private void Align(int from, int to, int column)
    {
        for (var first = from; first < to; first++)
        {
            if (!HasColumn(_lines[first], column)) continue;
            var (end, width) = (first, 0);
            for (; end < to && HasColumn(_lines[end], column); end++)
                width = Math.Max(width, _lines[end][column].Length + 1);
            for (var at = first; at < end; at++) _lines[at][column].Width = width;
            Align(first, end, column + 1);
            first = end - 1;
        }
    }

    private void Flush()
    {
        Align(0, _lines.Count, 0);
        for (var at = 0; at < _lines.Count; at++)
        {
            if (at > 0) _text.Append('\n');
            WriteLine(_lines[at]);
        }
        _lines.Clear();
        _lines.Add([]);
    }

    private void WriteLine(List<Cell> cells)
    {
        var (isIndent, keptTo) = (true, _text.Length);
        foreach (var cell in cells)
        {
            if (cell.KeptTo > 0) keptTo = _text.Length + cell.KeptTo;
            if (cell.Length > 0) isIndent = false;
            _text.Append(cell.Text);
            if (isIndent) _text.Append('\t', (cell.Width + TabWidth - 1) / TabWidth);
            else _text.Append(' ', Math.Max(0, cell.Width - cell.Length));
        }
        while (_text.Length > keptTo && _text[^1] is ' ' or '\t') _text.Length--;
    }

    private sealed class Cell(string text, int keptTo)
    {
        public string Text => text;

        public int KeptTo => keptTo;

        /// <summary>The length in Unicode code points.</summary>
        public int Length { get; } = text.EnumerateRunes().Count();

        /// <summary>The width including padding; 0 for the last cell of a line.</summary>
        public int Width { get; set; }
    }
}
