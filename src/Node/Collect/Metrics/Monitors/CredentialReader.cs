using Weir.Node.Collect.Kubernetes.Api;
using Weir.Routing.Configuration.Http;
using Weir.Routing.Configuration.Values;

namespace Weir.Node.Collect.Metrics.Monitors;

/// <summary>Reads the HTTP client settings of one resource, with the Secrets and ConfigMaps that they refer
/// to.</summary>
/// <param name="namespace">The resource's namespace. It cannot refer to Secrets in other namespaces.</param>
internal sealed class CredentialReader(WatchPool pool, string @namespace, MonitorOptions options)
{
    /// <summary>A placeholder for a Secret or ConfigMap value that has not been fetched. Parsing continues with it, so
    /// that one pass finds and requests all of a resource's references.</summary>
    private const string Unknown = "unknown";

    /// <summary>The referenced Secrets and ConfigMaps, each with its data at the time of reading.</summary>
    public Dictionary<DataWatch, KnownData?> Named { get; } = [];

    /// <summary>The spec fields that refer to files on the node, such as <c>spec.endpoints[0].bearerTokenFile</c>. Only
    /// ServiceMonitors may have them, and only with <c>allow_arbitrary_file_access</c>.</summary>
    public List<string> Files { get; } = [];

    /// <summary>Reads the authentication, TLS, proxy and other HTTP client settings from a part of the resource's
    /// spec.</summary>
    /// <param name="owner">The spec object that has these settings, such as an item of a ServiceMonitor's
    /// <c>endpoints</c>.</param>
    /// <param name="proxy">The spec object that has <c>proxyUrl</c>: the <c>prober</c> of a Probe, and otherwise the
    /// same object as <paramref name="owner"/>.</param>
    public HttpClientOptions Read(SpecField owner, SpecField proxy)
    {
        var tokenFile = FileOf(owner["bearerTokenFile"], "authorization");
        // Ignore a bearerTokenSecret with an empty name, which Helm charts often write.
        var token = tokenFile.Length == 0 && owner["bearerTokenSecret"] is var given && given["name"].Text.Length > 0
            ? SecretOf(given) : null;
        return owner.Checked(new HttpClientOptions
        {
            BearerTokenFile = tokenFile,
            BearerToken = token,
            BasicAuth = owner["basicAuth"] is { IsSet: true } basic ? new BasicAuthOptions
            {
                Username = basic["username"].IsSet ? ValueOf(basic["username"], isSecret: true) : "",
                Password = basic["password"].IsSet ? SecretOf(basic["password"]) : null,
            } : null,
            Authorization = owner["authorization"] is { IsSet: true } any ? any.Checked(new AuthorizationOptions
            {
                Type = any["type"].TextOr("Bearer"),
                Credentials = any["credentials"].IsSet ? SecretOf(any["credentials"]) : null,
            }) : null,
            OAuth2 = owner["oauth2"] is { IsSet: true } oauth2 ? OAuth2Of(oauth2) : null,
            Tls = owner["tlsConfig"] is { IsSet: true } tls ? TlsOf(tls) : null,
            Proxy = ReadProxy(proxy),
            FollowRedirects = owner["followRedirects"].Flag ?? true,
            EnableHttp2 = owner["enableHttp2"].Flag ?? owner["enableHTTP2"].Flag ?? true,
        });
    }

    private OAuth2Options OAuth2Of(SpecField oauth2) => oauth2.Checked(new OAuth2Options
    {
        ClientId = EitherOf(oauth2["clientId"]),
        ClientSecret = SecretOf(oauth2["clientSecret"]),
        TokenUrl = oauth2["tokenUrl"].Text,
        Scopes = oauth2["scopes"].Texts(),
        EndpointParameters = oauth2["endpointParams"].ToMap(value => value.Text),
        Tls = oauth2["tlsConfig"] is { IsSet: true } tls ? TlsOf(tls) : null,
        Proxy = ReadProxy(oauth2),
    });

