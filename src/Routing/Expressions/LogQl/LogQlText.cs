using System.Text;
using Weir.Routing.Expressions.Templates;

namespace Weir.Routing.Expressions.LogQl;

/// <summary>Formats a LogQL query on one line, with uniform spacing and without its comments.</summary>
internal static class LogQlText
{
    /// <exception cref="LogQlException">The query is invalid or not supported.</exception>
    public static string Format(string query)
    {
        LogQlParser.Parse(query);
        var (text, isInSelector) = (new StringBuilder(), false);
        var tokens = LogQlLexer.Scan(query);
        for (var i = 0; i < tokens.Count - 1; i++)
        {
            var token = tokens[i];
            isInSelector = token.Is("{") || (isInSelector && !token.Is("}"));
            var isSigned = token.Kind == LogQlTokenKind.Quantity && tokens[i - 1].Is("-");
            if (i > 0 && !isSigned && HasBlank(tokens[i - 1], token, isInSelector)) text.Append(' ');
            text.Append(token.Kind == LogQlTokenKind.Text ? Quote(token.Text) : token.Text);
        }

        return text.ToString();
    }

    private static bool HasBlank(LogQlToken before, LogQlToken token, bool isInSelector)
    {
        if (before.Is("(") || before.Is("[") || before.Is("{") || before.Is("=") || before.Is("=~")) return false;
        if (token.Is(")") || token.Is("[") || token.Is("]") || token.Is("}") || token.Is(",")) return false;
        if (token.Is("=") || token.Is("=~")) return false;
        if (token.Is("(")) return before.Kind != LogQlTokenKind.Name || before.Keyword
            is "by" or "without" or "and" or "or" or "unless" or "bool" or "on" or "ignoring";
        return !isInSelector || token.Is("{") || before.Is(",");
    }

    private static string Quote(string text) => text.AsSpan().ContainsAny('\\', '"') && !text.Contains('`')
        ? $"`{text}`" : TemplateFormat.Quote(text);
}
