using Weir.Routing.Configuration.Http;

namespace Weir.Routing.Configuration.Doctor;

/// <summary>Finds a <c>sigv4</c> or <c>azuread</c> block that has no effect, because the endpoint's URL has a user.
/// Weir then sends basic authentication, whereas Prometheus and Alloy use the block.</summary>
internal sealed class UrlUserCheck : IConfigurationCheck
{
    public void Examine(ConfigurationView configuration, Findings findings)
    {
        foreach (var endpoint in configuration.Named("prometheus.remote_write").SelectMany(PushPathCheck.EndpointsOf))
        {
            if (!HttpAddress.TryParse(endpoint.Text("url"), out var url, out _) || url.UserInfo.Length == 0) continue;
            foreach (var block in endpoint.Blocks.Where(block => block.Name is "sigv4" or "azuread"))
            {
                findings.Add("no-effect", block.Header,
                    $"{block.Name} has no effect: the url has a user, which is sent as basic authentication instead",
                    "remove the user and password from the url");
            }
        }
    }
}
