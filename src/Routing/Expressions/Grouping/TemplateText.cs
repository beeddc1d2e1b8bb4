using System.Globalization;
using System.Text;

namespace Weir.Routing.Expressions.Grouping;

/// <summary>Renders a template for people, for Loki's API, and as a regular expression.</summary>
internal static class TemplateText
{
    /// <summary>A longer expression is truncated, so that it fits into a filter and a URL.</summary>
    public const int ExpressionLengthMax = 1800;

    /// <summary>The length of the longest escape plus the final anchor.</summary>
    private const int EscapeLengthMax = 11;

    /// <summary>Stands for the wildcard of one URL path segment while an expression is built. It reuses the byte of
    /// <see cref="Template.Mark"/>, which has been removed by then.</summary>
    private const char SegmentWildcard = (char)Template.Mark;

    /// <summary>Renders a template for people, with <c>&lt;*&gt;</c> for each run of wildcards.</summary>
    public static string ToDisplay(byte[] template) => string.Join("<*>", SplitLiterals(Decode(template)));

    /// <summary>Renders a template in the syntax of LogQL's pattern filter, which cannot escape <c>&lt;</c>.</summary>
    /// <remarks>A LogQL placeholder cannot be empty, so an optional wildcard also covers a character next to it. A
    /// placeholder ends at the first occurrence of the next literal, so the last placeholder also covers the closing
    /// punctuation.</remarks>
    public static string ToLokiPattern(byte[] template)
    {
        var any = new Rune(Template.AnyWord);
        Rune[] runes = [.. Decode(template).Replace((char)Template.AnyText, (char)Template.AnyWord).EnumerateRunes()];
        var last = Array.LastIndexOf(runes, any);
        if (last >= 0 && !runes[last..].Any(Rune.IsLetter)) runes = runes[..(last + 1)];
        var covered = runes.Select((rune, i) => rune.Value == '<' || IsOptional(i + 1) || (i == 2 && IsOptional(0))
            ? any : rune);
        return string.Join("<_>", SplitLiterals(string.Concat(covered)));

        bool IsOptional(int at) => at + 1 < runes.Length && runes[at] == any && runes[at + 1] == any;
    }

    /// <summary>An RE2 expression that matches every line of the pattern. It contains no backtick or control
    /// character, so it is safe in a raw string and on a terminal.</summary>
    public static string ToExpression(byte[] template)
    {
        var expression = new StringBuilder("(?s)^");
        var previous = default(Rune);
        var segment = Encoding.UTF8.GetString(Template.AnySegment);
        var parts = Encoding.UTF8.GetString(template).Split((char)Template.Mark)
            .Select((part, i) => i % 2 == 1 && part == segment ? $"/{SegmentWildcard}" : part);
        foreach (var rune in string.Concat(parts).EnumerateRunes())
        {
            if (rune == previous && rune.Value is Template.AnyWord or Template.AnyText) continue;
            previous = rune;
            if (expression.Length > ExpressionLengthMax - EscapeLengthMax) return expression.ToString();
            expression.Append(rune.Value switch
            {
                Template.AnyWord => @"\S*",
                Template.AnyText => ".*",
                SegmentWildcard => "[^/ ]*",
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
