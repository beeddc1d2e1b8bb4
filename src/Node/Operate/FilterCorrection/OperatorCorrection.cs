using System.Text.RegularExpressions;

namespace Weir.Node.Operate.FilterCorrection;

/// <summary>Translates AND, OR and NOT, which a filter would search for as ordinary words.</summary>
internal static partial class OperatorCorrection
{
    private const string Reason = "AND, OR and NOT are searched as words.";

    /// <param name="ignoresCase">Whether lower-case <c>and</c> and <c>or</c> are operators too. NOT must always be
    /// upper case, because <c>not found</c> is ordinary text.</param>
    public static FilterAdvice? Correct(IReadOnlyList<string> terms, bool ignoresCase)
    {
        var corrected = new List<string>();
        for (var at = 0; at < terms.Count; at++)
        {
            var word = ignoresCase ? terms[at].ToUpperInvariant() : terms[at];
            var hasNext = at + 1 < terms.Count;
            var isBetween = hasNext && corrected.Count > 0;
            if (word == "OR" && isBetween)
            {
                var either = JoinAlternatives(corrected[^1], terms[++at]);
                if (either is null)
                    return new(FilterAdvice.Operator, $"{Reason} Write a|b for words, or name=a|b for one field.", []);
                corrected[^1] = either;
            }
            else if (terms[at] == "NOT" && hasNext) corrected.Add($"-{terms[++at]}");
            else if (word != "AND" || !isBetween) corrected.Add(terms[at]);
        }

        return corrected.Count == terms.Count ? null : new FilterAdvice(FilterAdvice.Operator, Reason, corrected);
    }

    /// <returns>One term that matches either of the two, or null if they cannot be combined.</returns>
    private static string? JoinAlternatives(string first, string second)
    {
        var left = Alternative().Match(first.Contains(')') ? first : GroupStart().Replace(first, ""));
        var right = Alternative().Match(second.Contains('(') ? second : second.TrimEnd(')'));
        var field = right.Groups[1].Value;
        var hasOneField = field.Length == 0 || field == left.Groups[1].Value;
        return left.Success && right.Success && hasOneField ? $"{left.Value}|{right.Groups[2].Value}" : null;
    }

    [GeneratedRegex(@"(?<=^|[=:])\(+")]
    private static partial Regex GroupStart();

    [GeneratedRegex("""^(?:([A-Za-z_@][\w.-]*)[=:])?([^-"`=<>~][^"`=<>~]*)$""")]
    private static partial Regex Alternative();
}
