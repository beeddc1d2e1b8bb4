using System.Diagnostics.CodeAnalysis;
using Weir.Routing.Configuration.Binding;

namespace Weir.Routing.Configuration.Loading;

/// <summary>Describes one kind of top-level block.</summary>
/// <param name="Name">The block's name, such as <c>loki.write</c> or <c>logging</c>.</param>
/// <param name="IsComponent">True for a component, false for a block that configures the node itself.</param>
/// <param name="Options">The type of the block's option record.</param>
/// <param name="Exports">The type of its exports record, or null if it has no exports.</param>
/// <param name="NeedsLabel">Whether the block needs a label. A block without a label can appear only once.</param>
/// <param name="Stability">The block's stability level.</param>
public sealed record BlockDescription(
    string Name, bool IsComponent, Type Options, Type? Exports, bool NeedsLabel, Stability Stability)
{
    /// <inheritdoc cref="ConfigurationBlockAttribute.IsRepeatable"/>
    public bool IsRepeatable { get; init; }
}

/// <summary>The top-level blocks that this program supports.</summary>
public interface IComponentCatalog
{
    /// <summary>The names of all supported blocks.</summary>
    IEnumerable<string> Names { get; }

    /// <returns>False when there is no such block.</returns>
    bool TryFind(string name, [NotNullWhen(true)] out BlockDescription? description);
}
