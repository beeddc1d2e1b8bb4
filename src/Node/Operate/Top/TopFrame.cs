using System.Globalization;
using Weir.Node.Operate.Requests;
using Weir.Node.OperatingSystem.Terminal;
using Weir.Routing.Cluster.Overview;
using Weir.Routing.Foundation.Text;

namespace Weir.Node.Operate.Top;

/// <summary>Renders one frame of <c>weir top</c> as lines that fit the terminal.</summary>
/// <param name="size">The terminal's size in characters.</param>
internal sealed class TopFrame(TopState state, (int Width, int Height) size, bool hasColour)
{
    /// <summary>The number of table rows that the list of problems must leave room for.</summary>
    private const int RowsMin = 4;

    private const string Waiting = "waiting for the node to respond";

    private const string Keys = "? help  / filter  s sort  p pause  enter detail  tab view  q quit";

    private static readonly (string Key, string Does)[] Help =
    [
        ("1 2 3 4, tab", "flow, lanes, nodes, dead letters"), ("j k, arrows", "select a row"),
        ("enter, esc", "show the row's details; go back"),
        ("/", "filter rows; esc clears the filter"), ("s", "sort by the next column"),
        ("n b", "next and previous page of a long list"),
        ("p", "pause or resume updates"), ("q, ctrl-c", "quit"),
    ];

    /// <param name="data">Null until the first response arrives.</param>
    /// <param name="failure">Why the last update failed. Empty if it succeeded.</param>
    /// <returns>At most as many lines as the terminal has.</returns>
    public IReadOnlyList<string> Render(TopData? data, string failure)
    {
        using var text = new StringWriter(CultureInfo.InvariantCulture);
        var screen = new Screen(text, size.Width, hasColour);
        WriteHead(screen, data);
        if (failure.Length > 0) WriteWrapped(screen, failure, Tone.Bad);
        if (state.ShowsHelp) WritePairs(screen, Help);
        else if (data?.HasRowsOf(state.View) == false) screen.WriteLine(Waiting);
        else if (data is not null)
        {
            var rows = TopRows.Of(state.View, data);
            var isPaged = TopPaging.IsPaged(state.View, data);
            List<TopRow> shown =
            [
                .. rows.All.Where(row => isPaged || row.Cells.Any(cell =>
                    cell.Shown.Text.Contains(state.Filter, StringComparison.OrdinalIgnoreCase))),
            ];
            var problems = TopProblems.Of(state, data);
            state.Limit(problems.Count + shown.Count, rows.Columns.Length);
            if (isPaged) WritePage(screen, data.Cluster.Page!, shown.Count);
            else shown = Sorted(shown);
            if (!state.ShowsDetail || problems.Count + shown.Count == 0)
                WriteRows(screen, data, problems, rows.Columns, shown);
            else if (state.Selected < problems.Count) WritePairs(screen, problems.DetailsOf(state.Selected));
            else WritePairs(screen, shown[state.Selected - problems.Count].Details);
        }

        var lines = LinesOf(screen).Take(size.Height - 1).ToList();
        while (lines.Count < size.Height - 1) lines.Add("");
        lines.Add(TextTable.Shorten(state.IsTyping ? $"/{Readable.Line(state.Filter)}_" : Keys, size.Width));
        return lines;
    }

    /// <summary>Returns the lines written so far, without trailing empty lines.</summary>
    private static List<string> LinesOf(Screen screen) =>
        [.. (screen.Output.ToString() ?? "").TrimEnd('\n').Split('\n')];

