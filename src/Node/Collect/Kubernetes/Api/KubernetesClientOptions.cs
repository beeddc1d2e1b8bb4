using Weir.Routing.Configuration.Binding;
using Weir.Routing.Configuration.Http;

namespace Weir.Node.Collect.Kubernetes.Api;

/// <summary>Connection to the Kubernetes API. Without arguments, the in-cluster configuration is used.</summary>
public sealed record KubernetesClientOptions : IValidated
{
    /// <summary>URL of the API server.</summary>
    [Argument("api_server")]
    public string ApiServer { get; init; } = "";

    /// <summary>Kubeconfig file with address and credentials. Its current context is used.</summary>
    [Argument("kubeconfig_file")]
    public string KubeconfigFile { get; init; } = "";

    /// <summary>How to connect to <c>api_server</c>.</summary>
    [Inline]
    public HttpClientOptions Http { get; init; } = new();

    /// <inheritdoc/>
    public void Validate(OptionProblems problems)
    {
        if (ApiServer.Length > 0 && KubeconfigFile.Length > 0)
            problems.Warn("api_server", "it is ignored, because kubeconfig_file is set", "remove one of them");
        if (ApiServer.Length > 0 && !HttpAddress.TryParse(ApiServer, out _, out var problem))
            problems.Add("api_server", problem);
        if (ApiServer.Length == 0 && (Http.IsAuthenticated || Http.Tls is not null))
        {
            problems.Warn("api_server", "it is not set, so credentials and tls_config are ignored",
                "the in-cluster configuration and kubeconfig_file provide their own");
        }
    }
}
