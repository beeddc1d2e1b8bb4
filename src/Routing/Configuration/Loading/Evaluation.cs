using Weir.Routing.Configuration.Binding;
using Weir.Routing.Configuration.Diagnostics;
using Weir.Routing.Configuration.Evaluation;
using Weir.Routing.Configuration.Library;
using Weir.Routing.Configuration.Syntax;
using Weir.Routing.Configuration.Values;

namespace Weir.Routing.Configuration.Loading;

/// <summary>An export of a component that an expression reads, possibly through modules.</summary>
/// <param name="Component">The component's id.</param>
/// <param name="Export">The export's name; null for all exports.</param>
public sealed record ExportReference(string Component, string? Export);

/// <summary>One evaluation, which may cross several modules. A module's argument is evaluated in its caller, and its
/// export inside the module, until only the exports of running components remain.</summary>
/// <param name="exportsOf">Returns the exports of a component; null if it has none yet.</param>
/// <param name="isStrict">If true, missing exports are an error. Otherwise they are unknown values.</param>
/// <param name="diagnostics">Receives the errors.</param>
internal sealed class Evaluation(Func<string, object?> exportsOf, bool isStrict, DiagnosticBag diagnostics)
{
    // The limit on nested evaluations across modules, which protects the stack. Real chains are a tenth of this.
    private const int ModulesDeep = 200;

    // A value is null while it is being evaluated, so finding null means a cycle.
    private readonly Dictionary<(Module, ExpressionSyntax), Value?> _values = [];
    private readonly List<ExportReference> _read = [];
    private int _depth;

    /// <summary>The distinct exports that the evaluation has read, in order.</summary>
    public IReadOnlyList<ExportReference> Read => _read;

    /// <summary>Whether the evaluation has referred to a module that is not known yet.</summary>
    public bool MetUnknownModule { get; private set; }

    /// <returns>The value, or an unknown value after an error, which has been reported.</returns>
    public Value Evaluate(Module module, ExpressionSyntax expression)
    {
        var key = (module, expression);
        if (_values.TryGetValue(key, out var known)) return known ?? Wrong(expression, "this value depends on itself");
        if (_depth == ModulesDeep) return Wrong(expression, $"this value crosses more than {ModulesDeep} modules");
        _values[key] = null;
        _depth++;
        var value = new Evaluator(new ModuleScope(module, this), diagnostics).Evaluate(expression)
            ?? UnknownValue.Untyped;
        _depth--;
        _values[key] = value;
        return value;
    }

    /// <summary>The value of an argument that the module declares.</summary>
    public Value Argument(Module module, string name)
    {
        if (module.Call is not { } call) return UnknownValue.Untyped; // a declaration checked on its own
        if (Find(call.Body, name) is { } given) return Evaluate(module.Parent!, given);
        return Find(module.Definition.Arguments[name].Body, "default") is { } standard
            ? Evaluate(module, standard) : NullValue.Instance;
    }

    /// <summary>The value of an export that the module has.</summary>
    public Value Export(Module module, string name) =>
        Find(module.Definition.Exports[name].Body, "value") is { } value
            ? Evaluate(module, value) : UnknownValue.Untyped; // the missing value has been reported

    /// <summary>Returns an unknown value for an export of a custom component whose module is not known yet.</summary>
    public Value UnknownModule()
    {
        MetUnknownModule = true;
        return UnknownValue.Untyped;
    }

    /// <summary>Returns the exports of a component as a value, and records the reference.</summary>
    /// <param name="export">The export that is read; null for all exports.</param>
    /// <returns>Null if the evaluation is strict and the component has no exports yet.</returns>
    public Value? ExportsOf(string id, string? export, BlockDescription description)
    {
        var reference = new ExportReference(id, export);
        if (!_read.Contains(reference)) _read.Add(reference);
        if (description.Exports is not { } type) return new ObjectValue([]);
        if (exportsOf(id) is { } exports) return ExportsSchema.ToValue(exports);
        return isStrict ? null : ExportsSchema.Unknown(type);
    }

    public static ExpressionSyntax? Find(BodySyntax body, string name) =>
        body.Attributes.FirstOrDefault(attribute => attribute.Name == name)?.Value;

    private UnknownValue Wrong(ExpressionSyntax expression, string message)
    {
        diagnostics.Error(expression.Place, message);
        return UnknownValue.Untyped;
    }
}
