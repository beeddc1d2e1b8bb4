using System.Diagnostics;
using Weir.Routing.Configuration.Diagnostics;
using Weir.Routing.Configuration.Syntax;

namespace Weir.Routing.Configuration.Formatting;

/// <summary>Formats a file like <c>alloy fmt</c>: tabs, aligned equals signs and trailing comments, and at most one
/// blank line in a row. Apart from whitespace, it only adds or removes commas at the ends of lists and lines, drops
/// empty labels, and turns <c>#</c> comments into <c>//</c> comments. The content of comments and raw strings is kept,
/// except for carriage returns. Formatting is idempotent.</summary>
public static class Formatter
{
    // The limit on formatting passes. Several can be needed, because a comment after a call's last argument moves one
    // step per pass.
    private const int PassesMax = 6;

    /// <param name="diagnostics">Receives the syntax errors, including those that formatting fixes.</param>
    /// <returns>The formatted text, or null if the file has a syntax error.</returns>
    public static string? Format(SourceFile source, DiagnosticBag diagnostics)
    {
        var tree = Parser.Parse(source);
        diagnostics.AddRange(tree.Diagnostics);
        if (tree.HasErrors) return null;
        if (Format(tree, placesAll: false) is { } usual) return usual;
        var text = Format(tree, placesAll: true)
            ?? throw new UnreachableException($"{source.Name} changes each time it is formatted");
        return Format(Parser.Parse(new SourceFile(source.Name, text)), placesAll: false) ?? text;
    }

    /// <returns>Null if a moved comment would change the meaning of the file, or the text does not stabilise.</returns>
    private static string? Format(SyntaxTree tree, bool placesAll)
    {
        var before = "";
        var current = tree;
        for (var pass = 0; pass < PassesMax; pass++)
        {
            var text = SyntaxWriter.Write(current, placesAll);
            if (text == before) return text;
            before = text;
            current = Parser.Parse(new SourceFile(tree.Source.Name, text));
            if (current.HasErrors || !KindsOf(current).SequenceEqual(KindsOf(tree))) return null;
        }
        return null;
    }

    private static IEnumerable<TokenKind> KindsOf(SyntaxTree tree) => tree.Tokens.Select(token => token.Kind)
        .Where(kind => kind is not (TokenKind.Comma or TokenKind.Terminator or TokenKind.Comment));
}
