using Weir.Routing.Configuration.Binding;
using Weir.Routing.Configuration.Diagnostics;
using Weir.Routing.Configuration.Loading;
using Weir.Routing.Configuration.Syntax;

namespace Weir.Routing.Configuration.Redaction;

/// <summary>Marks the secrets in an Alloy text: first in its statements, using the syntax tree, and then in its
/// comments and broken lines.</summary>
internal sealed class AlloyRedactor
{
    /// <summary>The maximum number of passes that follow values through modules, one module per pass. If that is not
    /// enough, all module arguments are hidden.</summary>
    private const int PassesMax = 16;

    private readonly MarkedText _text;
    private readonly DisplaySchema _schema;
    private readonly SyntaxTree _tree;
    private readonly int _nesting;
    private readonly ValueFlows _flows;
    private readonly List<Assignment> _assignments = [];
    private readonly ParsedLines _lines;

    public AlloyRedactor(MarkedText text, DisplaySchema schema, int nesting)
    {
        _text = text;
        _schema = schema;
        _nesting = nesting;
        // Replace byte order marks, because SourceFile would drop a leading one and so shift all offsets.
        _tree = Parser.Parse(new SourceFile("", text.Text.Replace('\uFEFF', ' ')));
        _flows = new ValueFlows(_tree.Body);
        _lines = new ParsedLines(_tree);
    }

    public void Mark()
    {
        Collect(_tree.Body, Scope.Root, block: null, module: "");
        if (_assignments.Exists(assignment => assignment.Variable is not null)) FollowFlows();
        MarkValues(_text);
        _lines.MarkUnparsed(_text, _schema);
    }

    private void FollowFlows()
    {
        var discarded = new MarkedText(_text.Text);
        for (var pass = 0; pass < PassesMax; pass++)
        {
            var changes = _flows.Changes;
            MarkValues(discarded);
            if (changes != _flows.Changes) continue;
            _flows.Finish(isComplete: !_tree.HasErrors);
            return;
        }

        _flows.Finish(isComplete: false);
    }

    private void MarkValues(MarkedText text)
    {
        // Parse documents embedded in strings only in the final pass: they do not affect the use of variables.
        var strings = new AlloyStrings(text, ReferenceEquals(text, _text) ? _nesting : null);
        foreach (var (attribute, scope, module, variable) in _assignments)
        {
            var values = new AlloyValues(strings, _schema, _lines, _flows, module);
            if (variable is null) values.Mark(attribute.Value, scope);
            else values.MarkVariable(attribute.Value, variable, scope);
        }
    }

    private void Collect(BodySyntax body, Scope scope, BlockSyntax? block, string module)
    {
        foreach (var statement in body.Statements)
        {
            _lines.AddParsed(statement.NamePlace);
            if (!scope.IsReadable && !_schema.IsSafeKey(scope, statement.Name))
                _text.Hide(statement.NamePlace.Offset, statement.NamePlace.End);
            if (statement is AttributeSyntax attribute)
            {
                var inner = SetsSecretParameter(body, attribute) ? new Scope(attribute.Name, OptionKind.Secret)
                    : _schema.Enter(scope, attribute.Name, attribute.Value is ObjectSyntax);
                _lines.SetScope(attribute.Place, inner);
                _assignments.Add(new(attribute, inner, module, _flows.FindVariable(block, attribute.Name, module)));
            }
            else if (statement is BlockSyntax nested)
            {
                var inner = EnterBlock(scope, nested);
                if (nested.Label is not null) _lines.AddParsed(nested.Label.Place);
                _lines.SetScope(nested.Place, inner);
                var declared = nested.Name == ModuleBlocks.Declare ? nested.Label?.Text : null;
                Collect(nested.Body, inner, nested, declared ?? module);
            }
        }
    }

    private Scope EnterBlock(Scope parent, BlockSyntax block)
    {
        var isTemplate = block.Name == ModuleBlocks.Template && parent.Name == ModuleBlocks.Foreach;
        if (isTemplate || block.Name == ModuleBlocks.Declare) return Scope.Root;
        if (block.Label is null || _schema.Has(parent, block.Name)) return _schema.Enter(parent, block.Name, true);
        // A block with a label is a component, even where a missing brace has put it into another one.
        var isBuiltIn = block.Name.Contains('.') || _schema.Has(Scope.Root, block.Name);
        return isBuiltIn ? _schema.Enter(Scope.Root, block.Name, true) : new Scope(block.Name, OptionKind.Unknown);
    }

    private static bool SetsSecretParameter(BodySyntax rule, AttributeSyntax attribute) =>
        attribute.Name == "replacement" && OptionKinds.IsSecretReplacement(
            AlloyStrings.FindText(rule, "target_label"), AlloyStrings.FindText(rule, attribute.Name));

    /// <param name="Module">The label of the surrounding <c>declare</c> block, or "".</param>
    /// <param name="Variable">The argument or loop variable that gets the value; null for an ordinary option.</param>
    private sealed record Assignment(AttributeSyntax Attribute, Scope Scope, string Module, string? Variable);
}
