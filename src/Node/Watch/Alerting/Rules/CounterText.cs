using System.Text.RegularExpressions;
using Weir.Routing.Expressions.LogQl;

namespace Weir.Node.Watch.Alerting.Rules;

/// <summary>Normalizes a counter's expression, so that spaces, comments, quotes, units and the order of matchers make
/// no difference. The result is only compared, never parsed.</summary>
internal static partial class CounterText
{
    public static string NormalizeFilter(string filter) => string.Join('\n', Term().Matches(filter));

    /// <param name="text">The source of <paramref name="range"/>.</param>
    public static string NormalizeRange(string text, RangeQuery range)
    {
        List<string> parts = [range.Function, $"{range.Range.Ticks} {range.Offset.Ticks}"];
        parts.AddRange(range.Lines.Selector.Matchers.Select(matcher => $"{matcher.Name} {matcher.Kind} {matcher.Value}")
            .Order(StringComparer.Ordinal));
        var tokens = LogQlLexer.Scan(text);
        var depth = 0;
        for (var i = tokens.FindIndex(token => token.Is("}")) + 1; i < tokens.Count - 1; i++)
        {
            var token = tokens[i];
            if (token.Is("[")) i += 2;
            else if (token.IsName("offset") && tokens[i + 1].Kind == LogQlTokenKind.Quantity) i++;
            else if (!token.Is(")") || depth > 0)
            {
                depth += token.Is("(") ? 1 : token.Is(")") ? -1 : 0;
                parts.Add($"{token.Kind} {token.Text}");
            }
        }

        return AlertRule.Hash(parts);
    }

    [GeneratedRegex("""(?:"(?:\\.|[^"\\])*"|`[^`]*`|\S)+""")]
    private static partial Regex Term();
}
