using System.Text;
using Weir.Node.Collect.Kubernetes.Api;
using Weir.Routing.Pipeline.Components;

namespace Weir.Node.Tests.Collect.Kubernetes;

/// <summary>Where the API of a cluster is, and who asks.</summary>
public sealed class KubernetesServerTests : IDisposable
{
    private readonly string _folder = Directory.CreateTempSubdirectory("weir-kubeconfig-").FullName;

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Fact]
    public void In_a_pod_it_is_the_own_cluster_with_the_credentials_of_the_service_account()
    {
        File.WriteAllText(Path.Combine(_folder, "namespace"), "shop\n");
        var environment = new Dictionary<string, string>
        {
            ["KUBERNETES_SERVICE_HOST"] = "fd00::1", ["KUBERNETES_SERVICE_PORT"] = "443",
        };

        var server = KubernetesServer.Of(new(), environment.GetValueOrDefault, _folder);

        Assert.Equal(("https://[fd00::1]/", "shop"), (server.Address.ToString(), server.Namespace));
        Assert.Equal(Path.Combine(_folder, "token"), server.Http.BearerTokenFile);
        Assert.Equal(Path.Combine(_folder, "ca.crt"), server.Http.Tls?.CaFile);
    }

    [Fact]
    public void Elsewhere_it_is_said_what_to_set()
    {
        var fault = Assert.Throws<ComponentException>(() => KubernetesServer.Of(new(), _ => null, _folder));

        Assert.Contains("set kubeconfig_file, or api_server", fault.Message);
    }

    [Fact]
    public void A_kubeconfig_says_it_with_its_current_context()
    {
        var key = Convert.ToBase64String(Encoding.UTF8.GetBytes("KEY"));

        var server = Read($$$"""
            apiVersion: v1
            current-context: b
            contexts:
            - {name: a, context: {cluster: none, user: none}}
            - {name: b, context: {cluster: home, user: me, namespace: shop}}
            clusters:
            - name: home
              cluster: {server: "https://127.0.0.1:6443", certificate-authority: ca.crt, tls-server-name: api}
            users:
            - name: me
              user: {client-certificate: me.crt, client-key-data: {{{key}}}, token: secret}
            """);

        Assert.Equal(("https://127.0.0.1:6443/", "shop"), (server.Address.ToString(), server.Namespace));
        Assert.Equal("secret", server.Http.BearerToken?.Reveal());
        var tls = server.Http.Tls!;
        Assert.Equal((Path.Combine(_folder, "ca.crt"), "api"), (tls.CaFile, tls.ServerName));
        Assert.Equal((Path.Combine(_folder, "me.crt"), "KEY"), (tls.CertificateFile, tls.KeyPem?.Reveal()));
    }

    [Theory]
    [InlineData("a: [", "the text is not valid YAML")]
    [InlineData("a: b", "current-context is not set")]
    [InlineData("current-context: x", "contexts has no \"x\"")]
    [InlineData("{current-context: x, contexts: [{name: x, context: {cluster: c}}]}", "clusters has no \"c\"")]
    [InlineData("{current-context: x, contexts: [{name: x, context: {cluster: c, user: u}}], "
        + "clusters: [{name: c, cluster: {server: 'https://a'}}], users: [{name: u, user: {exec: {command: aws}}}]}",
        "credential plugins are not supported")]
    [InlineData("{current-context: x, contexts: [{name: x, context: {cluster: c}}], "
        + "clusters: [{name: c, cluster: {server: a}}]}", "server: it must begin with http:// or https://")]
    public void What_is_wrong_with_a_kubeconfig_is_named(string text, string expected)
    {
        var fault = Assert.Throws<ComponentException>(() => Read(text));

        Assert.Contains(expected, fault.Message);
    }

    private KubernetesServer Read(string text)
    {
        var path = Path.Combine(_folder, "config");
        File.WriteAllText(path, text);
        return KubernetesServer.Of(new KubernetesClientOptions { KubeconfigFile = path }, _ => null, _folder);
    }
}
