using Weir.Routing.Configuration.Http;
using Weir.Routing.Pipeline.Components;

namespace Weir.Node.Collect.Kubernetes.Api;

/// <summary>The address of a Kubernetes API server, and the HTTP options for connecting to it.</summary>
/// <param name="Namespace">The namespace of Weir's own pod, or of the kubeconfig's context.</param>
internal sealed record KubernetesServer(Uri Address, HttpClientOptions Http, string Namespace)
{
    private const string AccountFolder = "/var/run/secrets/kubernetes.io/serviceaccount";
    private const string DefaultNamespace = "default";

    /// <param name="environment">Reads an environment variable, and returns null if it is unset.</param>
    /// <param name="accountFolder">The folder with the pod's service account credentials.</param>
    /// <exception cref="ComponentException">No cluster is configured or detected, or the kubeconfig file is
    /// unusable.</exception>
    public static KubernetesServer Of(
        KubernetesClientOptions options, Func<string, string?> environment, string accountFolder = AccountFolder)
    {
        var own = TextOf(Path.Combine(accountFolder, "namespace")) is { Length: > 0 } name ? name : DefaultNamespace;
        // As in Prometheus, the configured credentials are only for api_server, and a kubeconfig file wins over it.
        var anonymous = options.Http with
        {
            BasicAuth = null, Authorization = null, OAuth2 = null, BearerToken = null, BearerTokenFile = "",
        };
        if (options.KubeconfigFile.Length > 0) return Kubeconfig.Read(options.KubeconfigFile, anonymous);
        if (options.ApiServer.Length > 0)
            return new KubernetesServer(HttpAddress.Parse(options.ApiServer), options.Http, own);
        var (host, port) = (environment("KUBERNETES_SERVICE_HOST"), environment("KUBERNETES_SERVICE_PORT"));
        if (string.IsNullOrEmpty(host) || string.IsNullOrEmpty(port))
        {
            throw new ComponentException("no cluster found: Weir is not running in a pod (KUBERNETES_SERVICE_HOST is "
                + "unset); set kubeconfig_file, or api_server");
        }

        var address = host.Contains(':', StringComparison.Ordinal) ? $"[{host}]" : host;
        return new KubernetesServer(new Uri($"https://{address}:{port}/"), anonymous with
        {
            BearerTokenFile = Path.Combine(accountFolder, "token"), // the kubelet replaces it once an hour
            Tls = new TlsOptions { CaFile = Path.Combine(accountFolder, "ca.crt") },
        }, own);
    }

    private static string TextOf(string file)
    {
        try
        {
            return File.ReadAllText(file).Trim();
        }
        catch (Exception absent) when (absent is IOException or UnauthorizedAccessException)
        {
            return "";
        }
    }
}
