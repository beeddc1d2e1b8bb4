using Weir.Routing.Configuration.Evaluation;
using Weir.Routing.Configuration.Loading;
using Weir.Routing.Configuration.Syntax;

namespace Weir.Routing.Configuration.Doctor;

/// <summary>A view of a configuration for the doctor's checks.</summary>
internal sealed class ConfigurationView
{
    // Components that receive lines or samples export "receiver", and OpenTelemetry components export "input".
    private static readonly string[] Receivers = ["receiver", "input"];

    private ConfigurationView(IReadOnlyList<ComponentView> components) => Components = components;

    /// <summary>The components and settings blocks, in the order in which the loader lists them.</summary>
    public IReadOnlyList<ComponentView> Components { get; }

    /// <summary>All blocks of the configuration, including nested ones.</summary>
    public IEnumerable<BodyView> Bodies => Components.SelectMany(component => component.Body.All);

    /// <summary>Returns the components with the given name, such as <c>loki.write</c>.</summary>
    public IEnumerable<ComponentView> Named(string name) => Components.Where(component => component.Name == name);

    /// <param name="blocks">The blocks that the loader has understood.</param>
    /// <param name="written">The parsed files. They may have further blocks that refer to exports, such as unsupported
    /// blocks and <c>foreach</c> blocks. A component that such a block refers to is marked as
    /// <see cref="ComponentView.IsMentioned"/>.</param>
    public static ConfigurationView Of(IReadOnlyList<ConfiguredBlock> blocks, IReadOnlyList<SyntaxTree> written)
    {
        var components = new Dictionary<string, ComponentView>(StringComparer.Ordinal);
        foreach (var block in blocks)
        {
            // A block with errors is skipped. They have been reported.
            if (block.Preview() is { } options)
                components.TryAdd(block.Id, new ComponentView(block, new BodyView(block.Syntax, options)));
        }

        foreach (var block in blocks) Connect(block, components);
        var understood = blocks.Where(block => components.ContainsKey(block.Id))
            .Select(block => block.Place).ToHashSet();
        foreach (var block in written.SelectMany(tree => tree.Body.Blocks))
            if (!understood.Contains(block.HeaderPlace)) Mention(block, components);
        return new ConfigurationView([.. components.Values]);
    }

    private static void Connect(ConfiguredBlock block, Dictionary<string, ComponentView> components)
    {
        if (!components.TryGetValue(block.Id, out var user)) return;
        foreach (var (id, export) in block.Reads)
        {
            if (!components.TryGetValue(id, out var target)) continue;
            (Receivers.Contains(export) ? target.FedBy : target.UsedBy).Add(user);
        }
    }

    private static void Mention(BlockSyntax block, Dictionary<string, ComponentView> components)
    {
        foreach (var reference in References.In(block.Body))
            for (var parts = reference.Path.Count; parts > 0; parts--)
                if (components.TryGetValue(string.Join('.', reference.Path.Take(parts)), out var target))
                    target.IsMentioned = true;
    }
}
