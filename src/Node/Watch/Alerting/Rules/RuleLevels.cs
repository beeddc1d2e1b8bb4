using Weir.Routing.Expressions.Entries;
using Weir.Routing.Expressions.Filters;
using Weir.Routing.Expressions.LogQl;
using Weir.Routing.Foundation.Faults;
using Weir.Routing.Foundation.Text;

namespace Weir.Node.Watch.Alerting.Rules;

/// <summary>Finds misspelt levels, with which a valid rule never fires.</summary>
internal static class RuleLevels
{
    private static readonly string[] Names = [.. Enum.GetValues<LineLevel>().Select(LineLevels.NameOf)];

    /// <returns>A warning for a term that cannot match a level, and a note for a word that only resembles one.
    /// </returns>
    public static IEnumerable<Fault> Check(AlertRule rule)
    {
        var terms = rule.Expression.Counters.SelectMany(one => FindTerms(one.Spec.Text, one.Filter.Query is null));
        foreach (var (name, sign, value) in terms.Distinct())
        {
            var isComparison = sign[0] is '<' or '>';
            if (!isComparison && (value.Length == 0 || Names.Contains(value))) continue;
            var level = LineLevels.Parse(value);
            var meant = level != LineLevel.Unknown ? LineLevels.NameOf(level)
                : Suggestion.Closest(value, [.. Names, "warning"]);
            var isSuspect = isComparison || name == LineLevels.Detected;
            // A level of the user's own, such as audit, is no mistake.
            if (!isSuspect && (meant is null || level != LineLevel.Unknown)) continue;
            var fault = NotificationFaults.UnknownLevel.Create(rule.Name).With("term", name + sign + value)
                .With("meant", meant is null ? null : $"{(isComparison ? "level" : name)}{sign}{meant}");
            // Only a comparison gets a warning. Other terms get a note, because a pipeline can set detected_level to
            // any word.
            yield return isComparison ? fault : fault with { Level = FaultLevel.Note };
        }
    }

    private static List<(string Name, string Sign, string Value)> FindTerms(string text, bool isFilter)
    {
        if (isFilter)
        {
            var parser = new LogFilterParser(text);
            parser.Parse();
            return parser.UnknownLevels;
        }

        var terms = new List<(string, string, string)>();
        var tokens = LogQlLexer.Scan(text);
        var isAssignment = false;
        for (var i = 0; i < tokens.Count - 2; i++)
        {
            // In `| json level="lvl"`, the string is the name of a field.
            if (tokens[i].Is("|")) isAssignment = tokens[i + 1].Keyword is "json" or "logfmt" or "label_format";
            if (!isAssignment && tokens[i].Kind == LogQlTokenKind.Name && LineLevels.IsField(tokens[i].Text)
                && tokens[i + 1].Keyword is "=" or "!=" && tokens[i + 2].Kind == LogQlTokenKind.Text)
                terms.Add((tokens[i].Text, tokens[i + 1].Text, tokens[i + 2].Text));
        }

        return terms;
    }
}
