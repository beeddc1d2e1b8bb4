using Weir.Routing.Configuration.Binding;
using Weir.Routing.Configuration.Diagnostics;
using Weir.Routing.Configuration.Library;
using Weir.Routing.Configuration.Syntax;
using Weir.Routing.Configuration.Values;

namespace Weir.Routing.Configuration.Formatting;

/// <summary>Writes a file's statements, and decides which whitespace goes between their tokens.</summary>
/// <remarks>The layout is that of <c>alloy fmt</c>, so each formatter's check accepts the other's output.</remarks>
internal sealed class SyntaxWriter
{
    private readonly SourceFile _source;
    private readonly List<Token> _tokens; // without comments
    private readonly LayoutWriter _writer;
    private readonly bool _placesAll;

    private SyntaxWriter(SyntaxTree tree, bool placesAll)
    {
        _placesAll = placesAll;
        _source = tree.Source;
        _tokens = [.. tree.Tokens.Where(token => token.Kind != TokenKind.Comment)];
        _writer = new LayoutWriter(_source, [.. tree.Tokens.Where(token => token.Kind == TokenKind.Comment)]);
    }

    /// <param name="placesAll">Whether every token is written with its position in the source, so that each comment
    /// stays between the same tokens. If false, behaves like <c>alloy fmt</c>: parentheses and names after a dot are
    /// assumed to follow the previous token directly, so a comment in between moves after them.</param>
    public static string Write(SyntaxTree tree, bool placesAll)
    {
        var writer = new SyntaxWriter(tree, placesAll);
        writer.WriteStatements(tree.Body.Statements);
        return writer._writer.End() + "\n";
    }

    private bool IsOneLine(SourcePlace place) => place.Line == _source.LineOf(place.End);

    private bool IsSameLine(int offset, int other) => _source.LineOf(offset) == _source.LineOf(other);

    /// <summary>Sets the next token's source position if <c>placesAll</c> is set. Otherwise the token is assumed to
    /// follow the previous one directly.</summary>
    private LayoutWriter Near(int offset) => _placesAll ? _writer.At(offset) : _writer;

    private void WriteStatements(IReadOnlyList<StatementSyntax> statements)
    {
        for (var i = 0; i < statements.Count; i++)
        {
            var statement = statements[i];
            if (i > 0 && (statement is BlockSyntax
                || statement.Place.Line - _source.LineOf(statements[i - 1].Place.End) > 1)) _writer.Add(Gap.Break);
            if (statement is BlockSyntax block) WriteBlock(block);
            else WriteAttribute((AttributeSyntax)statement);
            _writer.Add(IsOneLine(statement.Place) ? Gap.Line : Gap.Break);
        }
    }

    private void WriteAttribute(AttributeSyntax attribute)
    {
        _writer.At(attribute.NamePlace.Offset).Write(attribute.Name).Add(Gap.Column).Write("=").Add(Gap.Blank);
        WriteExpression(attribute.Value);
    }

    private void WriteBlock(BlockSyntax block)
    {
        _writer.At(block.NamePlace.Offset).Write(block.Name);
        if (block.Label is { Text.Length: > 0 } label)
            _writer.Add(Gap.Blank).At(label.Place.Offset).Write(StringLiteral.Encode(label.Text));
        _writer.Add(Gap.Blank).At(block.Open.Offset).Write("{").Add(Gap.Indent);
        if (block.Body.Statements.Count == 0)
        {
            _writer.Add(Gap.Blank);
        }
        else
        {
            _writer.Add(Gap.Break);
            WriteStatements(block.Body.Statements);
        }
        _writer.Add(Gap.Unindent).At(block.Close.Offset).Write("}");
    }

