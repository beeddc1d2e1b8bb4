namespace Weir.Node.Collect.Docker;

/// <summary>The engine lists the address and the ports of a container only while it runs, but its log is also read just
/// before and after that. This class completes such a target from an inspection, so that relabeling rules treat the
/// first and last lines like all others.</summary>
internal static class InspectedTargets
{
    private const string Meta = "__meta_docker_";
    private const string Address = "__address__";
    private const string Ip = Meta + "network_ip";
    private const string PrivatePort = Meta + "port_private";
    private const string Tcp = "/tcp";

    public static bool IsIncomplete(IReadOnlyDictionary<string, string> target) =>
        target.GetValueOrDefault(Ip) is null or "" && target.GetValueOrDefault(Address) is [':', ..]
        && !target.ContainsKey(PrivatePort) && target.GetValueOrDefault(Meta + "container_network_mode") != "none";

    public static bool HasPorts(ContainerDetails details) => ListPorts(details).Count > 0;

    /// <returns>One target for each TCP port, or one if there is none, as from <see cref="ContainerTargets"/>.
    /// </returns>
    public static List<IReadOnlyDictionary<string, string>> Complete(
        IReadOnlyDictionary<string, string> target, ContainerDetails details)
    {
        var network = target.GetValueOrDefault(Meta + "network_name");
        var ip = details.NetworkSettings?.Networks?.FirstOrDefault(pair => pair.Key == network).Value?.IPAddress ?? "";
        var common = new Dictionary<string, string>(target) { [Ip] = ip, [Address] = ip + target[Address] };
        var targets = new List<IReadOnlyDictionary<string, string>>();
        foreach (var (name, bindings) in ListPorts(details))
        {
            if (!name.EndsWith(Tcp, StringComparison.Ordinal)) continue;
            var port = name[..^Tcp.Length];
            var exposed = new Dictionary<string, string>(common) { [PrivatePort] = port, [Address] = $"{ip}:{port}" };
            if (bindings is null or []) targets.Add(exposed);
            foreach (var binding in bindings ?? [])
            {
                targets.Add(new Dictionary<string, string>(exposed)
                {
                    [Meta + "port_public"] = binding.HostPort ?? "",
                    [Meta + "port_public_ip"] = string.IsNullOrEmpty(binding.HostIp) ? "0.0.0.0" : binding.HostIp,
                });
            }
        }

        return targets.Count > 0 ? targets : [common];
    }

    private static IDictionary<string, InspectedBinding[]?> ListPorts(ContainerDetails details)
    {
        var open = details.NetworkSettings?.Ports;
        if (open?.Count > 0) return open;
        var configured = details.HostConfig?.PortBindings?.ToDictionary() ?? [];
        foreach (var name in details.Config?.ExposedPorts?.Keys ?? []) configured.TryAdd(name, null);
        return configured;
    }
}
