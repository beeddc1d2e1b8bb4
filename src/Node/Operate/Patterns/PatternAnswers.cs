using System.Text;
using Weir.Node.Operate.Search;
using Weir.Routing.Expressions.Entries;
using Weir.Routing.Expressions.Grouping;
using Weir.Routing.Expressions.Patterns;
using Weir.Routing.Foundation.Text;

namespace Weir.Node.Operate.Patterns;

/// <summary>A pattern as the API shows it.</summary>
/// <param name="Expression">An RE2 expression that matches all lines of the pattern.</param>
/// <param name="Share">The pattern's share of all bytes, from 0 to 1.</param>
/// <param name="Trend">A histogram of the stored lines over time. Its buckets divide the period equally.</param>
/// <param name="Change">"new", "growing" or "".</param>
internal sealed record PatternAnswer(
    string Id, string Template, string Expression, long Lines, long Bytes, double Share, double LinesPerSecond,
    double BytesPerSecond, string Level, long Errors, long[] Trend, long PreviousLines, string Change,
    IReadOnlyList<string> Services, string Example);

internal sealed record OtherLines(long Lines, long Bytes, double Share);

/// <param name="Source">"store", "live", "mixed" or "file".</param>
/// <param name="Seconds">The time that the counts cover; 0 for a file.</param>
/// <param name="Notes">Notes for the user on how to interpret the figures.</param>
internal sealed record PatternBasis(
    string Source, double Seconds, IReadOnlyList<string> Notes, SearchReach? Searched = null)
{
    public bool IsEstimate => Source is "live" or "mixed";
}

internal sealed record PatternsAnswer(
    IReadOnlyList<PatternAnswer> Patterns, OtherLines Other, long Lines, long Bytes, PatternBasis Basis);

/// <param name="Stage">The stage in Alloy syntax.</param>
/// <param name="Reason">The reason under which the ledger counts the dropped lines.</param>
/// <param name="AlsoMatches">Other patterns, with the counts of their matching lines.</param>
/// <param name="Places">Where to add the stage. Empty if no node knows a source of lines.</param>
internal sealed record StageAnswer(
    string Stage, string Reason, StageEffect Effect, IReadOnlyList<PatternAnswer> AlsoMatches,
    IReadOnlyList<string> Warnings, PatternBasis Basis, IReadOnlyList<StagePlace>? Places = null);

/// <summary>Turns grouped lines into answers.</summary>
/// <param name="previousSeconds">How much of the preceding period was read; 0 if there is no comparison.</param>
internal sealed class PatternReport(PatternTable table, PatternBasis basis, double previousSeconds = 0)
{
    public const int LimitDefault = 20;

    private const int GrowthFactorMin = 2;

    /// <summary>The minimum number of lines for a pattern to count as growing. Smaller counts can double by
    /// chance.</summary>
    private const int GrowingLinesMin = 10;

    private readonly List<Pattern> _patterns = table.Complete().FindAll(pattern => pattern.Lines > 0);

    public StagePlaces Places { get; init; } = new();

    public PatternsAnswer List(int limit)
    {
        var (lines, bytes) = Total(_patterns);
        var other = Total(_patterns.Skip(limit));
        return new PatternsAnswer(
            [.. _patterns.Take(limit).Select(pattern => Describe(pattern, bytes))],
            new OtherLines(other.Lines, other.Bytes, Divide(other.Bytes, bytes)), lines, bytes, basis);
    }

    /// <summary>Describes the effect of a stage. The report's table must contain only the lines that the stage
    /// matches.</summary>
    public StageAnswer DescribeStage(ReductionStage stage, StageEffect effect)
    {
        var (others, warnings) = (_patterns.FindAll(pattern => pattern.Id != stage.Id), new List<string>());
        if (effect.Errors is > 0 and var errors)
            warnings.Add($"This stage drops errors: it matches {Amount.Of(errors, "line")} at that level or above.");
        if (Total(others).Lines is > 0 and var foreign)
            warnings.Add($"This stage also matches {Amount.Of(foreign, "line")} of other patterns.");
        if (effect.OutsideFilter > 0)
            warnings.Add($"This stage also matches {Amount.Of(effect.OutsideFilter, "line")} outside your filter.");
        if (effect.Orphans > 0)
        {
            warnings.Add("This stage matches only the first line of multi-line entries. It leaves "
                + $"{Amount.Of(effect.Orphans, "line")} behind, which can then appear as part of another entry. "
                + "To drop whole entries, first join their lines with stage.detect, and then use their new pattern.");
        }

        if (_patterns.Count == 0)
            warnings.Add("No matching line was seen, so the effect is unknown, also on errors.");
        return new StageAnswer(
            stage.ToAlloy(), stage.Reason, effect,
            [.. others.Take(LimitDefault).Select(pattern => Describe(pattern, effect.Bytes))], warnings, basis,
            Places.Find(_patterns.Find(pattern => pattern.Id == stage.Id), stage));
    }

    private (long Lines, long Bytes) Total(IEnumerable<Pattern> patterns) => patterns.Aggregate(
        (table.Other.Lines, table.Other.Bytes), (sum, one) => (sum.Lines + one.Lines, sum.Bytes + one.Bytes));

    private PatternAnswer Describe(Pattern pattern, long allBytes)
    {
        var example = new byte[pattern.Example.Length];
        return new PatternAnswer(
            pattern.Id, TemplateText.ToDisplay(pattern.Template), TemplateText.ToExpression(pattern.Template),
            pattern.Lines, pattern.Bytes, Divide(pattern.Bytes, allBytes), Divide(pattern.Lines, basis.Seconds),
            Divide(pattern.Bytes, basis.Seconds), LineLevels.NameOf(pattern.Level), pattern.Errors, pattern.Trend,
            pattern.PreviousLines, GetChange(pattern), pattern.Services,
            Encoding.UTF8.GetString(example, 0, TerminalEscapes.Strip(pattern.Example, example)));
    }

    private string GetChange(Pattern pattern)
    {
        // Compare only the stored lines, which the trend counts. Lines from a live sample have no earlier counts to
        // compare with.
        var lines = pattern.Trend.Sum(count => (double)count);
        if (previousSeconds == 0 || lines == 0) return "";
        // The earlier lines of a pattern may have been counted in the row "other". So a pattern without earlier lines
        // is new only if it now has more lines than "other" had in the preceding period.
        if (pattern.PreviousLines == 0) return lines > table.Other.PreviousLines ? "new" : "";
        return lines >= GrowingLinesMin
            && lines / basis.Seconds >= GrowthFactorMin * (pattern.PreviousLines / previousSeconds) ? "growing" : "";
    }

    private static double Divide(double part, double whole) => whole > 0 ? part / whole : 0;
}
