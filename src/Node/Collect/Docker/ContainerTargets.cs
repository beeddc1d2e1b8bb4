using System.Globalization;
using Docker.DotNet.Models;
using Weir.Routing.Pipeline.Discovery;

namespace Weir.Node.Collect.Docker;

/// <summary>The options that determine the <c>__address__</c> of a container's targets.</summary>
/// <param name="Port">The port to use for a container that exposes no TCP port.</param>
/// <param name="HostNetworkingHost">The address of containers in the host's network.</param>
/// <param name="MatchFirstNetwork">Whether a container in several networks gets targets only for the first one by
/// name.</param>
public sealed record TargetAddressing(int Port, string HostNetworkingHost, bool MatchFirstNetwork);

/// <summary>Turns the engine's list of containers into discovery targets.</summary>
/// <remarks>A container gets one target for each network and exposed TCP port, or one for each network if it exposes no
/// port. Unlike in Alloy, a container without any network also gets a target, so that its log is read.</remarks>
public sealed class ContainerTargets
{
    private const string Meta = "__meta_docker_";
    private const string SharedNetworkPrefix = "container:";

    private readonly TargetAddressing _addressing;
    private readonly Dictionary<string, ContainerListResponse> _containers;
    private readonly Dictionary<string, ListedNetwork> _networksById = new(StringComparer.Ordinal);
    private readonly Dictionary<string, ListedNetwork> _networksByName = new(StringComparer.Ordinal);

    /// <param name="containers">All known containers, because a container may share the network of another.</param>
    public ContainerTargets(
        TargetAddressing addressing, IEnumerable<ContainerListResponse> containers,
        IEnumerable<ListedNetwork> networks)
    {
        _addressing = addressing;
        _containers = containers.ToDictionary(container => container.ID, StringComparer.Ordinal);
        foreach (var network in networks)
        {
            _networksById[network.Id] = network;
            _networksByName[network.Name] = network;
        }
    }

    /// <summary>The container that Weir runs in; "" for none.</summary>
    internal string OwnId { get; init; } = "";

    /// <returns>Empty for a container without a name, which is about to be removed.</returns>
    public IReadOnlyList<IReadOnlyDictionary<string, string>> Of(ContainerListResponse container)
    {
        if (container.Names is not { Count: > 0 } names) return [];
        var common = new Dictionary<string, string>(StringComparer.Ordinal)
        {
            [Meta + "container_id"] = container.ID,
            [Meta + "container_name"] = names[0],
            [Meta + "container_network_mode"] = container.GetNetworkMode(),
        };
        AddSanitised(common, Meta + "container_label_", container.Labels);
        // This label avoids the __meta_docker_ prefix, so that a labelmap rule does not copy it to the stream.
        if (container.ID == OwnId) common["__meta_weir_own_container"] = "true";

        var targets = new List<IReadOnlyDictionary<string, string>>();
        foreach (var (name, network) in NetworksOf(container))
        {
            var labels = new Dictionary<string, string>(common, StringComparer.Ordinal);
            AddNetwork(labels, name, network);
            AddPorts(container, network.GetAddress(), labels, targets);
        }

        if (targets.Count == 0) AddPorts(container, "", common, targets);
        return targets;
    }

    /// <summary>Whether the container's addresses are those of another container.</summary>
    public static bool SharesNetwork(ContainerListResponse container) =>
        container.GetNetworkMode().StartsWith(SharedNetworkPrefix, StringComparison.Ordinal);

    /// <summary>Lists a container's networks. It may share the network of another container, which may share that of a
    /// third. The number of hops is limited in case of a cycle.</summary>
    private IEnumerable<KeyValuePair<string, EndpointSettings>> NetworksOf(ContainerListResponse container)
    {
        var owner = container;
        var networks = owner.NetworkSettings?.Networks;
        for (var hops = 0; networks is not { Count: > 0 } && hops < _containers.Count; hops++)
        {
            if (!SharesNetwork(owner)) break;
            if (!_containers.TryGetValue(owner.GetNetworkMode()[SharedNetworkPrefix.Length..], out owner)) break;
            networks = owner.NetworkSettings?.Networks;
        }

        var known = (networks ?? new Dictionary<string, EndpointSettings>())
            .OrderBy(pair => pair.Key, StringComparer.Ordinal)
            .Where(pair => pair.Value is not null);
        return _addressing.MatchFirstNetwork ? known.Take(1) : known;
    }

    private void AddNetwork(Dictionary<string, string> labels, string name, EndpointSettings network)
    {
        labels[Meta + "network_ip"] = network.GetAddress();
        // A container that is not running has only the network's name, not its id.
        var details = network.NetworkID is { Length: > 0 } id
            ? _networksById.GetValueOrDefault(id) : _networksByName.GetValueOrDefault(name);
        labels[Meta + "network_id"] = details?.Id ?? network.NetworkID ?? "";
        labels[Meta + "network_name"] = details?.Name ?? name;
        if (details is null) return;
        labels[Meta + "network_scope"] = details.Scope;
        labels[Meta + "network_internal"] = details.Internal ? "true" : "false";
        labels[Meta + "network_ingress"] = details.Ingress ? "true" : "false";
        AddSanitised(labels, Meta + "network_label_", details.Labels);
    }

    private void AddPorts(
        ContainerListResponse container, string ip, Dictionary<string, string> labels,
        List<IReadOnlyDictionary<string, string>> targets)
    {
        var added = false;
        foreach (var port in container.Ports ?? [])
        {
            if (port.Type != "tcp") continue;
            var target = new Dictionary<string, string>(labels, StringComparer.Ordinal)
            {
                [Meta + "port_private"] = Text(port.PrivatePort),
                ["__address__"] = Join(ip, port.PrivatePort),
            };
            if (port.PublicPort > 0)
            {
                target[Meta + "port_public"] = Text(port.PublicPort.Value);
                target[Meta + "port_public_ip"] = port.IP ?? "";
            }

            targets.Add(target);
            added = true;
        }

        if (added) return;
        targets.Add(new Dictionary<string, string>(labels, StringComparer.Ordinal)
        {
            ["__address__"] = container.GetNetworkMode() == "host"
                ? _addressing.HostNetworkingHost : Join(ip, _addressing.Port),
        });
    }

    private static string Join(string ip, int port) =>
        ip.Contains(':', StringComparison.Ordinal) ? $"[{ip}]:{Text(port)}" : $"{ip}:{Text(port)}";

    private static string Text(int number) => number.ToString(CultureInfo.InvariantCulture);

    private static void AddSanitised(
        Dictionary<string, string> labels, string prefix, IDictionary<string, string>? foreign)
    {
        if (foreign is null) return;
        // Sorted, so that the result is deterministic when two names are sanitised to the same label.
        foreach (var (name, value) in foreign.OrderBy(pair => pair.Key, StringComparer.Ordinal))
            labels[prefix + ForeignNames.Sanitise(name)] = value;
    }
}
