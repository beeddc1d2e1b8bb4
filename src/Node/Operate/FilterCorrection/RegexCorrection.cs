using System.Text.RegularExpressions;
using Weir.Routing.Expressions.Filters;
using Weir.Routing.Expressions.Patterns;

namespace Weir.Node.Operate.FilterCorrection;

/// <summary>Corrects terms that are written as regular expressions, such as <c>GET.*500</c>.</summary>
internal static partial class RegexCorrection
{
    private const string Reason = "A filter is not a regular expression.";

    public static async Task<FilterAdvice?> CorrectAsync(IReadOnlyList<string> typed, QueryCorrection queries)
    {
        var terms = typed.Select(CorrectField).ToList();
        var fields = terms.FindAll(term => FilterTerms.Read(term).Name.Length > 0);
        var texts = terms.Except(fields).Select(FilterTerms.Read).ToList();
        var patterns = texts.FindAll(IsPattern);
        if (patterns.Count == 0)
            return terms.SequenceEqual(typed) ? null : Create("A field needs =~ for a regular expression.", terms);
        // If the search also has field terms, split a pattern such as a.*b into the phrases "a" and "b" instead of
        // suggesting LogQL. The phrases match in any order, but the field terms stay exact, whereas a LogQL selector
        // can only approximate them.
        if ((fields.Count > 0 || queries.IsNarrowed) && patterns.TrueForAll(HasOnlyGaps))
            return Create($"{Reason} Search for its parts instead.", [.. terms.SelectMany(SplitAtGaps)]);
        var query = await queries.CreateAsync(fields, string.Join(' ', texts.Select(CreateStage)));
        if (query is null) return Create($"{Reason} For one, use LogQL, such as {{}} |~ \"(?i)failed.*root\".", []);
        return Create($"{Reason} For one, use LogQL.", [query]) with { IsQuery = true };
    }

    private static FilterAdvice Create(string reason, IReadOnlyList<string> terms) =>
        new(FilterAdvice.RegularExpression, reason, terms);

    private static bool IsPattern(TypedTerm term) => RegexSyntax().IsMatch(term.Value);

    private static string GetPattern(TypedTerm term) => term.Value is ['/', .. var inner, '/'] ? inner : term.Value;

    private static string[] ListParts(TypedTerm term) =>
        GetPattern(term).Split([".*", ".+"], StringSplitOptions.RemoveEmptyEntries);

    private static bool HasOnlyGaps(TypedTerm term) =>
        !term.IsNegated && ListParts(term).All(part => RegexLiteral.Of(part) == part);

    private static IEnumerable<string> SplitAtGaps(string text)
    {
        var term = FilterTerms.Read(text);
        return term.Name.Length == 0 && IsPattern(term) ? ListParts(term).Select(LogFilter.Quote) : [text];
    }

    private static string CorrectField(string text)
    {
        var term = FilterTerms.Read(text);
        if (term.Sign is not ("=" or "!=") || !IsPattern(term)) return text;
        return $"{(term.IsNegated ? "-" : "")}{term.Name}{term.Sign[0]}~{LogFilter.Quote(term.Value)}";
    }

    /// <summary>The line filter of LogQL for a word or a phrase.</summary>
    public static string CreateStage(TypedTerm term)
    {
        var pattern = RegexLiteral.Of(term.Value);
        if (IsPattern(term)) pattern = GetPattern(term);
        else if (!term.IsQuoted) pattern = string.Join('|', TextTerm.SplitAlternatives(term.Value).Select(WriteWord));
        if (!pattern.StartsWith("(?i)", StringComparison.Ordinal)) pattern = $"(?i){pattern}";
        return $"{(term.IsNegated ? "!~" : "|~")} {LogFilter.Quote(pattern)}";
    }

    private static string WriteWord(string word) => string.Join(@"\S*", word.Split('*').Select(RegexLiteral.Of));

    /// <summary>Matches only regex syntax that is rare in log lines. <c>[error]</c>, <c>$HOME</c> and <c>C:\data</c>
    /// count as text.</summary>
    [GeneratedRegex("""
        [.\])][*+] | ^\^ | .\$$ | ^\(\?i\) | ^\\b | \\[dsw](?![a-z]{3}) | \\[.\[(]
        | \[\^?(?:\w-\w)+\] | [\w\].]\{\d+,?\d*\} | \([^()|]+\|[^()]+\) | \d\.\.$ | \b\d+\[\d+\]
        """, RegexOptions.IgnorePatternWhitespace)]
    private static partial Regex RegexSyntax();
}
