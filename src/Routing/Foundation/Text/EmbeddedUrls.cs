using System.Text.RegularExpressions;

namespace Weir.Routing.Foundation.Text;

/// <summary>Finds addresses with a user or a query in text that is not known to be an address, such as a comment or
/// the value of a label, and hides what <see cref="DisplayUrl"/> hides. Best effort.</summary>
internal static partial class EmbeddedUrls
{
    public static string Redact(string text)
    {
        var hidden = new bool[text.Length];
        Mark(text, hidden);
        return DisplayUrl.Replace(text, hidden);
    }

    public static void Mark(ReadOnlySpan<char> text, Span<bool> hidden)
    {
        if (!text.ContainsAny('@', '=')) return;
        foreach (var match in Address().EnumerateMatches(text))
        {
            var address = text.Slice(match.Index, match.Length).TrimEnd("',]})");
            if (UserOrQuery().IsMatch(address) && !PatternSyntax().IsMatch(address))
                MarkTemplate(address.ToString(), hidden.Slice(match.Index, address.Length));
        }
    }

    /// <summary>Marks an address whose parts can be placeholders, as in <c>http://${HOST}:${PORT}/</c>.</summary>
    public static void MarkTemplate(string address, Span<bool> hidden)
    {
        // Replace each placeholder with zeros of the same length, which are valid in every part of an address.
        new DisplayUrl(Placeholder().Replace(address, match => new string('0', match.Length))).Mark(hidden);
        foreach (Match match in Placeholder().Matches(address))
        {
            var fallback = match.Groups["default"];
            if (fallback.Success) new DisplayUrl(fallback.Value).Mark(hidden.Slice(fallback.Index, fallback.Length));
        }
    }

    // Matches URLs, and addresses with a password or a query. An image such as nginx:1.27@sha256:4c0f… does not match.
    [GeneratedRegex("""
        (?: \b[a-z][a-z0-9+]{0,20}:// | \bhttps?(?::/|//)
          | (?<![^\s"'`=,\[({]) [\w.%+-]+:[^\s/"]{1,200}@(?:[\w.-]+|\[[\w:.]+\])(?::\d{1,5})?(?![\w.:-])
          | (?<![^\s"'`=,\[({]) [\w-]+[.:][\w.:/-]+[?&][\w-]+=
        ) [^\s"`]*
        """, RegexOptions.IgnorePatternWhitespace | RegexOptions.IgnoreCase)]
    private static partial Regex Address();

    [GeneratedRegex(@"@|[?&#][\w.%\[\]-]+=")]
    private static partial Regex UserOrQuery();

    [GeneratedRegex(@"\[\^.{1,9}\][+*]|\(\?P?<\w+>|\\[Swd][+*]|\(\.[+*]")]
    private static partial Regex PatternSyntax();

    [GeneratedRegex(@"\$\{\w+(?::?[-=](?<default>[^{}]*))?\}|\{\{[\w .|-]*\}\}|\$\(\w+\)|(?<=:)(?:\$\d|<[\w-]+>)")]
    private static partial Regex Placeholder();
}
