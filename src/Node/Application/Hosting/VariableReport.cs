using Weir.Node.Application.Settings;
using Weir.Node.Application.Wiring;
using Weir.Node.Operate.Configuration;
using Weir.Node.Operate.Search;
using Weir.Routing.Foundation.Faults;
using Weir.Routing.Foundation.Ports;
using Weir.Routing.Pipeline.Components;

namespace Weir.Node.Application.Hosting;

/// <summary>Reports the unused environment variables of a running node in its log and status. Thread-safe.</summary>
/// <param name="start">The node's role and the other facts that are fixed at its start.</param>
/// <param name="address">Where the node listens.</param>
internal sealed class VariableReport(VariableContext start, ConfigurationState state, Func<Uri> address)
{
    private const string Id = "environment";

    private readonly UnusedVariables _variables = UnusedVariables.ReadProcess();
    private volatile BuiltNode? _node;

    /// <summary>The entries that are listed beside the components in the node's status. Each unused variable gets its
    /// own, because one entry shows only one fault of each code.</summary>
    public IEnumerable<ComponentState> Shown =>
        Find().Select(fault => ComponentState.Create($"{Id}.{fault.Subject}", fault, state.InForceSince));

    /// <summary>Call it once the configuration and the alerts are running.</summary>
    public void Start(BuiltNode node)
    {
        _node = node;
        var faults = Find();
        foreach (var fault in faults) node.Log.Write(LogSeverity.Warn, Id, fault.Message);
        if (faults.Count > 0) node.Cluster.Participation.Presence.Changed();
    }

    private List<Fault> Find()
    {
        var node = _node;
        if (node is null) return [];
        var endpoints = node.Delivery.Destinations.Where(destination => LogFragments.HasLines(destination.Id))
            .SelectMany(destination => destination.Settings.Endpoints).ToList();
        var own = new OwnEndpoint(address, node.Links.Roles);
        return _variables.Find(start with
        {
            Configuration = state.InForce,
            Alerting = node.Alerts?.Settings.Options,
            SendsOnlyToOwnStore = endpoints.Count > 0 && endpoints.TrueForAll(endpoint => own.Is(endpoint.Host)),
        });
    }
}
