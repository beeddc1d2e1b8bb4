using System.Security.Cryptography;
using System.Text;
using Weir.Protocol.Otlp;
using Weir.Routing.Configuration.Http;
using Weir.Routing.Delivery.Destinations;
using Weir.Routing.Pipeline.Components;
using Weir.Routing.Pipeline.Process;
using Weir.Routing.Pipeline.Stages;

namespace Weir.Node.Collect.Sources;

/// <summary>Identifies where the lines of a source go: the endpoints, and the settings that choose a tenant. The names
/// of components do not count, so a route stays the same when its components are renamed.</summary>
/// <seealso href="docs/formats/positions.md"/>
internal static class SourceRoute
{
    private const string TenantHeader = "X-Scope-OrgID";

    /// <summary>Lists the components that a source refers to, directly or through others.</summary>
    /// <param name="isWanted">Selects the components of interest.</param>
    /// <returns>Null if the host has no graph, or if the source has been removed from it.</returns>
    public static List<ConfiguredComponent>? ListUsed(IComponentHost host, Func<ConfiguredComponent, bool> isWanted)
    {
        var used = (host.ListConfigured() ?? []).Where(isWanted)
            .Where(component => host.Events.HeldSources.ListSourcesUsing(component.Id).Contains(host.Id)).ToList();
        // Check this last, because a reload may remove the source while the list is made.
        var isConfigured = host.ListConfigured()?.Any(component => component.Id == host.Id) == true;
        return isConfigured ? used : null;
    }

    /// <returns>The hash of a running source's route, or null if the source is not part of a graph.</returns>
    public static string? Find(IComponentHost host, string input)
    {
        var used = ListUsed(host, component => ListParts(component).Any());
        return used is null ? null : Hash(used, input);
    }

    /// <summary>Returns the hash of a source's route in a configuration that does not run.</summary>
    public static string Calculate(ComponentState source, IReadOnlyList<ComponentState> components)
    {
        var references = source.References.ToHashSet();
        var used = new List<ConfiguredComponent>();
        // Each component is listed after those that it refers to, so one pass from the end finds all.
        foreach (var component in components.Reverse())
        {
            if (!references.Contains(component.Id)) continue;
            references.UnionWith(component.References);
            used.Add(new ConfiguredComponent(component.Id, null, component.Options));
        }

        return Hash(used, "");
    }

    private static string Hash(List<ConfiguredComponent> used, string input)
    {
        var parts = used.SelectMany(ListParts).Distinct().Order(StringComparer.Ordinal).Prepend(input);
        return Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(string.Join('\n', parts))));
    }

    private static IEnumerable<string> ListParts(ConfiguredComponent component)
    {
        switch (component.Options)
        {
            case WriteOptions write:
                var endpoints = write.Endpoints.Select(endpoint => Describe(endpoint, endpoint.Headers, endpoint.Http));
                return endpoints.DefaultIfEmpty(GetLocalId(component.Id))
                    .Select(endpoint => $"{endpoint} {write.TenantId} {write.TenantLabel}");
            case IOtlpExporterOptions exporter:
                var logs = exporter.EndpointOf(OtlpSignal.Logs);
                return [logs is null ? GetLocalId(component.Id) : Describe(logs, logs.Headers, logs.Http)];
            case ProcessOptions process:
                return ListTenants(process.Stages);
            default:
                return [];
        }
    }

    /// <summary>Identifies a destination without an endpoint, as on a fleet's host, where the writers have the
    /// endpoints.</summary>
    private static string GetLocalId(string id) => id[(id.LastIndexOf('/') + 1)..];

    private static string Describe(
        IEndpointOptions endpoint, IReadOnlyDictionary<string, string> headers, HttpClientOptions http)
    {
        var address = endpoint.Url;
        if (Uri.TryCreate(address, UriKind.Absolute, out var url) && url.Host.Length > 0)
        {
            // The built-in configuration names the embedded store by its listen address, and a file by loopback.
            var isLocal = url.IsLoopback || url.Host is "0.0.0.0" or "[::]";
            address = $"{(isLocal ? "localhost" : url.Host)}:{url.Port}{url.AbsolutePath}";
        }

        var header = headers.FirstOrDefault(pair => pair.Key.Equals(TenantHeader, StringComparison.OrdinalIgnoreCase));
        // A gateway, such as Grafana Cloud's, chooses the tenant by the user name.
        return $"{address} {header.Value ?? endpoint.TenantId} {http.BasicAuth?.Username}";
    }

    private static IEnumerable<string> ListTenants(IEnumerable<IStageOptions> stages) =>
        stages.SelectMany(IEnumerable<string> (stage) => stage switch
        {
            TenantStageOptions tenant => [$"stage.tenant {tenant.Value} {tenant.Label} {tenant.Source}"],
            MatchOptions match => ListTenants(match.Stages),
            _ => [],
        });
}
