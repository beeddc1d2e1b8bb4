using System.Text;
using Weir.Routing.Configuration.Diagnostics;

namespace Weir.Routing.Configuration.Syntax;

/// <summary>Builds the syntax tree of a file. It recovers after an error, so that all errors are reported in one run,
/// at most one per line. It takes time linear in the length of the file.</summary>
public sealed class Parser : ExpressionParser
{
    private Parser(SourceFile source, IEnumerable<Token> tokens) : base(source, tokens)
    {
    }

    /// <summary>Parses a file. Mistakes are in the tree's diagnostics; the tree holds what could be
    /// understood.</summary>
    public static SyntaxTree Parse(SourceFile source)
    {
        var found = new DiagnosticBag();
        if (source.Text.Length > SourceFile.LengthMax)
        {
            found.Error(new SourcePlace(source, 0, 0), $"file is longer than {SourceFile.LengthMax} characters");
            var nothing = new BodySyntax(new SourcePlace(source, 0, 0), []);
            return new SyntaxTree(source, nothing, [new Token(TokenKind.EndOfFile, 0, 0)], found.Items);
        }
        var tokens = Lexer.Scan(source, found);
        var passed = 0; // index of the current token; offsets arrive in ascending order
        source.ReportDamage(found, offset =>
        {
            while (tokens[passed].End <= offset && passed < tokens.Count - 1) passed++;
            return tokens[passed].Kind == TokenKind.Comment ? tokens[passed].End : null;
        });
        var parser = new Parser(source, tokens);
        var body = parser.ParseFile();
        found.AddRange(parser.Diagnostics.Items);
        return new SyntaxTree(source, body, tokens, FirstOfEachLine(found));
    }

    // Keeps the first diagnostic of each line, because a mistake often makes the rest of its line look wrong too. An
    // error wins over a warning.
    private static List<Diagnostic> FirstOfEachLine(DiagnosticBag found)
    {
        var kept = new List<Diagnostic>();
        foreach (var diagnostic in found.Sorted())
        {
            if (kept.Count == 0 || kept[^1].Place.Line != diagnostic.Place.Line) kept.Add(diagnostic);
            else if (diagnostic.Severity > kept[^1].Severity) kept[^1] = diagnostic;
        }
        return kept;
    }

    private BodySyntax ParseFile()
    {
        var statements = new List<StatementSyntax>();
        while (Current.Kind != TokenKind.EndOfFile)
        {
            ParseStatements(statements);
            if (Current.Kind != TokenKind.CloseBrace) continue;
            Error(PlaceOf(Current), "unexpected \"}\"",
                "no block is open here: remove it, or look for a missing \"{\" above");
            Advance();
        }
        return new BodySyntax(new SourcePlace(Source, 0, Source.Text.Length), statements);
    }

    // Stops at a closing brace or the end of the file.
    private protected override void ParseStatements(List<StatementSyntax> statements)
    {
        while (true)
        {
            while (Current.Kind == TokenKind.Terminator) Advance();
            if (Current.Kind is TokenKind.CloseBrace or TokenKind.EndOfFile) return;
            if (ParseStatement() is { } statement) statements.Add(statement);
            if (Current.Kind is TokenKind.Terminator or TokenKind.CloseBrace or TokenKind.EndOfFile) continue;
            Unexpected("the end of the line", HintBehindStatement());
            SkipStatement();
        }
    }

    private string? HintBehindStatement()
    {
        var last = Last;
        return Current.Kind switch
        {
            TokenKind.Comma => "separate attributes with line breaks, not commas",
            TokenKind.Identifier when last.Kind is TokenKind.Number or TokenKind.Float && last.End == Current.Offset
                => $"a duration or size is a string: \"{TextOf(last)}{TextOf(Current)}\"",
            TokenKind.Identifier => "put each attribute and block on its own line",
            _ => null,
        };
    }

    private StatementSyntax? ParseStatement()
    {
        if (Current.Kind != TokenKind.Identifier)
        {
            Unexpected("an attribute or a block", HintForStatement());
            return RecoverBlock(PlaceOf(Current), "");
        }
        var first = Advance();
        var place = PlaceOf(first);
        var parts = new StringBuilder().Append(TextOf(first));
        while (TryTake(TokenKind.Dot))
        {
            if (Current.Kind != TokenKind.Identifier)
            {
                Unexpected("a name after \".\"");
                return RecoverBlock(place, parts.ToString());
            }
            place = place.To(PlaceOf(Current));
            parts.Append('.').Append(TextOf(Advance()));
        }
        var name = parts.ToString();
        return Current.Kind == TokenKind.Assign ? ParseAttribute(name, place) : ParseBlock(name, place);
    }

