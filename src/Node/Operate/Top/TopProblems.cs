using System.Globalization;
using Weir.Node.OperatingSystem.Terminal;
using Weir.Routing.Cluster.Overview;

namespace Weir.Node.Operate.Top;

/// <summary>Draws the problems in the Flow view, each with its cause and remedy. If not all fit the terminal, it
/// scrolls to the selected one.</summary>
/// <param name="now">The current time, by the clock of the node that answered.</param>
internal sealed class TopProblems(IReadOnlyList<Problem> all, DateTimeOffset now)
{
    private const string Mark = "› ";

    public int Count => all.Count;

    /// <summary>Selects the problems that contain the filter's text. Only the Flow view has any.</summary>
    public static TopProblems Of(TopState state, TopData data) => new(
        state.View != TopView.Flow ? [] :
        [
            .. data.Overview.Problems.Where(problem => new[]
            {
                problem.Node, problem.Subject, problem.Cause, problem.Remedy, problem.Code ?? "",
            }.Any(text => text.Contains(state.Filter, StringComparison.OrdinalIgnoreCase))),
        ], data.Overview.Time);

    public IEnumerable<(string Name, string Value)> DetailsOf(int place)
    {
        var problem = all[place];
        yield return ("problem", problem.Subject);
        if (problem.Code is { Length: > 0 } code) yield return ("code", code);
        yield return ("node", problem.MoreNodes > 0 ? $"{problem.Node} and {problem.MoreNodes} more" : problem.Node);
        yield return ("since", problem.Since is { } since ? TopRows.TimeOf(since) : "-");
        yield return ("cause", problem.Cause);
        yield return ("remedy", problem.Remedy);
    }

    /// <param name="selected">The index of the selected problem. It is past the last one if a table row is
    /// selected.</param>
    /// <param name="room">The number of lines available for problems. A line with their count may be added.</param>
    public void Print(Screen screen, int selected, int room)
    {
        if (all.Count == 0) return;
        List<List<string>> texts = [.. all.Select(problem => LinesOf(problem, screen))];
        var last = Math.Min(selected, all.Count - 1);
        var (first, height) = (last, texts[last].Count);
        while (first > 0 && height + texts[first - 1].Count <= room) height += texts[--first].Count;
        while (last + 1 < all.Count && height + texts[last + 1].Count <= room) height += texts[++last].Count;
        for (var i = first; i <= last; i++)
        {
            foreach (var (number, line) in texts[i].Index())
                screen.Output.WriteLine((i == selected && number == 0 ? Mark : "  ") + line);
        }

        if (last - first + 1 < all.Count)
        {
            var shown = string.Create(CultureInfo.InvariantCulture, $"  {first + 1} to {last + 1} of {all.Count}");
            screen.WriteLine(TextTable.Shorten($"{shown}: scroll with j and k", screen.Width ?? int.MaxValue));
        }

        screen.WriteLine();
    }

    private List<string> LinesOf(Problem problem, Screen screen)
    {
        using var text = new StringWriter(CultureInfo.InvariantCulture);
        ProblemText.Print(
            problem, now, screen with { Output = text, Width = screen.Width - Mark.Length, IsFixedWidth = true });
        return [.. text.ToString().TrimEnd('\n').Split('\n')];
    }
}
