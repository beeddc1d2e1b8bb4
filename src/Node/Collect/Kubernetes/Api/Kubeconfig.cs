using System.Text;
using Weir.Routing.Configuration.Binding;
using Weir.Routing.Configuration.Http;
using Weir.Routing.Configuration.Library;
using Weir.Routing.Configuration.Values;
using Weir.Routing.Foundation.Text;
using Weir.Routing.Pipeline.Components;

namespace Weir.Node.Collect.Kubernetes.Api;

/// <summary>Reads the current context of a kubeconfig file in the same way as <c>kubectl</c>.</summary>
internal sealed class Kubeconfig
{
    private readonly string _path;
    private readonly string _text;

    private Kubeconfig(string path, string text)
    {
        _path = path;
        _text = text;
    }

    /// <param name="http">The HTTP options from Weir's configuration that still apply, such as the proxy and
    /// redirects.</param>
    /// <exception cref="ComponentException">The file is unreadable or invalid. The message contains none of its
    /// secrets.</exception>
    public static KubernetesServer Read(string path, HttpClientOptions http)
    {
        try
        {
            var text = File.ReadAllText(path);
            var root = YamlOptionsReader.ParseYaml(text, out var problem);
            if (root is null) throw new ComponentException($"{path}: {problem}");
            return new Kubeconfig(path, text).ServerOf(root, http);
        }
        catch (Exception unreadable) when (unreadable is IOException or UnauthorizedAccessException)
        {
            throw new ComponentException($"kubeconfig_file: {unreadable.Message}");
        }
    }

    private KubernetesServer ServerOf(Value root, HttpClientOptions http)
    {
        var current = Text(root, "current-context");
        if (current.Length == 0)
        {
            throw Fault("current-context is not set: run `sudo kubectl config use-context NAME --kubeconfig "
                + $"{ShellWord.Quote(_path)}`");
        }

        var context = Named(root, "contexts", current, "context");
        var cluster = Named(root, "clusters", Text(context, "cluster"), "cluster");
        var user = Text(context, "user") is { Length: > 0 } name ? Named(root, "users", name, "user") : context;
        if (Field(user, "exec") is not null || Field(user, "auth-provider") is not null)
            throw Fault("credential plugins are not supported: give the user a token, or use a service account");
        if (!HttpAddress.TryParse(Text(cluster, "server"), out var address, out var problem))
            throw Fault($"server: {problem}");
        return new KubernetesServer(
            address, WithProxy(WithUser(http, user), cluster) with { Tls = TlsOf(cluster, user) },
            Text(context, "namespace") is { Length: > 0 } own ? own : "default");
    }

    private HttpClientOptions WithUser(HttpClientOptions http, Value user)
    {
        if (Text(user, "tokenFile") is { Length: > 0 } file) return http with { BearerTokenFile = PathOf(file) };
        if (Text(user, "token") is { Length: > 0 } token) return http with { BearerToken = new Secret(token) };
        return Text(user, "username") is { Length: > 0 } name
            ? http with
            {
                BasicAuth = new BasicAuthOptions { Username = name, Password = new Secret(Text(user, "password")) },
            }
            : http;
    }

    private static HttpClientOptions WithProxy(HttpClientOptions http, Value cluster) =>
        Text(cluster, "proxy-url") is { Length: > 0 } proxy
            ? http with { Proxy = http.Proxy with { Url = proxy } } : http;

    private TlsOptions TlsOf(Value cluster, Value user) => new()
    {
        CaFile = FileOf(cluster, "certificate-authority"),
        CaPem = DataOf(cluster, "certificate-authority"),
        ServerName = Text(cluster, "tls-server-name"),
        InsecureSkipVerify = Field(cluster, "insecure-skip-tls-verify") is BoolValue { Value: true },
        CertificateFile = FileOf(user, "client-certificate"),
        CertificatePem = DataOf(user, "client-certificate"),
        KeyFile = FileOf(user, "client-key"),
        KeyPem = DataOf(user, "client-key") is { Length: > 0 } key ? new Secret(key) : null,
    };

    /// <summary>Returns the path in a field, or "" if there is a <c>-data</c> field too. Inline data takes precedence,
    /// as in <c>kubectl</c>.</summary>
    private string FileOf(Value map, string name) =>
        Text(map, name + "-data").Length == 0 && Text(map, name) is { Length: > 0 } file ? PathOf(file) : "";

    private string DataOf(Value map, string name)
    {
        try
        {
            return Encoding.UTF8.GetString(Convert.FromBase64String(Text(map, name + "-data")));
        }
        catch (FormatException)
        {
            throw Fault($"{name}-data is not valid base64");
        }
    }

    /// <summary>Resolves a path relative to the folder of the kubeconfig file.</summary>
    private string PathOf(string file) => Path.Combine(Path.GetDirectoryName(Path.GetFullPath(_path))!, file);

    private Value Named(Value root, string list, string name, string content)
    {
        var found = (Field(root, list) as ArrayValue)?.Elements.FirstOrDefault(one => Text(one, "name") == name);
        return found is not null && Field(found, content) is { } value
            ? value : throw Fault($"{list} has no \"{name}\"");
    }

    private static Value? Field(Value map, string name) =>
        (map as ObjectValue)?.Fields.FirstOrDefault(field => field.Key == name).Value;

    private static string Text(Value map, string name) => Field(map, name) is StringValue text ? text.Text : "";

    private ComponentException Fault(string problem) => new($"{_path}: {YamlCharacters.Explain(_text, problem)}");
}
