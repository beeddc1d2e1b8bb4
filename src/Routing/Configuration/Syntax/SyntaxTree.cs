using Weir.Routing.Configuration.Binding;
using Weir.Routing.Configuration.Diagnostics;
using Weir.Routing.Configuration.Values;

namespace Weir.Routing.Configuration.Syntax;

/// <summary>A parsed file.</summary>
/// <param name="Source">The file's text.</param>
/// <param name="Body">The top-level statements.</param>
/// <param name="Tokens">All tokens, including comments, for the formatter.</param>
/// <param name="Diagnostics">The errors and warnings, at most one per line. The tree holds the parts that could be
/// parsed.</param>
public sealed record SyntaxTree(
    SourceFile Source, BodySyntax Body, IReadOnlyList<Token> Tokens, IReadOnlyList<Diagnostic> Diagnostics)
{
    /// <summary>Whether the file has a syntax error.</summary>
    public bool HasErrors => Diagnostics.Any(diagnostic => diagnostic.Severity == DiagnosticSeverity.Error);
}

/// <summary>The statements of a file or block, in file order.</summary>
public sealed class BodySyntax(SourcePlace place, IReadOnlyList<StatementSyntax> statements)
{
    /// <summary>The location of the whole file, or of the text between the block's braces.</summary>
    public SourcePlace Place => place;

    /// <summary>The attributes and blocks, in file order.</summary>
    public IReadOnlyList<StatementSyntax> Statements => statements;

    /// <summary>The attributes, in file order.</summary>
    public IEnumerable<AttributeSyntax> Attributes => statements.OfType<AttributeSyntax>();

    /// <summary>The blocks, in file order.</summary>
    public IEnumerable<BlockSyntax> Blocks => statements.OfType<BlockSyntax>();
}

/// <summary>An attribute or a block.</summary>
public abstract class StatementSyntax(string name, SourcePlace namePlace, SourcePlace place)
{
    /// <summary>The statement's name, such as <c>url</c>, <c>stage.json</c> or <c>loki.write</c>.</summary>
    public string Name => name;

    /// <summary>The location of the name.</summary>
    public SourcePlace NamePlace => namePlace;

    /// <summary>The location of the whole statement.</summary>
    public SourcePlace Place => place;
}

/// <summary><c>name = value</c></summary>
public sealed class AttributeSyntax(string name, SourcePlace namePlace, ExpressionSyntax value)
    : StatementSyntax(name, namePlace, namePlace.To(value.Place))
{
    /// <summary>The expression after the equals sign.</summary>
    public ExpressionSyntax Value => value;
}

/// <summary>The label of a block.</summary>
/// <param name="Text">A valid identifier. The parser treats an empty label as no label.</param>
/// <param name="Place">The location of the label, including the quotes.</param>
public sealed record LabelSyntax(string Text, SourcePlace Place);

/// <summary><c>name "label" { … }</c></summary>
public sealed class BlockSyntax(
    string name, SourcePlace namePlace, LabelSyntax? label, BodySyntax body, Token open, Token close)
    : StatementSyntax(name, namePlace, namePlace.To(new SourcePlace(namePlace.Source, close.Offset, close.Length)))
{
    /// <summary>Null if the block has no label.</summary>
    public LabelSyntax? Label => label;

    /// <summary>The statements between the braces.</summary>
    public BodySyntax Body => body;

    /// <summary>The opening brace.</summary>
    public Token Open => open;

    /// <summary>The closing brace; has no length when it is missing.</summary>
    public Token Close => close;

    /// <summary>The location of the name and label.</summary>
    public SourcePlace HeaderPlace => label is null ? NamePlace : NamePlace.To(label.Place);
}
