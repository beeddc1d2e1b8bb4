using System.Text.RegularExpressions;

namespace Weir.Node.Operate.FilterCorrection;

/// <summary>Translates the alternatives of grep, and the comparisons and ranges of SQL and Lucene.</summary>
internal static partial class SyntaxCorrection
{
    /// <summary>The first alternative of each pattern. It matches quoted text, which is left unchanged.</summary>
    private const string Quoted = """(?<quoted>"(?:[^"\\]|\\.)*"|`[^`]*`)|""";

    public static FilterAdvice? Correct(string filter, bool foundNothing)
    {
        var reasons = new List<string>();
        // Correct a\|b even if lines were found. It searches for "a\" or "b", so it finds the lines with b, and the
        // result looks complete.
        Replace(GrepAlternative(), "|", @"Write a|b for either word: in a\|b, the backslash is searched as text.");
        if (foundNothing)
        {
            Replace(SpacedComparison(), "$1$2", "A field is written without spaces.");
            Replace(SpacedColon(), "$1=", "A field is written as name=value.");
            Replace(NumberRange(), "$1>=$2 $1<=$3", "A range is written as two comparisons.");
        }

        if (reasons.Count == 0) return null;
        return new FilterAdvice(FilterAdvice.Operator, string.Join(' ', reasons), FilterTerms.Split(filter));

        void Replace(Regex mistake, string replacement, string reason)
        {
            var corrected = mistake.Replace(
                filter, match => match.Groups["quoted"].Success ? match.Value : match.Result(replacement));
            if (corrected != filter) reasons.Add(reason);
            filter = corrected;
        }
    }

    [GeneratedRegex(Quoted + @"(?<=\w)(?<!~\S*)\\\|(?=\w)")]
    private static partial Regex GrepAlternative();

    [GeneratedRegex(Quoted + @"(?<!\S)([A-Za-z_][\w.]*) +(!?=|[<>]=?) +(?=\S)")]
    private static partial Regex SpacedComparison();

    [GeneratedRegex(Quoted + @"(?<!\S)(level|service|status): +(?=\w)")]
    private static partial Regex SpacedColon();

    [GeneratedRegex(Quoted + @"(?<!\S)([A-Za-z_][\w.]*):\[(\d+) TO (\d+)\]")]
    private static partial Regex NumberRange();
}
