using Weir.Routing.Configuration.Http;
using Weir.Routing.Foundation.Text;

namespace Weir.Routing.Configuration.Doctor;

/// <summary>Finds endpoint URLs whose path is not that of the push API. Weir uses the path exactly as it is
/// written.</summary>
internal sealed class PushPathCheck : IConfigurationCheck
{
    private const string Code = "push-path";
    private const string PushPath = "/loki/api/v1/push";
    private const string WritePath = "/api/v1/write";

    public void Examine(ConfigurationView configuration, Findings findings)
    {
        foreach (var endpoint in configuration.Named("loki.write").SelectMany(EndpointsOf))
        {
            if (!HttpAddress.TryParse(endpoint.Text("url"), out var url, out _)
                || HttpAddress.PlaceholderOf(url) is not null
                || url.AbsolutePath.TrimEnd('/').EndsWith("/push", StringComparison.Ordinal)) continue;
            // The hint shows only the scheme and server, because the URL may contain a user and a password.
            var server = url.GetComponents(UriComponents.SchemeAndServer, UriFormat.UriEscaped);
            if (url.AbsolutePath.EndsWith(WritePath, StringComparison.Ordinal))
                findings.Add(Code, endpoint.PlaceOf("url"),
                    "this is a remote write address, which does not accept logs",
                    "send samples there with prometheus.remote_write; Loki accepts "
                    + $"pushes at http://HOST:3100{PushPath}");
            else findings.Add(Code, endpoint.PlaceOf("url"),
                $"the url's path is {new DisplayUrl(url.AbsolutePath)}, for which Loki returns 404",
                $"Loki accepts pushes at {server}{PushPath}");
        }

        foreach (var endpoint in configuration.Named("prometheus.remote_write").SelectMany(EndpointsOf))
            ExamineRemoteWrite(endpoint, findings);
    }

    private static void ExamineRemoteWrite(BodyView endpoint, Findings findings)
    {
        if (!HttpAddress.TryParse(endpoint.Text("url"), out var url, out _)
            || HttpAddress.PlaceholderOf(url) is not null) return;
        if (url.AbsolutePath.EndsWith(PushPath, StringComparison.Ordinal))
            findings.Add(Code, endpoint.PlaceOf("url"), "this is a Loki address, which does not accept samples",
                $"Prometheus accepts samples at http://HOST:9090{WritePath}");
        else if (url.AbsolutePath == "/")
            findings.Add(Code, endpoint.PlaceOf("url"), "the url has no path, so it is not a remote write address",
                $"Prometheus expects {url.GetComponents(UriComponents.SchemeAndServer, UriFormat.UriEscaped)}"
                + $"{WritePath}, and Mimir expects /api/v1/push");
    }

    internal static IEnumerable<BodyView> EndpointsOf(ComponentView write) =>
        write.Body.Blocks.Where(block => block.Name == "endpoint");
}
