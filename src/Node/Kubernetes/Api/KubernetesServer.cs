using Weir.Routing.Configuration.Http;
using Weir.Routing.Pipeline.Components;

namespace Weir.Node.Kubernetes.Api;

/// <summary>The API server of a cluster, and how to speak to it.</summary>
/// <param name="Namespace">That of this pod, or of the kubeconfig's context.</param>
internal sealed record KubernetesServer(Uri Address, HttpClientOptions Http, string Namespace)
{
    private const string AccountFolder = "/var/run/secrets/kubernetes.io/serviceaccount";
    private const string DefaultNamespace = "default";

    /// <param name="environment">Null where a variable is unset.</param>
    /// <param name="accountFolder">Where a pod finds its credentials.</param>
    /// <exception cref="ComponentException">There is none, or what describes it cannot be read.</exception>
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
