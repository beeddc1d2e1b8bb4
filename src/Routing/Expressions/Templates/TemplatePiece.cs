namespace Weir.Routing.Expressions.Templates;

/// <summary>A part of a template's source: either literal text, or the tokens of an action.</summary>
/// <param name="Text">Null for an action.</param>
internal readonly record struct TemplatePiece(string? Text, List<TemplateToken> Action)
{
    /// <summary>Splits a template into text and actions. A dash at the edge of an action trims the adjacent white
    /// space.</summary>
    /// <exception cref="TemplateException">An action, comment or string is not closed, or an action has an invalid
    /// token.</exception>
    public static IReadOnlyList<TemplatePiece> Cut(string text)
    {
        var pieces = new List<TemplatePiece>();
        var trims = false;
        for (var at = 0; at <= text.Length;)
        {
            var open = text.IndexOf("{{", at, StringComparison.Ordinal);
            var plain = open < 0 ? text[at..] : text[at..open];
            if (trims) plain = plain.TrimStart();
            var start = open + 2;
            var trimsBefore = open >= 0 && start + 1 < text.Length && text[start] == '-'
                && char.IsWhiteSpace(text[start + 1]);
            if (trimsBefore)
            {
                plain = plain.TrimEnd();
                start++;
            }

            if (plain.Length > 0) pieces.Add(new TemplatePiece(plain, []));
            if (open < 0) break;
            var end = EndOf(text, start);
            trims = end - 1 > start && text[end - 1] == '-' && char.IsWhiteSpace(text[end - 2]);
            var inner = text[start..(trims ? end - 1 : end)].Trim();
            at = end + 2;
            if (inner.StartsWith("/*", StringComparison.Ordinal))
            {
                if (!inner.EndsWith("*/", StringComparison.Ordinal)) throw new TemplateException("unclosed comment");
                continue;
            }

            pieces.Add(new TemplatePiece(null, TemplateLexer.Read(inner)));
        }

        return pieces;
    }

    /// <summary>Finds the <c>}}</c> that closes an action, ignoring braces inside strings.</summary>
    private static int EndOf(string text, int at)
    {
        var isComment = text.AsSpan(at).TrimStart().StartsWith("/*");
        for (var quote = '\0'; at < text.Length; at++)
        {
            var unit = text[at];
            if (quote != '\0')
            {
                if (unit == '\\' && quote != '`') at++;
                else if (unit == quote) quote = '\0';
            }
            else if (!isComment && unit is '"' or '`' or '\'') quote = unit;
            else if (unit == '}' && at + 1 < text.Length && text[at + 1] == '}') return at;
        }

        throw new TemplateException("unclosed action");
    }
}
