using System.Text;
using Weir.Routing.Foundation.Text;

namespace Weir.Routing.Configuration.Doctor;

/// <summary>Finds configurations that use a separate endpoint for each tenant. An endpoint's tenant is only a default,
/// not a filter, so every tenant's data is sent to every endpoint, with every password.</summary>
internal sealed class TenantEndpointsCheck : IConfigurationCheck
{
    private const string TenantLabel = "__tenant_id__";

    public void Examine(ConfigurationView configuration, Findings findings)
    {
        foreach (var write in configuration.Components.Where(component => component.IsDestination))
        {
            var endpoints = PushPathCheck.EndpointsOf(write).Where(one => !SelectsTenants(one)).ToList();
            var namesTenants = endpoints.Select(GetTenant).Where(id => id.Length > 0).Distinct().Count() > 1;
            var hasLogins = endpoints.Where(one => DescribeCredentials(one).Any())
                .CountBy(one => one.Text("url")).Any(url => url.Key.Length > 0 && url.Value > 1);
            // A destination that nothing feeds is taken to be a writer's, whose hosts may set tenants. Report it only
            // if several endpoints with credentials have the same URL. Different tenant ids alone are no evidence
            // there, because a copy to a second server often uses another tenant.
            var isWrong = SetsTenants(write) ? namesTenants || hasLogins : write.FedBy.Count == 0 && hasLogins;
            if (!isWrong) continue;
            findings.Add("endpoint-per-tenant", endpoints[1].Header,
                "every endpoint gets the data of every tenant, so each tenant is also sent with the other tenants' "
                + "credentials: an endpoint's tenant is only a default, not a filter",
                $"use one endpoint per URL, with a tenant block for each tenant:{Rewrite(endpoints)}");
        }
    }

    private static bool SelectsTenants(BodyView endpoint) =>
        endpoint.Gives("match") || endpoint.Gives("unmatched")
        || endpoint.Gives("tenants_file") || endpoint.Gives("other_tenants")
        || endpoint.Blocks.Any(block => block.Name == "tenant");

    private static bool SetsTenants(ComponentView write) => write.Upstream().SelectMany(one => one.Body.All).Any(body =>
        body.Name is "stage.tenant" or "loki.source.api" || body.Gives("tenant_label")
        || body.Text("target_label") == TenantLabel
        || body.Map("values").Concat(body.Map("labels")).Any(label => label.Name == TenantLabel));

    private static string GetTenant(BodyView endpoint) => endpoint.Text("tenant_id") is { Length: > 0 } id ? id
        : endpoint.Map("headers")
            .FirstOrDefault(one => one.Name.Equals("X-Scope-OrgID", StringComparison.OrdinalIgnoreCase)).Text ?? "";

    private static string Rewrite(List<BodyView> endpoints)
    {
        var text = new StringBuilder();
        var servers = endpoints.GroupBy(endpoint => endpoint.Text("url")).ToList();
        foreach (var server in servers)
        {
            var url = Uri.TryCreate(server.Key, UriKind.Absolute, out var parsed)
                ? new DisplayUrl(parsed.AbsoluteUri).Brief : "…";
            Add(1, "endpoint {");
            Add(2, $"url = \"{url}\"");
            if (servers.Count > 1) Add(2, "other_tenants = \"skip\"");
            foreach (var endpoint in server)
            {
                Add(2, "tenant {");
                Add(3, $"id = \"{(GetTenant(endpoint) is { Length: > 0 } id ? id : "…")}\"");
                foreach (var line in DescribeCredentials(endpoint)) Add(3, line);
                Add(2, "}");
            }

            Add(1, "}");
        }

        return text.ToString();

        void Add(int depth, string line) => text.Append('\n').Append(' ', 2 * depth).Append(line);
    }

    private static IEnumerable<string> DescribeCredentials(BodyView endpoint) =>
        DescribeArguments(endpoint).Where(line => line.StartsWith("bearer_token", StringComparison.Ordinal)).Concat(
            endpoint.Blocks.Where(block => block.Name is "basic_auth" or "authorization" or "oauth2"
                    || block.Gives("cert_file") || block.Gives("cert_pem"))
                .SelectMany(block => DescribeArguments(block).Select(line => $"  {line}")
                    .Prepend($"{block.Name} {{").Append("}")));

    /// <summary>Shows only values that are known not to be secret.</summary>
    private static IEnumerable<string> DescribeArguments(BodyView body) =>
        from attribute in body.Syntax.Body.Attributes
        let name = attribute.Name
        let isPublic = name is "username" or "client_id" or "type" || name.EndsWith("_file", StringComparison.Ordinal)
        select $"{name} = \"{(isPublic && body.Text(name).Length > 0 ? body.Text(name) : "…")}\"";
}
