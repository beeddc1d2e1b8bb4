using System.Text.RegularExpressions;

namespace Weir.Routing.Expressions.Json;

/// <summary>Finds keys such as <c>user-agent</c>, which JMESPath reads as arithmetic unless they are quoted.</summary>
internal static partial class UnquotedKeys
{
    /// <returns>The expression with those keys in quotes; null if it has none.</returns>
    public static string? Quote(string expression)
    {
        var quoted = QuotedOrKey().Replace(
            expression, match => match.Groups["key"].Success ? $"\"{match.Value}\"" : match.Value);
        return quoted == expression ? null : quoted;
    }

    [GeneratedRegex("""
        "(\\.|[^"\\])*"|'(\\.|[^'\\])*'|`(\\.|[^`\\])*`|\b(?<key>[A-Za-z_][A-Za-z0-9_]*([-/][A-Za-z0-9_]+)+)
        """, RegexOptions.ExplicitCapture)]
    private static partial Regex QuotedOrKey();
}
