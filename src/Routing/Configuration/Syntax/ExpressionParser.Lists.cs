using Weir.Routing.Configuration.Diagnostics;
using Weir.Routing.Configuration.Values;

namespace Weir.Routing.Configuration.Syntax;

public abstract partial class ExpressionParser
{
    /// <summary>The attribute whose value is being parsed. If the value is an object literal, it may be a block that
    /// was written with "=".</summary>
    private protected sealed record AssignedTo(string Name, SourcePlace AssignPlace, int ValueIndex)
    {
        public string Hint => $"a block is written without \"=\": {Name} {{ … }}";
    }

    private List<ExpressionSyntax> ParseList(Token open, TokenKind close)
    {
        var elements = new List<ExpressionSyntax>();
        while (!TryTake(close))
        {
            var before = Index;
            elements.Add(ParseExpression());
            switch (Separate(open, close, StartsExpression, "separate list elements with commas"))
            {
                case Separator.Comma: break;
                case Separator.End: return elements;
                case Separator.Missing:
                    Error(MissingCommaPlace(), "missing ',' in list", MissingCommaHint(close));
                    break;
                case Separator.LineEnd:
                    MissingComma(MissingCommaPlace(), "list", MissingCommaHint(close));
                    break;
            }
            if (Index == before) Advance();
        }
        return elements;
    }

    private ExpressionSyntax ParseObject(AssignedTo? assigned)
    {
        var open = Advance();
        var fields = new List<ObjectFieldSyntax>();
        var missing = new List<MissingAt>();
        var isBlock = !TryEnter() || !ParseFields(open, fields, missing, assigned);
        Leave();
        var place = PlaceOf(open).To(BehindLast());
        if (isBlock) return new WrongSyntax(place);
        ReportMissingCommas(fields.Count, missing, assigned);
        var height = 1;
        foreach (var field in fields) height = Math.Max(height, field.Value.Height + 1);
        return Checked(new ObjectSyntax(place, fields, height));
    }

    /// <returns>False if the object turned out to be the body of a block, which has then been parsed to its
    /// end.</returns>
    private bool ParseFields(
        Token open, List<ObjectFieldSyntax> fields, List<MissingAt> missing, AssignedTo? assigned)
    {
        while (!TryTake(TokenKind.CloseBrace))
        {
            var before = Index;
            if (BlockAhead(Index))
            {
                if (assigned is null) Error(PlaceOf(Current), "cannot use a block as an expression");
                else Error(assigned.AssignPlace, "cannot use a block as an expression", assigned.Hint);
                ParseStatements([]);
                TryTake(TokenKind.CloseBrace);
                return false;
            }
            if (ParseField() is { } field) fields.Add(field);
            var separator = Separate(
                open, TokenKind.CloseBrace, StartsField, "separate object fields with commas");
            if (separator == Separator.End) return true;
            if (separator != Separator.Comma)
                missing.Add(new MissingAt(
                    MissingCommaPlace(), MissingCommaHint(TokenKind.CloseBrace), separator == Separator.LineEnd));
            if (Index == before) Advance();
        }
        return true;
    }

    private ObjectFieldSyntax? ParseField()
    {
        var token = Current;
        if (!StartsField(Index))
        {
            Unexpected("a field name");
            return null;
        }
        Advance();
        var name = token.Kind == TokenKind.Identifier ? TextOf(token).ToString() : Unquoted(TextOf(token));
        if (Current.Kind is not (TokenKind.Assign or TokenKind.Illegal))
        {
            Unexpected("\"=\" after the field name",
                Current.Kind == TokenKind.Dot ? $"put names with other characters in quotes: \"{name}.…\"" : null);
            return null;
        }
        Advance(); // an illegal ":" has been reported by the lexer
        return new ObjectFieldSyntax(name, PlaceOf(token), ParseExpression());
    }

    // As in Alloy, escape sequences in a field's name are not decoded.
    private static string Unquoted(ReadOnlySpan<char> text) =>
        (text.Length > 1 && text[^1] == text[0] ? text[1..^1] : text[1..]).ToString();

    // If all commas are missing, that is one mistake, and the object is probably meant as a block.
    private void ReportMissingCommas(int fields, List<MissingAt> missing, AssignedTo? assigned)
    {
        var all = missing.Count > 1 && missing.Count >= fields - 1;
        var shown = all ? [missing.Find(one => !one.EndsLine) ?? missing[0]] : missing;
        foreach (var (place, hint, endsLine) in shown)
        {
            var text = all ? "separate object fields with commas" : hint;
            if (endsLine) MissingComma(place, "object", text);
            else
                Error(place, "missing ',' in object",
                    assigned is null ? text : $"{text}; if \"{assigned.Name}\" is a block, remove the \"=\"");
        }
    }

    private sealed record MissingAt(SourcePlace Place, string Hint, bool EndsLine);

    private enum Separator
    {
        Comma,

        /// <summary>A line ends where a comma belongs.</summary>
        LineEnd,

        Missing,
        End,
    }

    /// <summary>Reads the separator after an element. End means that the closing bracket was consumed, or is missing
    /// and has been reported.</summary>
    private Separator Separate(Token open, TokenKind close, Func<int, bool> startsElement, string hint)
    {
        if (TryTake(TokenKind.Comma)) return Separator.Comma;
        if (TryTake(close)) return Separator.End;
        if (Current.Kind == TokenKind.Terminator)
        {
            if (Peek(1).Kind == close || startsElement(Index + 1))
            {
                Advance();
                return Separator.LineEnd;
            }
            if (!Unclosed(1))
            {
                Advance();
                return Skip(open, close, hint);
            }
        }
        else if (startsElement(Index))
        {
            return Separator.Missing;
        }
        else if (!Unclosed(0))
        {
            return Skip(open, close, hint);
        }
        Error(PlaceOf(open), $"\"{TextOf(open)}\" is not closed", $"add the missing \"{Closing(close)}\"");
        return Separator.End;
    }

    private bool Unclosed(int ahead) =>
        Peek(ahead).Kind is TokenKind.EndOfFile or TokenKind.Identifier or TokenKind.CloseBrace or TokenKind.Terminator;

    // After a token that is neither an element nor a separator, skip to where the list can continue.
    private Separator Skip(Token open, TokenKind close, string hint)
    {
        Unexpected($"\",\" or \"{Closing(close)}\"", hint);
        for (var depth = 0; Current.Kind != TokenKind.EndOfFile; Advance())
        {
            if (depth == 0 && TryTake(TokenKind.Comma)) return Separator.Comma;
            if (depth == 0 && TryTake(close)) return Separator.End;
            if (depth == 0 && Current.Kind is TokenKind.Terminator or TokenKind.CloseBrace) return Separator.End;
            if (IsOpening(Current.Kind)) depth++;
            if (IsClosing(Current.Kind) && depth > 0) depth--;
        }
        Error(PlaceOf(open), $"\"{TextOf(open)}\" is not closed", $"add the missing \"{Closing(close)}\"");
        return Separator.End;
    }
}
