using System.Text.RegularExpressions;

namespace Weir.Routing.Foundation.Faults;

/// <summary>Splits a remedy into its steps, which are separated by semicolons outside commands, quotes and
/// parentheses.</summary>
internal static partial class RemedySyntax
{
    public const string Separator = "; ";

    /// <summary>Lists the steps of a remedy that exists only as text, such as one from another release or from an
    /// alert's annotation.</summary>
    public static IReadOnlyList<string> ListSteps(string? remedy) =>
        [.. Split(remedy ?? "").Where(step => step.Length > 0)];

    /// <summary>Splits a remedy into its steps. Empty steps are kept, so that joining the result gives the same
    /// text.</summary>
    public static IEnumerable<string> Split(string text)
    {
        var start = 0;
        foreach (var separator in Token().Matches(text).Where(token => token.Value == Separator))
        {
            yield return text[start..separator.Index];
            start = separator.Index + Separator.Length;
        }

        yield return text[start..];
    }

    [GeneratedRegex("""`[^`]*`|"[^"]*"|\([^()]*\)|; """)]
    private static partial Regex Token();
}
