using Weir.Routing.Configuration.Loading;

namespace Weir.Routing.Configuration.Doctor;

/// <summary>A component or top-level settings block, with the components that feed and use it.</summary>
internal sealed class ComponentView(ConfiguredBlock block, BodyView body)
{
    public string Id => block.Id;

    public string Name => block.Name;

    public BodyView Body => body;

    /// <summary>The components that forward to its receiver.</summary>
    public List<ComponentView> FedBy { get; } = [];

    /// <summary>The components that use an export of it other than the receiver.</summary>
    public List<ComponentView> UsedBy { get; } = [];

    /// <summary>Whether a block that could not be analysed, such as an unsupported one, refers to this
    /// component.</summary>
    public bool IsMentioned { get; set; }

    public bool IsSource => ComponentKinds.IsSource(Name);

    /// <summary>Whether the component is <c>loki.write</c> or <c>prometheus.remote_write</c>.</summary>
    public bool IsDestination => Name is "loki.write" or "prometheus.remote_write";

    /// <summary>Returns all sources whose data reaches this component, directly or indirectly.</summary>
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
