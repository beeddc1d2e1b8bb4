namespace Weir.Routing.Configuration.Doctor;

/// <summary>Finds endpoints that would send the same lines to the same URL and tenant twice.</summary>
internal sealed class DuplicateEndpointCheck : IConfigurationCheck
{
    public void Examine(ConfigurationView configuration, Findings findings)
    {
        // The key includes the origin of the lines, because two endpoints only duplicate lines if they share one. Each
        // source is an origin, and so is the loki.write itself, which finds duplicates within one component even if it
        // has no source.
        var seen = new Dictionary<(object From, string Url, string Tenant, string Labels), BodyView>();
        foreach (var write in configuration.Named("loki.write"))
        {
            var labels = LabelsOf(write);
            IEnumerable<object> origins = [write, .. write.Sources()];
            foreach (var endpoint in PushPathCheck.EndpointsOf(write))
            {
                var (url, tenant) = (endpoint.Text("url").TrimEnd('/'), endpoint.Text("tenant_id"));
                if (url.Length == 0 || endpoint.Text("other_tenants") == "skip") continue;
                if (endpoint.Gives("match") || endpoint.Gives("unmatched")) continue;
                BodyView? first = null;
                foreach (var origin in origins)
                    if (!seen.TryAdd((origin, url, tenant, labels), endpoint))
                        first ??= seen[(origin, url, tenant, labels)];
                if (first is null) continue;
                findings.Add("duplicate-endpoint", endpoint.PlaceOf("url"),
                    $"the endpoint in line {first.Header.Line} has the same address, so lines are sent twice",
                    "remove one of them, or send them to different tenants with tenant_id");
            }
        }
    }

    private static string LabelsOf(ComponentView write) => string.Join('\n', write.Body.Map("external_labels")
        .OrderBy(label => label.Name, StringComparer.Ordinal).Select(label => $"{label.Name}={label.Text}"));
}
