namespace Weir.Routing.Configuration.Doctor;

/// <summary>Finds <c>write_relabel_config</c> rules on a node that is only a writer. They have no effect, because the
/// agents apply their own rules.</summary>
internal sealed class WriterRulesCheck : IConfigurationCheck
{
    public void Examine(ConfigurationView configuration, Findings findings)
    {
        if (!configuration.Named("cluster").Any(cluster => cluster.Body.Texts("roles") is ["writer"])) return;
        var endpoints = configuration.Named("prometheus.remote_write").SelectMany(PushPathCheck.EndpointsOf);
        foreach (var rule in endpoints.SelectMany(endpoint => endpoint.Blocks)
            .Where(block => block.Name == "write_relabel_config"))
        {
            findings.Add("no-effect", rule.Header,
                "this rule has no effect: agents apply the rules of their own configuration before a writer gets "
                + "their samples",
                "move it into a prometheus.relabel, or the same endpoint, in the agents' configuration");
        }
    }
}
