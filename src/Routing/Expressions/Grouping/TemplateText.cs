using System.Globalization;
using System.Text;

namespace Weir.Routing.Expressions.Grouping;

/// <summary>Renders a template for people, for Loki's API, and as a regular expression.</summary>
internal static class TemplateText
{
    /// <summary>A longer expression loses its end, so that it fits into a filter and a URL.</summary>
    public const int ExpressionLengthMax = 1800;

    /// <summary>The longest escape, and the final anchor.</summary>
    private const int EscapeLengthMax = 11;

    /// <summary>With <c>&lt;*&gt;</c> for each run of wildcards.</summary>
    public static string ToDisplay(byte[] template) => string.Join("<*>", SplitLiterals(Decode(template)));

    /// <summary>In the syntax of LogQL's pattern filter, which cannot escape <c>&lt;</c>.</summary>
    public static string ToLokiPattern(byte[] template) =>
        string.Join("<_>", SplitLiterals(Decode(template).Replace('<', (char)Template.AnyWord)));

    /// <summary>An RE2 expression that matches every line of the pattern. It contains no backtick or control
    /// character, so it is safe in a raw string and on a terminal.</summary>
    public static string ToExpression(byte[] template)
    {
        var expression = new StringBuilder("(?s)^");
        foreach (var rune in Decode(template).EnumerateRunes())
        {
            if (expression.Length > ExpressionLengthMax - EscapeLengthMax) return expression.ToString();
            expression.Append(rune.Value switch
            {
                Template.AnyWord => @"\S*",
                Template.AnyText => ".*",
                < 0x80 when @"\.+*?()|[]{}^$".Contains((char)rune.Value, StringComparison.Ordinal) => $"\\{rune}",
                >= ' ' and <= '~' and not '`' => rune.ToString(),
                _ when Rune.IsLetter(rune) => rune.ToString(),
                _ => string.Create(CultureInfo.InvariantCulture, $"\\x{{{rune.Value:x}}}"),
            });
        }

        return expression.Append('$').ToString();
    }

    private static string Decode(byte[] template) =>
        Encoding.UTF8.GetString(Template.Demote(template.AsSpan().ToArray(), ulong.MaxValue));

    private static IEnumerable<string> SplitLiterals(string text)
    {
        var parts = text.Split((char)Template.AnyWord, (char)Template.AnyText);
        return parts.Where((part, i) => i == 0 || i == parts.Length - 1 || part.AsSpan().ContainsAnyExcept(' '));
    }
}
