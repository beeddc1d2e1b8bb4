using Weir.Node.Features;
using Weir.Node.OperatingSystem.Http.Server;
using Weir.Node.OperatingSystem.Linux;
using Weir.Node.OperatingSystem.Logging;
using Weir.Routing.Delivery;
using Weir.Routing.Delivery.Destinations;
using Weir.Routing.Foundation.Ports;
using Weir.Routing.Pipeline.Components;

namespace Weir.Node.Application.Wiring;

/// <summary>Creates the components and admin routes of one node from its features.</summary>
internal sealed class ComponentFactory : IDisposable
{
    private readonly FileWatches _watches;
    private readonly Feature[] _features;
    private readonly Dictionary<string, Func<IComponentHost, IComponent>> _makers;

    /// <param name="open">Creates the client for a component's endpoint. If null, the normal push client is
    /// used.</param>
    public ComponentFactory(
        ProcessLog log, OwnLogSource own, AdminAccess access, NodeDelivery delivery, TimeProvider time,
        Func<string, IEndpointOptions, IPushClient>? open = null, NodeTies? ties = null)
    {
        ties ??= new NodeTies();
        _watches = new FileWatches(log);
        _features = FeatureList.Create(ties);
        var context = new ComponentContext(
            log, own, access, delivery, _watches, time, open, ties.Links.Writers, ties.Links.IsUndefined, ties.Sharing)
        {
            StoragePath = ties.StoragePath,
        };
        _makers = _features.SelectMany(feature => feature.CreateMakers(context)).ToDictionary(StringComparer.Ordinal);
    }

    /// <summary>The names of all components that can be created. A test checks that they match the catalog.</summary>
    public IEnumerable<string> Names => _makers.Keys;

    public IComponent Make(string name, IComponentHost host) => _makers[name](host);

    public IEnumerable<IAdminRoutes> CreateRoutes(AdminContext node) =>
        _features.SelectMany(feature => feature.CreateRoutes(node));

    public void Dispose() => _watches.Dispose();
}
