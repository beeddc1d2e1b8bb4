using Weir.Routing.Configuration.Loading;

namespace Weir.Routing.Configuration.Doctor;

/// <summary>A component, or a block of the node, with what feeds and uses it.</summary>
internal sealed class ComponentView(ConfiguredBlock block, BodyView body)
{
    public string Id => block.Id;

    public string Name => block.Name;

    public BodyView Body => body;

    /// <summary>The components that forward to its receiver.</summary>
    public List<ComponentView> FedBy { get; } = [];

    /// <summary>The components that use an export of it other than the receiver.</summary>
    public List<ComponentView> UsedBy { get; } = [];

    /// <summary>Whether something refers to it of which nothing more is known.</summary>
    public bool IsMentioned { get; set; }

    public bool IsSource => ComponentKinds.IsSource(Name);

    /// <summary>It pushes to endpoints.</summary>
    public bool IsDestination => Name is "loki.write" or "prometheus.remote_write";

    /// <summary>All sources whose lines come here, over whatever components.</summary>
    public IReadOnlyCollection<ComponentView> Sources() => [.. Upstream().Where(component => component.IsSource)];

    /// <summary>This component, and all that forward to it directly or indirectly.</summary>
    public IReadOnlyCollection<ComponentView> Upstream()
    {
        var reached = new HashSet<ComponentView> { this };
        var waiting = new Stack<ComponentView>(reached);
        while (waiting.TryPop(out var component))
            foreach (var feeder in component.FedBy)
                if (reached.Add(feeder)) waiting.Push(feeder);
        return reached;
    }
}
