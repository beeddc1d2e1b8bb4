using Weir.Routing.Configuration.Binding;
using Weir.Routing.Configuration.Diagnostics;
using Weir.Routing.Configuration.Evaluation;
using Weir.Routing.Configuration.Syntax;

namespace Weir.Routing.Configuration.Loading;

/// <summary>A component or settings block of the configuration. It is evaluated again whenever the exports that it
/// refers to change.</summary>
public sealed class ConfiguredBlock
{
    private readonly Module _module;

    internal ConfiguredBlock(
        BlockDescription description, BlockSyntax syntax, Module module, IReadOnlyList<ExportReference> reads,
        bool isAwaiting)
    {
        (Description, Syntax, _module, Reads, IsAwaiting) = (description, syntax, module, reads, isAwaiting);
        Id = module.IdOf(IdOf(syntax));
    }

    /// <summary>The catalogue's description of this kind of block.</summary>
    public BlockDescription Description { get; }

    /// <summary>The block's name, such as <c>loki.write</c>.</summary>
    public string Name => Syntax.Name;

    /// <summary>The block's label; empty if it has none.</summary>
    public string Label => Syntax.Label?.Text ?? "";

    /// <summary>The name and label, such as <c>loki.write.default</c>, or only the name without a label. Inside a
    /// custom component, that component's id is the prefix: <c>pipeline.web/loki.write.default</c>.</summary>
    public string Id { get; }

    /// <summary>The location of the block's name and label.</summary>
    public SourcePlace Place => Syntax.HeaderPlace;

    public BlockSyntax Syntax { get; }

    /// <summary>The distinct exports that the block's expressions read, directly or through the arguments and exports
    /// of modules.</summary>
    public IReadOnlyList<ExportReference> Reads { get; }

    /// <summary>The distinct ids of the components whose exports the block reads.</summary>
    public IReadOnlyList<string> References => [.. Reads.Select(reference => reference.Component).Distinct()];

    /// <summary>Whether the block refers to a module that is not known yet.</summary>
    internal bool IsAwaiting { get; }

    /// <summary>Evaluates the block's arguments.</summary>
    /// <param name="exportsOf">Returns the exports of a component that the block refers to.</param>
    /// <param name="diagnostics">Receives the errors.</param>
    /// <returns>The option record; null if there is an error.</returns>
    public object? Evaluate(Func<string, object?> exportsOf, DiagnosticBag diagnostics) =>
        Evaluate(exportsOf, isStrict: true, diagnostics);

    /// <summary>Evaluates the arguments that do not depend on other components' exports, and uses the defaults for the
    /// rest.</summary>
    /// <returns>The option record; null if there is an error.</returns>
    public object? Preview() => Evaluate(static _ => null, isStrict: false, new DiagnosticBag());

    private object? Evaluate(Func<string, object?> exportsOf, bool isStrict, DiagnosticBag diagnostics)
    {
        var problems = new DiagnosticBag();
        var evaluation = new Evaluation(exportsOf, isStrict, problems);
        var options = new Binder(new ModuleScope(_module, evaluation), problems).Bind(Description.Options, Syntax);
        _module.Report(problems, diagnostics);
        return options;
    }

    /// <summary>The id of a block within its module: its name and, when it has one, its label.</summary>
    internal static string IdOf(BlockSyntax syntax) =>
        syntax.Label is { } label ? $"{syntax.Name}.{label.Text}" : syntax.Name;
}

/// <summary>A configuration that passed every check that does not need it to run.</summary>
/// <param name="Settings">The blocks that configure the node itself (<c>logging</c>, <c>http</c>), in file
/// order.</param>
/// <param name="Components">All components, including those of modules, in dependency order and otherwise in file
/// order. Components that need a module that is not known yet are left out.</param>
/// <param name="ShapedBy">The ids of the components whose exports determine the set of components, such as imports and
/// the sources of <c>foreach</c> collections.</param>
/// <param name="Awaited">One message, with its location, for each module or collection that the available exports could
/// not determine.</param>
public sealed record LoadedConfiguration(
    IReadOnlyList<ConfiguredBlock> Settings, IReadOnlyList<ConfiguredBlock> Components,
    IReadOnlyCollection<string> ShapedBy, IReadOnlyList<string> Awaited)
{
    /// <summary>The blocks that were skipped because they are unsupported, or depend on an unsupported block.</summary>
    public IReadOnlyList<DisabledBlock> Disabled { get; init; } = [];
}

