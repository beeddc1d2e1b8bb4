using Weir.Routing.Configuration.Http;

namespace Weir.Routing.Configuration.Doctor;

/// <summary>Finds endpoints whose host is a placeholder. The configuration loads, but every push fails.</summary>
internal sealed class PlaceholderHostCheck : IConfigurationCheck
{
    public void Examine(ConfigurationView configuration, Findings findings)
    {
        foreach (var endpoint in configuration.Components
            .Where(component => component.IsDestination).SelectMany(PushPathCheck.EndpointsOf))
        {
            if (!HttpAddress.TryParse(endpoint.Text("url"), out var url, out _)
                || HttpAddress.PlaceholderOf(url) is null) continue;
            findings.Add("placeholder-host", endpoint.PlaceOf("url"),
                "the url does not have a valid host name, so nothing can be delivered",
                "replace it with the server's name or address");
        }
    }
}
