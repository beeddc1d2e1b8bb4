using Weir.Routing.Configuration.Diagnostics;
using Weir.Routing.Configuration.Library;
using Weir.Routing.Configuration.Values;

namespace Weir.Routing.Configuration.Syntax;

/// <summary>An expression.</summary>
/// <param name="place">The expression's location.</param>
/// <param name="height">The height of the expression tree. A height above <see cref="Parser.NestingMax"/> is a syntax
/// error.</param>
public abstract class ExpressionSyntax(SourcePlace place, int height)
{
    /// <summary>The expression's location in the file.</summary>
    public SourcePlace Place => place;

    /// <summary>The height of the expression tree, which is the stack depth of a recursive walk.</summary>
    public int Height => height;

    /// <summary>The direct subexpressions, in file order.</summary>
    public virtual IEnumerable<ExpressionSyntax> Children => [];
}

/// <summary>A number, string, bool or null.</summary>
public sealed class LiteralSyntax(SourcePlace place, Value value) : ExpressionSyntax(place, 1)
{
    /// <summary>The decoded value.</summary>
    public Value Value => value;
}

/// <summary>A name.</summary>
public sealed class IdentifierSyntax(SourcePlace place, string name) : ExpressionSyntax(place, 1)
{
    public string Name => name;
}

/// <summary><c>[a, b]</c></summary>
public sealed class ArraySyntax(SourcePlace place, IReadOnlyList<ExpressionSyntax> elements, int height)
    : ExpressionSyntax(place, height)
{
    /// <summary>The elements, in file order.</summary>
    public IReadOnlyList<ExpressionSyntax> Elements => elements;

    /// <inheritdoc/>
    public override IEnumerable<ExpressionSyntax> Children => elements;
}

/// <summary>A field of an object literal.</summary>
/// <param name="Name">The field's name, without quotes.</param>
/// <param name="NamePlace">The location of the name, including any quotes.</param>
/// <param name="Value">The expression after the equals sign.</param>
public sealed record ObjectFieldSyntax(string Name, SourcePlace NamePlace, ExpressionSyntax Value);

/// <summary><c>{a = 1, "b" = 2}</c></summary>
public sealed class ObjectSyntax(SourcePlace place, IReadOnlyList<ObjectFieldSyntax> fields, int height)
    : ExpressionSyntax(place, height)
{
    /// <summary>The fields in file order. Of two with the same name, the last one wins.</summary>
    public IReadOnlyList<ObjectFieldSyntax> Fields => fields;

    /// <inheritdoc/>
    public override IEnumerable<ExpressionSyntax> Children => fields.Select(one => one.Value);
}

/// <summary><c>target.name</c></summary>
public sealed class AccessSyntax(ExpressionSyntax target, string name, SourcePlace namePlace)
    : ExpressionSyntax(target.Place.To(namePlace), target.Height + 1)
{
    /// <summary>The expression before the dot.</summary>
    public ExpressionSyntax Target => target;

    /// <summary>The field name after the dot.</summary>
    public string Name => name;

    /// <summary>The location of the field name.</summary>
    public SourcePlace NamePlace => namePlace;

    /// <inheritdoc/>
    public override IEnumerable<ExpressionSyntax> Children => [target];
}

/// <summary><c>target[index]</c></summary>
public sealed class IndexSyntax(SourcePlace place, ExpressionSyntax target, ExpressionSyntax index)
    : ExpressionSyntax(place, Math.Max(target.Height, index.Height) + 1)
{
    /// <summary>An array or object.</summary>
    public ExpressionSyntax Target => target;

    /// <summary>A number or string.</summary>
    public ExpressionSyntax Index => index;

    /// <inheritdoc/>
    public override IEnumerable<ExpressionSyntax> Children => [target, index];
}

/// <summary><c>function(a, b)</c></summary>
public sealed class CallSyntax(
    SourcePlace place, ExpressionSyntax function, IReadOnlyList<ExpressionSyntax> arguments, int height)
    : ExpressionSyntax(place, height)
{
    /// <summary>The expression that is called.</summary>
    public ExpressionSyntax Function => function;

    /// <summary>The arguments, in file order.</summary>
    public IReadOnlyList<ExpressionSyntax> Arguments => arguments;

    /// <inheritdoc/>
    public override IEnumerable<ExpressionSyntax> Children => [function, .. arguments];
}

/// <summary><c>!a</c> or <c>-a</c></summary>
public sealed class UnarySyntax(SourcePlace place, TokenKind @operator, ExpressionSyntax operand)
    : ExpressionSyntax(place, operand.Height + 1)
{
    /// <summary><see cref="TokenKind.Not"/> or <see cref="TokenKind.Minus"/>.</summary>
    public TokenKind Operator => @operator;

    public ExpressionSyntax Operand => operand;

    /// <inheritdoc/>
    public override IEnumerable<ExpressionSyntax> Children => [operand];
}

/// <summary><c>a + b</c></summary>
public sealed class BinarySyntax(
    ExpressionSyntax left, TokenKind @operator, SourcePlace operatorPlace, ExpressionSyntax right)
    : ExpressionSyntax(left.Place.To(right.Place), Math.Max(left.Height, right.Height) + 1)
{
    public ExpressionSyntax Left => left;

    public TokenKind Operator => @operator;

    /// <summary>The location of the operator.</summary>
    public SourcePlace OperatorPlace => operatorPlace;

    public ExpressionSyntax Right => right;

    /// <inheritdoc/>
    public override IEnumerable<ExpressionSyntax> Children => [left, right];
}

/// <summary><c>(a)</c></summary>
public sealed class ParenthesizedSyntax(SourcePlace place, ExpressionSyntax inside)
    : ExpressionSyntax(place, inside.Height + 1)
{
    /// <summary>The expression between the parentheses.</summary>
    public ExpressionSyntax Inside => inside;

    /// <inheritdoc/>
    public override IEnumerable<ExpressionSyntax> Children => [inside];
}

/// <summary>An expression that could not be understood; already reported. It evaluates to an unknown value.</summary>
public sealed class WrongSyntax(SourcePlace place) : ExpressionSyntax(place, 1);
