using Weir.Routing.Configuration.Binding;
using Weir.Routing.Expressions.Patterns;

namespace Weir.Routing.Pipeline.Stages;

/// <summary>Checks of the regular expressions in stages' arguments.</summary>
internal static class StagePatterns
{
    /// <summary>Reports a pattern that does not compile. An empty pattern is accepted.</summary>
    public static void Check(string argument, string pattern, OptionProblems problems)
    {
        if (!GoRegex.TryCompile(pattern, out _, out var error))
            problems.Add(argument, error, "the syntax is RE2's, as in Go: no look-around, no back-references");
    }

    /// <summary>Warns about a template in place of a pattern. Most templates are valid patterns too.</summary>
    public static void WarnOfTemplate(string argument, string pattern, OptionProblems problems)
    {
        var open = pattern.IndexOf("{{", StringComparison.Ordinal);
        if (open < 0 || pattern.IndexOf("}}", open, StringComparison.Ordinal) < 0) return;
        problems.Warn(argument, "contains a Go template, {{ … }}, but is a regular expression",
            "match the text itself: expression = \"level=(debug|trace)\"; or build the text with stage.template and "
            + "use it as the source; escape literal braces as \\\\{\\\\{");
    }

    /// <summary>Reports a source that is given and empty.</summary>
    public static void CheckSource(string? source, OptionProblems problems)
    {
        if (source is "") problems.Add("source", "is empty", "omit it to read the line");
    }
}