    private string? HintForStatement() => Current.Kind switch
    {
        TokenKind.String => "remove the quotes: attribute and block names are not quoted",
        TokenKind.Minus => "this looks like YAML: is it a Promtail configuration? then use --config.format=promtail",
        _ => null,
    };

    private AttributeSyntax ParseAttribute(string name, SourcePlace place)
    {
        if (name.Contains('.', StringComparison.Ordinal))
            Error(place, "an attribute name cannot contain \".\"", $"a block is written without \"=\": {name} {{ … }}");
        var assign = Advance();
        Assigned = new AssignedTo(name, PlaceOf(assign), Index);
        return new AttributeSyntax(name, place, ParseExpression());
    }

    private BlockSyntax? ParseBlock(string name, SourcePlace place)
    {
        LabelSyntax? label = null;
        if (Current.Kind is TokenKind.String or TokenKind.RawString)
        {
            label = ParseLabel(Advance());
        }
        else if (Current.Kind == TokenKind.Identifier && Peek(1).Kind == TokenKind.OpenBrace)
        {
            var text = TextOf(Current).ToString();
            Error(PlaceOf(Current), $"expected a label in quotes, got {Describe(Current)}", $"write \"{text}\"");
            label = new LabelSyntax(text, PlaceOf(Advance()));
        }
        if (Current.Kind == TokenKind.Terminator && Peek(1).Kind == TokenKind.OpenBrace)
        {
            Advance();
            Error(PlaceOf(Current), "expected \"{\" on the line of the block's name",
                "move it to the end of the line above");
        }
        if (Current.Kind == TokenKind.OpenBrace) return ParseBlockBody(name, place, label);
        Unexpected(label is null ? "\"=\" or \"{\"" : "\"{\"", HintBehindName());
        return RecoverBlock(place, name, label);
    }

    private string? HintBehindName() => Current.Kind switch
    {
        TokenKind.Minus => "a name consists of letters, digits and underscores",
        TokenKind.Terminator => "an attribute is written name = value, a block name { … }",
        TokenKind.String => "a block has one label at most",
        _ => null,
    };

    private LabelSyntax? ParseLabel(Token token)
    {
        var place = PlaceOf(token);
        var text = TextOf(token).Trim("\"'`").ToString();
        if (token.Kind == TokenKind.RawString)
            Error(place, "put the label in double quotes", $"write \"{text}\"");
        if (text.Length == 0) return null;
        if (!StringLiteral.IsIdentifier(text))
        {
            var valid = Identifier(text);
            Error(place, $"expected the label to be a valid identifier, got \"{Shorten(text)}\"",
                $"use letters, digits and underscores: \"{Shorten(valid)}\"");
            text = valid;
        }
        return new LabelSyntax(text, place);
    }

    private static string Identifier(string text)
    {
        var valid = string.Concat(text.Select(character => char.IsLetterOrDigit(character) ? character : '_'));
        return char.IsDigit(valid[0]) ? "_" + valid : valid;
    }

    private BlockSyntax ParseBlockBody(string name, SourcePlace namePlace, LabelSyntax? label)
    {
        var open = Advance();
        var statements = new List<StatementSyntax>();
        if (TryEnter()) ParseStatements(statements);
        Leave();
        var inside = new SourcePlace(Source, open.End, Math.Max(0, Current.Offset - open.End));
        if (Current.Kind == TokenKind.CloseBrace)
            return new BlockSyntax(name, namePlace, label, new BodySyntax(inside, statements), open, Advance());
        Error(namePlace, $"block {name} is not closed", "add the missing \"}\"");
        var nothing = new Token(TokenKind.CloseBrace, Current.Offset, 0);
        return new BlockSyntax(name, namePlace, label, new BodySyntax(inside, statements), open, nothing);
    }

    /// <summary>Recovers after an invalid block header. If the line still opens a block, its body is parsed, so that
    /// its errors are reported too and its closing brace is matched.</summary>
    private BlockSyntax? RecoverBlock(SourcePlace place, string name, LabelSyntax? label = null)
    {
        while (Current.Kind is not (TokenKind.Terminator or TokenKind.CloseBrace or TokenKind.EndOfFile))
        {
            if (Current.Kind == TokenKind.OpenBrace && EndsLine(Current)) return ParseBlockBody(name, place, label);
            if (IsOpening(Current.Kind))
            {
                SkipStatement();
                return null;
            }
            Advance();
        }
        return null;
    }

    private bool EndsLine(Token token)
    {
        var next = Peek(1);
        return next.Kind is TokenKind.EndOfFile or TokenKind.CloseBrace
            || Source.Text.AsSpan(token.End, next.Offset - token.End).Contains('\n');
    }
}
