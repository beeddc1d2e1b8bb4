using System.Text;
using System.Text.RegularExpressions;
using Weir.Routing.Configuration.Binding;
using Weir.Routing.Configuration.Diagnostics;
using Weir.Routing.Configuration.Syntax;
using Weir.Routing.Configuration.Values;
using Weir.Routing.Foundation.Text;

namespace Weir.Routing.Configuration.Redaction;

/// <summary>Marks the secret parts of Alloy literals: whole secrets, and credentials in URLs and embedded
/// documents.</summary>
/// <param name="nesting">The number of strings that the text is embedded in; null to hide embedded documents without
/// parsing them.</param>
internal sealed partial class AlloyStrings(MarkedText text, int? nesting)
{
    /// <returns>The value of an attribute; "" unless it is a string literal.</returns>
    public static string FindText(BodySyntax body, string name)
    {
        var value = body.Attributes.FirstOrDefault(attribute => attribute.Name == name)?.Value;
        return value is LiteralSyntax { Value: StringValue literal } ? literal.Text : "";
    }

    public void Hide(SourcePlace place) => text.Hide(place.Offset, place.End);

    public void Mark(LiteralSyntax literal, Scope scope)
    {
        if (literal.Value is BoolValue or NullValue) return;
        var content = GetContent(literal);
        if (scope.IsReadable) text.MarkPatterns(content.Offset, content.End);
        else if (scope.Kind == OptionKind.Url) text.MarkUrl(content.Offset, content.End);
        else if (scope.Kind is OptionKind.Yaml or OptionKind.Alloy && nesting is not null)
            MarkDocument(content, literal.Place.Text[0] != '`', scope.Kind == OptionKind.Yaml, nesting.Value + 1);
        else Hide(content);
    }

    /// <summary>Marks an address that is joined from parts, or formatted with them.</summary>
    /// <param name="isCertain">Whether the result is known to be an address. If false, it can be any text.</param>
    /// <returns>The parts that are not literals and lie in a hidden part of the address.</returns>
    public HashSet<ExpressionSyntax> MarkAddress(List<ExpressionSyntax> parts, LiteralSyntax? format, bool isCertain)
    {
        var pieces = format is null ? parts.ConvertAll(CreatePiece) : Interleave(GetContent(format), parts);
        var address = string.Concat(pieces.Select(piece => piece.Text));
        var flags = new bool[address.Length];
        if (isCertain) EmbeddedUrls.MarkTemplate(address, flags);
        else EmbeddedUrls.Mark(address, flags);

        var hidden = new HashSet<ExpressionSyntax>();
        var at = 0;
        foreach (var piece in pieces)
        {
            for (var i = 0; i < piece.Text.Length; i++)
            {
                if (!flags[at++]) continue;
                if (piece.Computed is null) text.Hide(piece.Offset + i, piece.Offset + i + 1);
                else hidden.Add(piece.Computed);
            }
        }

        return hidden;
    }

    private static List<Piece> Interleave(SourcePlace format, List<ExpressionSyntax> arguments)
    {
        var pieces = new List<Piece>();
        var template = format.Text.ToString();
        var from = 0;
        var used = 0;
        for (var verb = Verb().Match(template); verb.Success && used < arguments.Count; verb = verb.NextMatch())
        {
            pieces.Add(new Piece(template[from..verb.Index], format.Offset + from));
            pieces.Add(CreatePiece(arguments[used++]));
            from = verb.Index + verb.Length;
        }

        pieces.Add(new Piece(template[from..], format.Offset + from));
        // If an argument has no %s, %d or %v in the format, its position in the URL is unknown. Append it as a URL
        // fragment ("#0"), so that it is hidden.
        foreach (var argument in arguments.Skip(used)) pieces.Add(new Piece("#0", 0, argument));
        return pieces;
    }

    private static Piece CreatePiece(ExpressionSyntax part)
    {
        if (part is not LiteralSyntax literal) return new Piece("0", 0, part);
        var content = GetContent(literal);
        return new Piece(content.Text.ToString(), content.Offset);
    }

    private void MarkDocument(SourcePlace content, bool hasEscapes, bool isYaml, int depth)
    {
        var document = new StringBuilder();
        var ends = new List<int> { content.Offset };
        for (var at = content.Offset; at < content.End; ends.Add(at))
        {
            var character = text.Text[at++];
            if (hasEscapes && character == '\\' && at < content.End)
                character = text.Text[at++] switch { 'n' => '\n', 'r' => '\r', 't' => '\t', var other => other };
            document.Append(character);
        }

        var hidden = Redactor.FindHidden(document.ToString(), isYaml, depth);
        for (var i = 0; i < hidden.Length; i++)
            if (hidden[i]) text.Hide(ends[i], ends[i + 1]);
    }

    /// <summary>Returns the location of a literal without its quotes. The closing quote can be missing.</summary>
    private static SourcePlace GetContent(LiteralSyntax literal)
    {
        var place = literal.Place;
        if (literal.Value is not StringValue) return place;
        var quotes = place.Length > 1 && place.Text[^1] == place.Text[0] ? 2 : 1;
        return new SourcePlace(place.Source, place.Offset + 1, place.Length - quotes);
    }

    [GeneratedRegex("%[sdv]")]
    private static partial Regex Verb();

    /// <param name="Computed">The expression that the text stands in for; null for text from the file.</param>
    private readonly record struct Piece(string Text, int Offset, ExpressionSyntax? Computed = null);
}
