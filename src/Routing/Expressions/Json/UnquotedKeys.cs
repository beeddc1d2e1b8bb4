using System.Text.RegularExpressions;

namespace Weir.Routing.Expressions.Json;

/// <summary>Finds keys such as <c>user-agent</c> or <c>@timestamp</c>, which JMESPath reads as keys only if they are
/// quoted.</summary>
internal static partial class UnquotedKeys
{
    /// <returns>The expression with those keys in quotes; null if it has none.</returns>
    public static string? Quote(string expression)
    {
        var quoted = QuotedOrKey().Replace(
            expression, match => match.Groups["key"].Success ? $"\"{match.Value}\"" : match.Value);
        return quoted == expression ? null : quoted;
    }

    /// <summary>Whether the whole expression may be meant as one key with dots, such as
    /// <c>app.kubernetes.io/name</c>.</summary>
    public static bool MayBeDottedKey(string expression) => DottedKey().IsMatch(expression);

    /// <summary>Writes a path of keys as an expression.</summary>
    public static string Write(IEnumerable<string> keys) =>
        string.Join('.', keys.Select(key => PlainKey().IsMatch(key) ? key : $"\"{key}\""));

    [GeneratedRegex("""
        "(\\.|[^"\\])*"|'(\\.|[^'\\])*'|`(\\.|[^`\\])*`|(?<key>@[A-Za-z_][-\w]*|\b[A-Za-z_]\w*([-/]\w+)+)
        """, RegexOptions.ExplicitCapture)]
    private static partial Regex QuotedOrKey();

    [GeneratedRegex(@"^[-/@\w]+(\.[-/@\w]+)+\z")]
    private static partial Regex DottedKey();

    [GeneratedRegex(@"^[A-Za-z_][A-Za-z0-9_]*\z")]
    private static partial Regex PlainKey();
}