    private void WriteExpression(ExpressionSyntax expression)
    {
        switch (expression)
        {
            case LiteralSyntax literal: WriteLiteral(literal); break;
            case IdentifierSyntax name: _writer.At(name.Place.Offset).Write(name.Name); break;
            case ArraySyntax array: WriteArray(array); break;
            case ObjectSyntax fields: WriteObject(fields); break;
            case CallSyntax call: WriteCall(call); break;
            case AccessSyntax access:
                WriteExpression(access.Target);
                Near(FirstTokenAt(access.Target.Place.End)).Write(".");
                Near(access.NamePlace.Offset).Write(access.Name);
                break;
            case IndexSyntax index:
                WriteExpression(index.Target);
                _writer.At(FirstTokenAt(index.Target.Place.End)).Write("[");
                WriteExpression(index.Index);
                _writer.At(index.Place.End - 1).Write("]");
                break;
            case UnarySyntax unary:
                _writer.At(unary.Place.Offset).Write(unary.Operator == TokenKind.Not ? "!" : "-");
                WriteExpression(unary.Operand);
                break;
            case BinarySyntax binary:
                WriteExpression(binary.Left);
                _writer.Add(Gap.Blank).At(binary.OperatorPlace.Offset)
                    .Write(binary.OperatorPlace.Text.ToString()).Add(Gap.Blank);
                WriteExpression(binary.Right);
                break;
            case ParenthesizedSyntax parenthesized:
                Near(parenthesized.Place.Offset).Write("(");
                WriteExpression(parenthesized.Inside);
                Near(parenthesized.Place.End - 1).Write(")");
                break;
        }
    }

    private void WriteLiteral(LiteralSyntax literal)
    {
        var text = literal.Place.Text.ToString().Replace("\r", "", StringComparison.Ordinal);
        _writer.At(literal.Place.Offset);
        if (char.IsAsciiDigit(text[^1])) _writer.WriteNumber(text);
        else _writer.Write(text);
    }

    private void WriteArray(ArraySyntax array)
    {
        var (elements, close) = (array.Elements, array.Place.End - 1);
        _writer.At(array.Place.Offset).Write("[");
        var before = array.Place.Offset;
        for (var i = 0; i < elements.Count; i++)
        {
            var isNewLine = !IsSameLine(before, elements[i].Place.Offset);
            if (isNewLine) _writer.Add(Gap.Indent, Gap.Break);
            else if (i > 0) _writer.Add(Gap.Blank);
            WriteExpression(elements[i]);
            if (i + 1 < elements.Count) _writer.Write(",");
            if (isNewLine) _writer.Add(Gap.Unindent);
            before = elements[i].Place.End;
        }

        // The indent applies to a comment after the last element.
        if (elements.Count > 0 && !IsSameLine(before, close))
            _writer.Write(",").Add(Gap.Indent, Gap.Break, Gap.Unindent);
        _writer.At(close).Write("]");
    }

    private void WriteObject(ObjectSyntax literal)
    {
        var (fields, close) = (literal.Fields, literal.Place.End - 1);
        _writer.At(literal.Place.Offset).Write("{").Add(Gap.Indent);
        var before = literal.Place.Offset;
        for (var i = 0; i < fields.Count; i++)
        {
            var field = fields[i];
            if (!IsSameLine(before, field.NamePlace.Offset))
                _writer.Add(i > 0 && IsOneLine(fields[i - 1].Value.Place) ? Gap.Line : Gap.Break);
            else if (i > 0)
                _writer.Add(Gap.Blank);
            // Written verbatim: escapes in a name are not decoded.
            _writer.At(field.NamePlace.Offset).Write(field.NamePlace.Text.ToString())
                .Add(Gap.Column).Write("=").Add(Gap.Blank);
            WriteExpression(field.Value);
            if (i + 1 < fields.Count) _writer.Write(",");
            before = field.NamePlace.End;
        }

        if (fields.Count > 0 && !IsSameLine(before, close)) _writer.Write(",").Add(Gap.Break);
        _writer.Add(Gap.Unindent).At(close).Write("}");
    }

    private void WriteCall(CallSyntax call)
    {
        var (arguments, close) = (call.Arguments, call.Place.End - 1);
        WriteExpression(call.Function);
        var before = FirstTokenAt(call.Function.Place.End);
        Near(before).Write("(");
        for (var i = 0; i < arguments.Count; i++)
        {
            var isNewLine = !IsSameLine(before, arguments[i].Place.Offset);
            if (isNewLine) _writer.Add(Gap.Break, Gap.Indent);
            WriteExpression(arguments[i]);
            if (i + 1 < arguments.Count) _writer.Write(",").Add(Gap.Blank);
            if (isNewLine) _writer.Add(Gap.Unindent);
            before = arguments[i].Place.End;
        }

        if (arguments.Count > 0 && !IsSameLine(before, close)) _writer.Write(",").Add(Gap.Break);
        Near(close).Write(")");
    }

    private int FirstTokenAt(int offset)
    {
        var (low, high) = (0, _tokens.Count - 1);
        while (low < high)
        {
            var middle = (low + high) / 2;
            if (_tokens[middle].Offset < offset) low = middle + 1;
            else high = middle;
        }
        return _tokens[low].Offset;
    }
}