    /// <summary>Reads the proxy settings. If neither <c>proxyUrl</c> nor <c>proxyFromEnvironment</c> is set, the other
    /// proxy fields are ignored, because the schema allows them without a proxy.</summary>
    private ProxyOptions ReadProxy(SpecField owner)
    {
        var url = owner["proxyUrl"];
        var hasUrl = url.Text.Length > 0;
        if (!hasUrl && owner["proxyFromEnvironment"].Flag != true) return new ProxyOptions();
        var headers = owner["proxyConnectHeader"]
            .ToMap<IReadOnlyList<Secret>>(values => [.. values.Items().Select(SecretOf)]);
        if (headers.Keys.Any(name => name.AsSpan().ContainsAnyExceptInRange('!', '~')))
            throw owner["proxyConnectHeader"].Wrong("a header name must be printable ASCII without spaces");
        return url.Checked(new ProxyOptions
        {
            Url = url.Text,
            NoProxy = hasUrl ? owner["noProxy"].Text : "",
            FromEnvironment = !hasUrl,
            ConnectHeaders = headers,
        });
    }

    private TlsOptions TlsOf(SpecField tls) => tls.Checked(new TlsOptions
    {
        CaFile = FileOf(tls["caFile"], "ca"),
        CertificateFile = FileOf(tls["certFile"], "cert"),
        KeyFile = FileOf(tls["keyFile"], "keySecret"),
        CaPem = EitherOf(tls["ca"]),
        CertificatePem = EitherOf(tls["cert"]),
        KeyPem = tls["keySecret"].IsSet ? SecretOf(tls["keySecret"]) : null,
        ServerName = tls["serverName"].Text,
        InsecureSkipVerify = tls["insecureSkipVerify"].Flag ?? false,
        VersionMin = ReadVersion(tls["minVersion"]),
        VersionMax = ReadVersion(tls["maxVersion"]),
    });

    private static TlsVersion ReadVersion(SpecField version) => version.Text switch
    {
        "" => TlsVersion.Default,
        "TLS10" => TlsVersion.Tls10,
        "TLS11" => TlsVersion.Tls11,
        "TLS12" => TlsVersion.Tls12,
        "TLS13" => TlsVersion.Tls13,
        _ => throw version.Wrong("it must be TLS10, TLS11, TLS12 or TLS13"),
    };

    /// <param name="instead">The alternative field that accepts a Secret, for the error message.</param>
    private string FileOf(SpecField file, string instead)
    {
        if (file.Text.Length == 0) return "";
        if (options is not ServiceMonitorsOptions { AllowsFiles: true })
        {
            throw file.Wrong($"access to files on Weir's node is not allowed; use {instead} with a Secret"
                + (options is ServiceMonitorsOptions ? ", or set allow_arbitrary_file_access = true" : ""));
        }

        if (file.Text.Contains('\0', StringComparison.Ordinal)) throw file.Wrong("not a valid path");
        Files.Add(file.Path);
        return file.Text;
    }

    /// <summary>Reads a value from a Secret or a ConfigMap. Returns "" if the field refers to neither.</summary>
    private string EitherOf(SpecField either) => either["secret"].IsSet ? ValueOf(either["secret"], isSecret: true)
        : either["configMap"].IsSet ? ValueOf(either["configMap"], isSecret: false) : "";

    private Secret SecretOf(SpecField reference) => new(ValueOf(reference, isSecret: true));

    private string ValueOf(SpecField reference, bool isSecret)
    {
        var (name, key) = (reference["name"].RequiredText(), reference["key"].RequiredText());
        if (name is "." or "..") throw reference["name"].Wrong("not a valid Kubernetes name");
        var watch = pool.Share(
            $"{isSecret} {@namespace}/{name}", () => new DataWatch(pool, isSecret, @namespace, name));
        if (!Named.TryGetValue(watch, out var known)) Named[watch] = known = watch.Known;
        return known?.Values is not { } values ? Unknown
            : values.GetValueOrDefault(key) ?? throw reference.Wrong($"{watch.About} has no key \"{key}\"");
    }
}
