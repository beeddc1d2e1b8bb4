using Weir.Node.Application.Settings;
using Weir.Node.Operate.Configuration;
using Weir.Node.OperatingSystem;
using Weir.Node.Watch.Alerting.Rules;
using Weir.Protocol.Cluster;
using Weir.Routing.Cluster.Calls;
using Weir.Routing.Delivery.Destinations;
using Weir.Routing.Delivery.Lanes;
using Weir.Routing.Foundation.Faults;

namespace Weir.Node.Application.Hosting;

/// <summary>Lists the settings that a node should change because it has become a host.</summary>
/// <param name="variables">The environment with which the host runs.</param>
/// <param name="writers">The endpoints of the writers.</param>
internal sealed class JoinEdits(
    NodeSettings settings, IReadOnlyDictionary<string, string> variables, IReadOnlyList<DirectoryEntry> writers)
{
    private const string BuiltInDestination = "loki.write.default", StoreCopy = "--store.copy=3d";

    /// <summary>The file that has the options and variables of a service; null for any other node.</summary>
    public string? EnvironmentFile { get; init; }

    /// <returns>One sentence for each edit, the most urgent first.</returns>
    public List<string> List()
    {
        var path = settings.Configuration;
        var read = path is null ? null : new ConfigurationReader(settings.Stability, settings.Format).ReadPath(path);
        List<string> edits = [.. read is null ? ListForBuiltIn() : ListForFile(read)];

        var block = read?.Plans?.FirstOrDefault(plan => plan.Name == AlertingOptions.BlockName);
        var host = new VariableContext
        {
            Role = NodeRole.Host, Configuration = read,
            Alerting = block is null ? new AlertingOptions() : block.Preview() as AlertingOptions,
        };
        var unused = new UnusedVariables(variables).Find(host).Where(fault => fault.Kind == VariableFaults.OtherRole)
            .Select(fault => fault.Subject).ToList();
        if (unused.Count > 0)
        {
            edits.Add($"{EnvironmentFile ?? "Environment"}: remove the variables that a host does not use, and set "
                + $"them on the writers if you need them: {string.Join(", ", unused)}.");
        }

        var isStoreEnabled = settings.StoreEnabled == true;
        var hasStore = isStoreEnabled || File.Exists(Path.Combine(settings.StoragePath, "store.db"));
        if (hasStore && settings.Retention is null)
        {
            var change = isStoreEnabled ? $"replace --store.enabled with {StoreCopy}" : $"add {StoreCopy}";
            edits.Add($"{EnvironmentFile ?? "Options"}: {change}, so that `weir logs` finds this host's new lines.");
        }

        return edits;
    }

    private IEnumerable<string> ListForFile(ReadConfiguration read)
    {
        foreach (var plan in read.Plans ?? [])
        {
            var options = plan.Preview();
            if (options is null) continue;
            var routes = GetRoutes(plan.Id);
            foreach (var warning in RoleWarnings.ListOnHost(options, routes))
            {
                var fault = warning.FitTo(plan.Id, isPromtail: read.PositionsFile is not null);
                // Without the writers' endpoints, it is unknown which tenant they use. A writer that is still starting
                // does not report them.
                var isUncertain = routes.Count == 0 && fault.Kind == DestinationFaults.TenantIgnored;
                var advice = isUncertain
                    ? $"the writers may use another tenant than \"{fault.Subject}\"; {fault.Remedy}"
                    : $"{fault.Message} [{fault.Code}]";
                yield return $"{settings.Configuration}, {plan.Id}: {advice}";
            }
        }
    }

    private IEnumerable<string> ListForBuiltIn()
    {
        var tenant = variables.GetValueOrDefault(WeirVariables.LokiTenant, "");
        var isShared = GetRoutes(BuiltInDestination).Exists(route => route.IsDefaultTenant(tenant));
        if (tenant.Length == 0 || isShared) yield break;
        yield return $"The writers' default tenant applies instead of {WeirVariables.LokiTenant}. To keep yours, run "
            + $"the file that `weir config export` prints, with tenant_id in {BuiltInDestination}.";
    }

    private List<EndpointRoute> GetRoutes(string destination)
    {
        var matched = DestinationMatch.Find(destination, writers.Select(entry => entry.Destination));
        return [.. writers.Where(entry => entry.Destination == matched).Select(EndpointPolicies.CreateRoute)];
    }
}
