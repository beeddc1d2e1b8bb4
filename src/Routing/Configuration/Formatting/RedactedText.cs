using System.Text;
using Weir.Routing.Configuration.Diagnostics;
using Weir.Routing.Configuration.Syntax;

namespace Weir.Routing.Configuration.Formatting;

/// <summary>The text of a configuration file as it may be shown: each credential is three stars, all else stays on its
/// line.</summary>
public static class RedactedText
{
    private const string Mask = "***";

    public static string Of(SourceFile source)
    {
        if (source.IsSecret) return "";
        var text = source.Text.ToCharArray();
        var lines = source.LineOf(source.Text.Length);
        for (var line = 1; line <= lines; line++)
            SecretMask.Mask(source, line).CopyTo(text.AsSpan(source.LineStart(line)));
        // Each finds nothing in the other's language.
        HideValues(source, text);
        HideBlocks(source, lines, text);
        return WithoutLengths(source.Text, text);
    }

    /// <summary>As many stars as a password has letters would help to guess it.</summary>
    private static string WithoutLengths(string original, ReadOnlySpan<char> masked)
    {
        var shown = new StringBuilder(masked.Length);
        for (var start = 0; start < masked.Length;)
        {
            var stars = masked[start..].IndexOfAnyExcept('*');
            if (stars < 0) stars = masked.Length - start;
            var isMask = !masked.Slice(start, stars).SequenceEqual(original.AsSpan(start, stars));
            if (isMask) shown.Append(Mask);
            var next = masked[(start + stars)..].IndexOf('*');
            var end = next < 0 ? masked.Length : start + stars + next;
            shown.Append(masked[(isMask ? start + stars : start)..end]);
            start = end;
        }

        return shown.ToString();
    }

    /// <summary>A line's own mask does not see that the value of the line before it goes on.</summary>
    private static void HideValues(SourceFile source, Span<char> text)
    {
        var tree = Parser.Parse(source);
        var secrets = AttributesOf(tree.Body)
            .Where(attribute => attribute.Name == "body" || SecretMask.IsSecretName(attribute.Name)
                || JoinsHeaders(source, attribute))
            .Select(attribute => attribute.Value.Place).ToList();
        foreach (var token in tree.Tokens.Where(token => token.Kind is TokenKind.String or TokenKind.RawString))
        {
            if (secrets.Exists(value => token.Offset >= value.Offset && token.Offset + token.Length <= value.End
                && source.LineOf(token.Offset + token.Length) > value.Line))
                Hide(text.Slice(token.Offset + 1, Math.Max(0, token.Length - 2)));
        }
    }

    /// <summary>In a document that is joined from several strings, any of them can be a header.</summary>
    private static bool JoinsHeaders(SourceFile source, AttributeSyntax attribute) =>
        attribute.Value is BinarySyntax { Place: var value }
        && source.Text.AsSpan(value.Offset..value.End).Contains("headers:", StringComparison.Ordinal);

    private static IEnumerable<AttributeSyntax> AttributesOf(BodySyntax body) =>
        body.Attributes.Concat(body.Blocks.SelectMany(block => AttributesOf(block.Body)));

    /// <summary>In Promtail's YAML, <c>password: |</c> has its value on the deeper lines below.</summary>
    private static void HideBlocks(SourceFile source, int lines, Span<char> text)
    {
        var secretIndent = -1;
        for (var line = 1; line <= lines; line++)
        {
            var content = source.LineText(line);
            var indent = content.Length - content.TrimStart().Length;
            if (indent < content.Length && indent <= secretIndent) secretIndent = -1;
            if (secretIndent >= 0) Hide(text.Slice(source.LineStart(line) + indent, content.Length - indent));
            else if (content.TrimEnd("+- ") is [.., '|' or '>'] && content.IndexOf(':') is > 0 and var colon
                && SecretMask.IsSecretName(content[..colon].Trim())) secretIndent = content.IndexOfAnyExcept("- \t");
        }
    }

    private static void Hide(Span<char> text)
    {
        foreach (ref var letter in text)
            if (letter is not ('\r' or '\n')) letter = '*';
    }
}
