using Weir.Routing.Cluster.Overview;
using Weir.Routing.Foundation.Faults;

namespace Weir.Node.OperatingSystem.Terminal;

/// <summary>Prints problems with their remedies, wrapped to the width of the screen.</summary>
internal static class ProblemText
{
    /// <summary>The default limits on printed problems and notes. The API lists all of them.</summary>
    private const int ProblemsMax = 20, NotesMax = 5;

    private const string Indent = "  ";

    public static void Print(ClusterOverview overview, Screen screen, int problemsMax = ProblemsMax)
    {
        foreach (var line in Wrap(Readable.Line(overview.Sentence), screen.Width))
            screen.WriteLine(line, ToneOf(overview.Level));
        foreach (var problem in overview.Problems.Take(problemsMax))
        {
            screen.WriteLine();
            Print(problem, overview.Time, screen);
        }

        if (overview.Problems.Count > problemsMax)
        {
            screen.WriteLine();
            screen.WriteLine($"and {overview.Problems.Count - problemsMax} more: /api/v1/overview lists them all");
        }
    }

    public static void PrintNotes(ClusterOverview overview, Screen screen)
    {
        foreach (var note in overview.Notes.Take(NotesMax))
        {
            screen.WriteLine();
            Print(note with { Since = null }, overview.Time, screen);
        }

        if (overview.Notes.Count > NotesMax)
            screen.WriteLine($"and {overview.Notes.Count - NotesMax} more notes: /api/v1/overview lists them all");
    }

    /// <param name="now">The current time on the clock of the node that answered.</param>
    public static void Print(Problem problem, DateTimeOffset now, Screen screen)
    {
        var node = problem.MoreNodes > 0 ? $"{problem.Node} and {problem.MoreNodes} more" : problem.Node;
        var since = problem.Since is { } at && now > at ? $", for {Readable.Duration((now - at).TotalSeconds)}" : "";
        var code = problem.Code.Length > 0 ? $" [{problem.Code}]" : "";

        // The title of a problem about a node only repeats the node's name.
        var subject = screen.Width is null || problem.Subject == "node" ? problem.Subject
            : problem.Title ?? problem.Subject;
        var heading = $"{(node.Length > 0 ? $"{node}: " : "")}{subject}{since}{code}";
        if (problem.Level == ProblemLevel.Ok) screen.WriteWrapped($"Note: {heading}");
        else screen.WriteWrapped(heading, ToneOf(problem.Level));
        screen.WriteWrapped(problem.Cause, prefix: Indent);
        PrintRemedy(problem.RemedySteps, screen);
    }

    /// <summary>Prints a remedy. A terminal gets a line for each step, and a pipe gets a single line, so that grep
    /// finds all of it.</summary>
    public static void PrintRemedy(IReadOnlyList<string> steps, Screen screen)
    {
        if (screen.Width is null) steps = [string.Join(RemedySyntax.Separator, steps)];
        foreach (var step in steps) PrintStep(step, screen);
    }

    private static void PrintStep(string step, Screen screen)
    {
        // A step can end with a block of configuration, whose line breaks matter.
        var parts = step.Split(" `\n", 2);
        screen.WriteWrapped(parts[0], prefix: $"{Indent}→ ");
        if (parts is not [_, var block]) return;
        foreach (var line in block.TrimEnd('`').Split('\n')) screen.WriteLine(Indent + Indent + Readable.Line(line));
    }

    /// <summary>Wraps text between words. It breaks before a quoted command rather than inside it, so that the command
    /// can be copied.</summary>
    /// <param name="width">Null to return a single line.</param>
    /// <param name="mayOverflow">Whether a command that is longer than a line stays unbroken too.</param>
    public static IEnumerable<string> Wrap(string text, int? width, bool mayOverflow = false)
    {
        // Keep at least one column, because an indent can use up the whole width of a narrow terminal.
        var most = Math.Max(width ?? int.MaxValue, 1);
        while (text.Length > most)
        {
            var end = text.LastIndexOf(' ', most);
            if (end <= 0) end = most;
            var (opened, closed) = (text.LastIndexOf(" `", end, StringComparison.Ordinal), text.IndexOf('`', end));
            var isInCommand = text.AsSpan(0, end).Count('`') % 2 == 1 && closed > 0;
            if (isInCommand && opened > 0 && (mayOverflow || closed - opened <= most)) end = opened;
            else if (isInCommand && mayOverflow) end = text.IndexOf(' ', closed);
            if (end < 0) break;
            yield return text[..end];
            text = text[end..].TrimStart();
        }

        yield return text;
    }

    public static Tone ToneOf(ProblemLevel level) => level switch
    {
        ProblemLevel.Ok => Tone.Good,
        ProblemLevel.Warning => Tone.Warning,
        _ => Tone.Bad,
    };
}
