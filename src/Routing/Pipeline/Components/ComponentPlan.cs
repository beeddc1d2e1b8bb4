using Weir.Routing.Configuration.Diagnostics;
using Weir.Routing.Foundation.Faults;

namespace Weir.Routing.Pipeline.Components;

/// <summary>A component as the configuration defines it, before it is created.</summary>
/// <param name="Id">The id, such as <c>loki.write.default</c>.</param>
/// <param name="Name">The name of the block, such as <c>loki.write</c>.</param>
/// <param name="References">Ids of the components whose exports its arguments read.</param>
/// <param name="Evaluate">Evaluates the component's options. Its argument returns the current exports of a component,
/// and is only called with ids from <see cref="References"/>.</param>
/// <param name="IsModule">Whether the component's exports are part of the configuration. If its arguments change, such
/// a component is replaced instead of updated.</param>
public sealed record ComponentPlan(
    string Id, string Name, IReadOnlyList<string> References, Func<Func<string, object?>, PlanResult> Evaluate,
    bool IsModule = false)
{
    /// <summary>Evaluates the options without running any component, with references left unknown. Returns null after
    /// an error.</summary>
    internal Func<object?> Preview { get; init; } = () => null;
}

/// <summary>The components of a configuration, as far as the current exports determine them.</summary>
/// <param name="Components">The components to run, in evaluation order.</param>
/// <param name="ShapedBy">The ids of the components whose exports determine which components exist. When those exports
/// change, the configuration is planned again.</param>
/// <param name="Awaited">One message for each part that is left out because it depends on exports that do not exist
/// yet.</param>
/// <param name="Errors">The rendered diagnostics. If there are any, the other properties must be ignored.</param>
public sealed record GraphPlan(
    IReadOnlyList<ComponentPlan> Components, IReadOnlyCollection<string> ShapedBy, IReadOnlyList<string> Awaited,
    IReadOnlyList<string> Errors)
{
    /// <summary>The diagnostics behind <see cref="Errors"/>.</summary>
    internal IReadOnlyList<Diagnostic> Findings { get; init; } = [];

    /// <summary>Creates a plan whose set of components does not depend on any exports.</summary>
    public static GraphPlan Of(IReadOnlyList<ComponentPlan> components) => new(components, [], [], []);
}

/// <summary>Plans a configuration. <paramref name="exportsOf"/> returns the exports of a component by its id, or null
/// if it has none yet.</summary>
public delegate GraphPlan PlanGraph(Func<string, object?> exportsOf);

/// <param name="Options">The typed options; null when there are errors.</param>
/// <param name="Errors">The rendered diagnostics, one per element.</param>
public sealed record PlanResult(object? Options, IReadOnlyList<string> Errors)
{
    /// <summary>The diagnostics behind <see cref="Errors"/>.</summary>
    internal IReadOnlyList<Diagnostic> Findings { get; init; } = [];
}

/// <summary>A component of the configuration in force.</summary>
/// <param name="Component">Null while the component waits for the exports of another component.</param>
internal sealed record ConfiguredComponent(string Id, IComponent? Component, object? Options);

/// <summary>A component as the admin endpoint shows it.</summary>
/// <param name="Options">The arguments in force; secrets are types of their own that never render.</param>
public sealed record ComponentState(
    string Id, string Name, Health Health, IReadOnlyList<string> References, object? Options, object? Exports,
    object? Status)
{
    /// <summary>The running component, for callers that control it. Null if none is running.</summary>
    public IComponent? Component { get; init; }

    /// <summary>Null unless the component is a source whose progress has been reviewed.</summary>
    internal ProgressReview? Progress { get; init; }

    /// <summary>Shows a fault of the node itself beside its components.</summary>
    /// <param name="id">Such as <c>cluster.writers</c>.</param>
    internal static ComponentState Create(string id, Fault fault, DateTimeOffset since) =>
        new(id, id, Health.Create([fault], fault.Message, since), [], null, null, null);
}
