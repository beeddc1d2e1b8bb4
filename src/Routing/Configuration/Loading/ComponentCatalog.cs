using System.Diagnostics.CodeAnalysis;
using System.Reflection;
using Weir.Routing.Configuration.Binding;
using Weir.Routing.Configuration.Values;

namespace Weir.Routing.Configuration.Loading;

/// <summary>A catalog of the option records that assemblies mark as components and configuration blocks.</summary>
public sealed class ComponentCatalog : IComponentCatalog
{
    private readonly Dictionary<string, BlockDescription> _blocks = new(StringComparer.Ordinal);

    /// <param name="descriptions">The blocks. Their names must be unique.</param>
    public ComponentCatalog(IEnumerable<BlockDescription> descriptions)
    {
        foreach (var description in descriptions) _blocks.Add(description.Name, description);
    }

    /// <inheritdoc/>
    public IEnumerable<string> Names => _blocks.Keys;

    /// <summary>
    /// Finds the records with a <see cref="ComponentAttribute"/> or <see cref="ConfigurationBlockAttribute"/>.
    /// </summary>
    public static ComponentCatalog Scan(params IEnumerable<Assembly> assemblies) =>
        new(assemblies.SelectMany(BlockRecordAttribute.FindIn).SelectMany(Describe));

    /// <inheritdoc/>
    public bool TryFind(string name, [NotNullWhen(true)] out BlockDescription? description) =>
        _blocks.TryGetValue(name, out description);

    /// <summary>Whether the component with this id has the argument, itself or in one of its blocks.</summary>
    internal bool HasArgument(string id, string argument)
    {
        if (!TryFind(id, out var component) && !TryFind(id[..Math.Max(id.LastIndexOf('.'), 0)], out component))
            return false;
        var blocks = RecordSchema.Of(component.Options).Blocks.Values;
        return blocks.Select(block => ValueTypes.ListElement(block.Type) ?? block.Type).Append(component.Options)
            .Any(record => RecordSchema.Of(record).Arguments.ContainsKey(argument));
    }

    private static IEnumerable<BlockDescription> Describe(Type type)
    {
        if (type.GetCustomAttribute<ComponentAttribute>() is { } component)
            yield return new BlockDescription(
                component.Name, true, type, component.Exports, !component.Singleton, component.Stability);
        if (type.GetCustomAttribute<ConfigurationBlockAttribute>() is { } block)
        {
            yield return new BlockDescription(block.Name, false, type, block.Exports, false, block.Stability)
            {
                IsRepeatable = block.IsRepeatable,
            };
        }
    }
}
