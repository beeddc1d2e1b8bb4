using System.Text.RegularExpressions;
using Weir.Routing.Expressions.Filters;
using Weir.Routing.Expressions.LogQl;

namespace Weir.Node.Operate.FilterCorrection;

/// <param name="Name">The field name. For a word or a phrase, both the name and the sign are empty.</param>
/// <param name="Value">The value without its quotes.</param>
internal sealed record TypedTerm(bool IsNegated, string Name, string Sign, string Value, bool IsQuoted);

/// <summary>Reads and writes terms as text. Unlike the parser, it accepts an invalid filter.</summary>
internal static partial class FilterTerms
{
    public static List<string> Split(string filter) => [.. Term().Matches(filter).Select(term => term.Value)];

    public static TypedTerm Read(string term)
    {
        var parts = Parts().Match(term).Groups;
        var value = parts[4].Value;
        var isQuoted = value is ['"', .., '"'] or ['`', .., '`'];
        if (isQuoted) value = value[0] == '"' ? Escape().Replace(value[1..^1], "$1") : value[1..^1];
        return new TypedTerm(parts[1].Length > 0, parts[2].Value, parts[3].Value, value, isQuoted);
    }

    public static string Create(string name, string value) =>
        IsWord(value) ? $"{name}={value}" : $"{name}={LogFilter.Quote(value)}";

    public static bool IsWord(string term) => term.Length > 0
        && term.All(letter => char.IsLetterOrDigit(letter) || letter is '-' or '_' or '.' or '/' or '@');

    /// <returns>Null if the filter is invalid.</returns>
    public static LogFilter? TryParse(string filter)
    {
        try
        {
            return LogFilter.ParseSearch(filter);
        }
        catch (LogQlException)
        {
            return null;
        }
    }

    [GeneratedRegex("""(?:"(?:[^"\\]|\\.)*"|`[^`]*`|\S)+""")]
    private static partial Regex Term();

    [GeneratedRegex(@"^(-?)(?:([A-Za-z_@][\w.-]*)(!=|!~|=~|=|[<>]=?))?(.*)", RegexOptions.Singleline)]
    private static partial Regex Parts();

    [GeneratedRegex("""\\(["\\])""")]
    private static partial Regex Escape();
}
