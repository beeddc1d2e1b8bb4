using Weir.Routing.Configuration.Diagnostics;

namespace Weir.Routing.Configuration.Syntax;

/// <summary>The base of the parser: the tokens of a file, the current position, and the errors found so far.</summary>
public abstract class TokenReader
{
    /// <summary>
    /// Deepest nesting of blocks and expressions, and longest chain of operators. Real files stay below 20;
    /// the limit keeps a hostile one from overflowing the stack.
    /// </summary>
    public const int NestingMax = 250;

    private readonly List<Token> _tokens;
    private int _depth;
    private bool _gaveUp;

    private protected TokenReader(SourceFile source, IEnumerable<Token> tokens)
    {
        Source = source;
        _tokens = [.. tokens.Where(token => token.Kind != TokenKind.Comment)];
    }

    private protected SourceFile Source { get; }

    private protected DiagnosticBag Diagnostics { get; } = new();

    private protected int Index { get; private set; }

    private protected Token Current => _tokens[Index];

    private protected Token Last => _tokens[Math.Max(0, Index - 1)];

    private protected Token Peek(int ahead) => _tokens[Math.Min(Index + ahead, _tokens.Count - 1)];

    private protected Token Advance()
    {
        var token = Current;
        if (Index < _tokens.Count - 1) Index++;
        return token;
    }

    private protected bool TryTake(TokenKind kind)
    {
        if (Current.Kind != kind) return false;
        Advance();
        return true;
    }

    private protected SourcePlace PlaceOf(Token token) => new(Source, token.Offset, token.Length);

    private protected ReadOnlySpan<char> TextOf(Token token) => Source.Text.AsSpan(token.Offset, token.Length);

    /// <summary>Returns the position just after the last consumed token, where a missing comma or bracket
    /// belongs.</summary>
    private protected SourcePlace BehindLast() => new(Source, Index == 0 ? 0 : _tokens[Index - 1].End, 0);

    private protected void Error(SourcePlace place, string message, string? hint = null)
    {
        if (!_gaveUp) Diagnostics.Error(place, message, hint);
    }

    // A line end separates elements as clearly as a comma does, so this is only a warning.
    private protected void MissingComma(SourcePlace place, string list, string hint)
    {
        if (!_gaveUp)
            Diagnostics.Warning(place, $"missing ',' in {list}", $"{hint}; weir fmt -w adds it", "missing-comma");
    }

    // Reports an unexpected token, unless it is illegal: the lexer has reported those with a better message.
    private protected void Unexpected(string expected, string? hint = null)
    {
        if (Current.Kind != TokenKind.Illegal)
            Error(PlaceOf(Current), $"expected {expected}, got {Describe(Current)}", hint);
    }

    /// <summary>Enters a nesting level. Call <see cref="Leave"/> afterwards, even if this fails.</summary>
    private protected bool TryEnter()
    {
        if (++_depth <= NestingMax) return true;
        GiveUp(PlaceOf(Current));
        return false;
    }

    private protected void Leave() => _depth--;

    private void GiveUp(SourcePlace place)
    {
        Error(place, $"nested more than {NestingMax} levels deep", "split the expression or block");
        _gaveUp = true;
        Index = _tokens.Count - 1;
    }

    private protected T Checked<T>(T expression) where T : ExpressionSyntax
    {
        if (expression.Height > NestingMax && !_gaveUp) GiveUp(expression.Place);
        return expression;
    }

    /// <summary>Skips the rest of a statement that is not understood, brackets in it included.</summary>
    private protected void SkipStatement()
    {
        for (var open = 0; Current.Kind != TokenKind.EndOfFile; Advance())
        {
            if (open == 0 && Current.Kind is TokenKind.Terminator or TokenKind.CloseBrace) return;
            if (IsOpening(Current.Kind)) open++;
            if (IsClosing(Current.Kind) && open > 0) open--;
        }
    }

    private protected static bool IsOpening(TokenKind kind) =>
        kind is TokenKind.OpenBrace or TokenKind.OpenBracket or TokenKind.OpenParenthesis;

    private protected static bool IsClosing(TokenKind kind) =>
        kind is TokenKind.CloseBrace or TokenKind.CloseBracket or TokenKind.CloseParenthesis;

    private protected string Describe(Token token) => token.Kind switch
    {
        TokenKind.EndOfFile => "the end of the file",
        TokenKind.Terminator => "the end of the line",
        // A very long name is left out of the message, because it may be part of a private key.
        TokenKind.Identifier when token.Length > 32 => "a long name",
        TokenKind.Identifier => $"name {TextOf(token)}",
        TokenKind.Number or TokenKind.Float => $"number {Shorten(TextOf(token))}",
        TokenKind.String or TokenKind.RawString => "a string",
        _ => $"\"{Shorten(TextOf(token))}\"",
    };

    private protected static string Shorten(ReadOnlySpan<char> text) =>
        text.Length <= 40 ? text.ToString() : $"{text[..40]}…";

    private protected static string Closing(TokenKind close) => close switch
    {
        TokenKind.CloseBrace => "}",
        TokenKind.CloseBracket => "]",
        _ => ")",
    };

    // Returns the position after the last token that is not a terminator.
    private protected SourcePlace MissingCommaPlace()
    {
        var last = Index - 1;
        while (last > 0 && _tokens[last].Kind == TokenKind.Terminator) last--;
        return new SourcePlace(Source, _tokens[last].End, 0);
    }

    private protected string MissingCommaHint(TokenKind close) => Current.Kind == close
        ? $"a comma must follow the last element when \"{Closing(close)}\" is on its own line"
        : "add a comma";

    private protected bool StartsExpression(int index)
    {
        var kind = _tokens[index].Kind;
        if (kind == TokenKind.Identifier)
            return !BlockAhead(index) && _tokens[Math.Min(index + 1, _tokens.Count - 1)].Kind != TokenKind.Assign;
        return kind is TokenKind.Number or TokenKind.Float or TokenKind.String or TokenKind.RawString or TokenKind.Bool
            or TokenKind.Null or TokenKind.OpenBrace or TokenKind.OpenBracket or TokenKind.Not or TokenKind.Illegal;
    }

    private protected bool StartsField(int index) =>
        _tokens[index].Kind is TokenKind.Identifier or TokenKind.String or TokenKind.RawString;

    /// <summary>Whether a block header begins here: names with dots, perhaps a label, an opening brace.</summary>
    private protected bool BlockAhead(int index)
    {
        if (_tokens[index].Kind != TokenKind.Identifier) return false;
        index++;
        while (_tokens[index].Kind == TokenKind.Dot && _tokens[index + 1].Kind == TokenKind.Identifier) index += 2;
        if (_tokens[index].Kind == TokenKind.String) index++;
        return _tokens[index].Kind == TokenKind.OpenBrace;
    }
}