    private void WriteHead(Screen screen, TopData? data)
    {
        string[] views = ["1 Flow", "2 Lanes", "3 Nodes", "4 Dead letters"];
        var title = string.Join("  ", views.Select((name, i) => i == (int)state.View ? $"[{name}]" : $" {name} "));
        if (state.Filter.Length > 0) title += $"  /{state.Filter}";
        if (state.IsPaused) title += "  paused";
        screen.WriteLine(TextTable.Shorten(Readable.Line(title), size.Width), Tone.Heading);
        if (data is null)
        {
            screen.WriteLine(Waiting);
            return;
        }

        var overview = data.Overview;
        WriteWrapped(screen, overview.Sentence, ProblemText.ToneOf(overview.Level));
        var signals = overview.Signals!;
        foreach (var (signal, read, delivered, waiting) in signals)
        {
            var backlog = signals.Count == 1 ? Describe(overview.Waiting)
                : waiting > 0 ? $"backlog {Amount.Of(waiting.Value, signal[..^1])}" : "";
            screen.WriteLine(TextTable.Shorten(string.Create(CultureInfo.InvariantCulture,
                $"read {read:#,0} {signal}/s  delivered {delivered:#,0} {signal}/s  {backlog}").TrimEnd(), size.Width));
        }

        if (signals.Count > 1)
            screen.WriteLine(TextTable.Shorten(Describe(overview.Waiting with { Lines = null }), size.Width));
        screen.WriteLine();
    }

    private void WritePage(Screen screen, ClusterPage page, int rows)
    {
        state.LimitPage(page.Matched);
        if (rows == page.Matched || state.ShowsDetail) return;
        screen.WriteLine(TextTable.Shorten(string.Create(CultureInfo.InvariantCulture,
            $"rows {page.Offset + 1} to {page.Offset + rows} of {page.Matched}: n next page, b previous"), size.Width));
    }

    private static string Describe(WaitingAmount waiting) => waiting.Bytes == 0 ? "no backlog"
        : (waiting.Lines is { } lines ? $"backlog {Amount.Of(lines, "line")}, " : "backlog ")
            + $"{Readable.Bytes(waiting.Bytes)}, oldest {Readable.Duration(waiting.OldestSeconds)}";

    private void WriteWrapped(Screen screen, string text, Tone tone)
    {
        foreach (var line in ProblemText.Wrap(Readable.Line(text), size.Width)) screen.WriteLine(line, tone);
    }

    private void WritePairs(Screen screen, IEnumerable<(string Name, string Value)> pairs)
    {
        const int nameWidth = 14;
        foreach (var (name, value) in pairs)
        {
            var head = name.PadRight(nameWidth);
            foreach (var line in ProblemText.Wrap(Readable.Line(value), size.Width - nameWidth))
            {
                screen.WriteLine(head + line);
                head = new string(' ', nameWidth);
            }
        }
    }

    private void WriteRows(
        Screen screen, TopData data, TopProblems problems, Column[] columns, List<TopRow> rows)
    {
        // Reserved lines: two empty ones, the count of problems, the table header, the note on hidden columns, and the
        // key help.
        const int around = 6;
        problems.Print(
            screen, state.Selected,
            size.Height - LinesOf(screen).Count - Math.Min(rows.Count, RowsMin) - around);
        if (rows.Count == 0)
        {
            if (problems.Count > 0) return;
            screen.WriteLine(state.View == TopView.DeadLetters && data.Letters is null ? Waiting
                : state.Filter.Length > 0 ? "no rows match the filter" : "no rows");
            return;
        }

        // Reserved lines: an empty one, the table header, the note on hidden columns, and the key help.
        var room = Math.Max(size.Height - LinesOf(screen).Count - 4, 1);
        var selected = state.Selected - problems.Count;
        var first = Math.Max(selected - room + 1, 0);
        var table = new TextTable([new Column(""), .. columns.Select(Marked)]);
        for (var i = first; i < Math.Min(first + room, rows.Count); i++)
            table.Add([i == selected ? "›" : "", .. rows[i].Cells.Select(cell => cell.Shown)]);
        table.Print(screen);
    }

    private Column Marked(Column column, int place) =>
        place == state.SortedBy ? column with { Header = $"{column.Header}↓" } : column;

    private List<TopRow> Sorted(List<TopRow> rows) => [.. rows.OrderBy(row => row.Cells[state.SortedBy].Order)];
}
