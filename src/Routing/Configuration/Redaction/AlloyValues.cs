using System.Text.RegularExpressions;
using Weir.Routing.Configuration.Binding;
using Weir.Routing.Configuration.Evaluation;
using Weir.Routing.Configuration.Library;
using Weir.Routing.Configuration.Loading;
using Weir.Routing.Configuration.Syntax;
using Weir.Routing.Configuration.Values;

namespace Weir.Routing.Configuration.Redaction;

/// <summary>Marks the secrets in an Alloy expression, according to the kind of the option that receives its
/// value.</summary>
/// <param name="module">The label of the surrounding <c>declare</c> block, or "".</param>
internal sealed partial class AlloyValues(
    AlloyStrings strings, DisplaySchema schema, ParsedLines lines, ValueFlows flows, string module)
{
    private static readonly Scope Plain = new("", OptionKind.Plain);
    private static readonly Scope Hidden = new("", OptionKind.Secret);

    private static readonly IScope Library = StandardLibrary.For(
        new HostFacts { Environment = _ => null, Hostname = "", Os = "", Arch = "", Version = "" });

    public void Mark(ExpressionSyntax value, Scope scope)
    {
        var path = FindPath(value);
        if (path is not null)
        {
            MarkReference(value, path, scope);
            return;
        }

        switch (value)
        {
            case LiteralSyntax literal:
                lines.AddParsed(literal.Place);
                if (scope.IsReadable) lines.AddReadableString(literal.Place);
                strings.Mark(literal, scope);
                break;
            case ObjectSyntax map:
                foreach (var field in map.Fields) MarkField(field, scope, OptionKind.Open);
                break;
            case CallSyntax call:
                MarkCall(call, scope);
                break;
            case BinarySyntax { Operator: TokenKind.Plus } when scope.Kind == OptionKind.Url || scope.IsReadable:
                MarkJoined([.. ListOperands(value)], format: null, scope);
                break;
            case AccessSyntax access:
                lines.AddParsed(access.NamePlace);
                Mark(access.Target, scope);
                if (access.Target is LiteralSyntax && !scope.IsReadable) strings.Hide(access.Place);
                break;
            case BinarySyntax or UnarySyntax when !scope.IsReadable:
                // Hide an expression with any operator but +: it is probably an unquoted password with punctuation.
                if (value is not BinarySyntax { Operator: TokenKind.Plus }) strings.Hide(value.Place);
                foreach (var operand in value.Children) Mark(operand, Hidden);
                break;
            default:
                foreach (var child in value.Children) Mark(child, scope);
                break;
        }
    }

    /// <summary>Marks the value of a module argument or loop variable, according to how that variable is
    /// used.</summary>
    public void MarkVariable(ExpressionSyntax value, string variable, Scope attribute)
    {
        if (value is ArraySyntax list)
        {
            foreach (var element in list.Elements) MarkVariable(element, variable, attribute);
        }
        else if (value is ObjectSyntax map)
        {
            var whole = new Scope("", flows.GetKindOfWhole(variable));
            foreach (var field in map.Fields) MarkField(field, whole, flows.GetKind(variable, field.Name));
        }
        else Mark(value, OptionKinds.SuggestsSecret(attribute.Name) ? Hidden : new Scope("", flows.GetKind(variable)));
    }

    private void MarkField(ObjectFieldSyntax field, Scope map, OptionKind least)
    {
        var scope = schema.Enter(map, field.Name, field.Value is ObjectSyntax);
        scope = scope with { Kind = DisplaySchema.Stricter(scope.Kind, least) };
        lines.AddParsed(field.NamePlace);
        lines.SetScope(field.NamePlace.To(field.Value.Place), scope);
        if (!map.IsReadable && !schema.IsSafeKey(map, field.Name)) strings.Hide(field.NamePlace);
        Mark(field.Value, scope);
    }

    private void MarkReference(ExpressionSyntax value, List<string> path, Scope scope)
    {
        lines.AddParsed(value.Place);
        flows.AddUse(path, module, scope.Kind);
        var isKnown = flows.IsReference(path) || path is ["module_path"] or [ModuleBlocks.Argument, _, ..]
            or [_, _, .., "content" or "receiver" or "targets" or "output"]
            || (path.Count > 1 && Library.TryResolve(path, out _, out _));
        if (!scope.IsReadable && !isKnown) strings.Hide(value.Place);
    }

    private void MarkCall(CallSyntax call, Scope scope)
    {
        var function = FindPath(call.Function);
        if (function is not null && Library.TryResolve(function, out _, out _)) lines.AddParsed(call.Function.Place);
        else Mark(call.Function, scope);

        var name = function?[^1];
        var first = call.Arguments.Count > 0 ? call.Arguments[0] as LiteralSyntax : null;
        if (name == "format" && first is not null && (scope.Kind == OptionKind.Url || scope.IsReadable))
        {
            MarkJoined([.. call.Arguments.Skip(1)], first, scope);
            return;
        }

        // Show the name in sys.env("NAME") even in a secret option, because a wrong name is a common mistake. Unless
        // the option is a URL, the name must be in upper case: any other text can be the password itself.
        var isVariable = name == "env" && first is not null
            && (scope.Kind == OptionKind.Url || VariableName().IsMatch(first.Place.Text));
        if (name == "env" && call.Arguments is [IdentifierSyntax bare] && VariableName().IsMatch($"\"{bare.Name}\"")
            && !flows.IsReference([bare.Name]))
        {
            Mark(bare, Plain); // show the name: it only lacks its quotes
            return;
        }

        var keepsValue = name is StandardLibrary.Coalescing or "concat" or "trim_space" or "nonsensitive";
        var inner = scope.IsReadable || keepsValue ? scope : scope with { Kind = OptionKind.Unknown };
        foreach (var argument in call.Arguments) Mark(argument, isVariable && argument == first ? Plain : inner);
    }

    /// <summary>Marks a concatenated or formatted value. A part that ends up in the password or query of a URL is
    /// secret.</summary>
    private void MarkJoined(List<ExpressionSyntax> parts, LiteralSyntax? format, Scope scope)
    {
        var hidden = strings.MarkAddress(parts, format, isCertain: !scope.IsReadable);
        foreach (var part in format is null ? parts : parts.Prepend(format))
        {
            if (hidden.Contains(part)) Mark(part, Hidden);
            else if (part is LiteralSyntax && !scope.IsReadable) lines.AddParsed(part.Place);
            else Mark(part, scope);
        }
    }

    private static IEnumerable<ExpressionSyntax> ListOperands(ExpressionSyntax value) =>
        value is BinarySyntax { Operator: TokenKind.Plus } or ParenthesizedSyntax
            ? value.Children.SelectMany(ListOperands) : [value];

    /// <returns>The names of <c>a.b["c"]</c>; null for any other expression.</returns>
    private static List<string>? FindPath(ExpressionSyntax value) => value switch
    {
        IdentifierSyntax identifier => [identifier.Name],
        AccessSyntax access => FindPath(access.Target)?.Append(access.Name).ToList(),
        IndexSyntax { Index: LiteralSyntax { Value: StringValue key } } index =>
            FindPath(index.Target)?.Append(key.Text).ToList(),
        IndexSyntax { Index: LiteralSyntax } index => FindPath(index.Target),
        _ => null,
    };

    [GeneratedRegex("^\"[A-Z0-9_]+\"$")]
    private static partial Regex VariableName();
}
