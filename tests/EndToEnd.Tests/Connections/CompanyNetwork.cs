using System.Net;
using System.Net.NetworkInformation;
using System.Net.Sockets;
using Weir.EndToEnd.Tests.Support;
using Weir.Support;

namespace Weir.EndToEnd.Tests.Connections;

/// <summary>A private CA, an nginx server for each row, and proxies, all on loopback. Tinyproxy does the proxying, and
/// HAProxy in front of it adds TLS and access rules.</summary>
internal sealed class CompanyNetwork : IAsyncDisposable
{
    private const string CodeSigning = "1.3.6.1.5.5.7.3.3";

    private static readonly string[] NginxBuffers = ["client_body", "proxy", "fastcgi", "uwsgi", "scgi"];
    private static readonly string[] Proxies = ["OPEN_PROXY", "PLAIN_PROXY", "LOGIN_PROXY", "TEAM_PROXY", "TLS_PROXY"];

    private readonly TcpListener _firewall = new(IPAddress.Loopback, 0);
    private readonly List<WeirProcess> _processes = [];
    private readonly Dictionary<string, int> _ports = [];

    public string Folder { get; } = Directory.CreateTempSubdirectory("weir-company-").FullName;

    public CompanyCertificates Certificates => field ??= new CompanyCertificates(Folder);

    /// <summary>Whether anyone has connected to the issuer URL that never responds.</summary>
    public bool HasFirewallBeenAsked => _firewall.Pending();

    /// <summary>A line for each request: the port and the status.</summary>
    public string[] Requests => File.ReadAllLines($"{Folder}/access.log");

    public async Task StartAsync(IReadOnlyList<ConnectionRow> rows)
    {
        _firewall.Start();
        IssueCertificates();
        Write("word", "shop\n");
        Write("damaged.crt", "-----BEGIN CERTIFICATE-----\nMIIBAAAA\n-----END CERTIFICATE-----\n");
        var nginx = Run("/usr/sbin/nginx", "-e", "nginx.log", "-p", Folder, "-c", Write("nginx.conf", Describe(rows)));
        await AwaitListenersAsync(nginx, [.. rows.Select(row => row.Name), "SERVICES"]);
        if (rows.Any(row => row.Client.Contains("proxy_url"))) await StartProxiesAsync();
    }

    public int GetPort(string name) =>
        _ports.TryGetValue(name, out var port) ? port : _ports[name] = LoopbackPort.Pick();

    public string GetAddress(string name) => $"127.0.0.1:{GetPort(name)}";

    public string GetUrl(ConnectionRow row) => $"{(row.Chain.Length > 0 ? "https" : "http")}://{GetAddress(row.Name)}";

    /// <summary>The client's settings in the YAML that Prometheus, Promtail and blackbox_exporter share.</summary>
    public string ToYaml(ConnectionRow row) =>
        $"tls_config: {{{string.Join(", ", ListTls(row, ": "))}}}, {row.Client}".TrimEnd(',', ' ');

    public IEnumerable<string> ListTls(ConnectionRow row, string assigns)
    {
        if (row.Trusted.Length > 0) yield return $"ca_file{assigns}\"{Certificates.Join(row.Trusted)}\"";
        if (row.ServerName.Length > 0) yield return $"server_name{assigns}\"{row.ServerName}\"";
        if (row.SkipsVerification) yield return $"insecure_skip_verify{assigns}true";
        if (row.ClientChain.Length == 0) yield break;
        yield return $"cert_file{assigns}\"{Certificates.Join(row.ClientChain)}\"";
        yield return $"key_file{assigns}\"{Certificates.GetKey(row.ClientChain)}\"";
    }

    /// <summary>Replaces the words in capitals.</summary>
    /// <returns>The path.</returns>
    public string Write(string name, string text)
    {
        foreach (var word in Proxies.Append("SERVICES")) text = text.Replace(word, GetAddress(word));
        text = text.Replace("SECOND_PORT", $"{GetPort("second")}").Replace("FOLDER", Folder);
        File.WriteAllText($"{Folder}/{name}", text);
        return $"{Folder}/{name}";
    }

    /// <summary>Starts any program, which ends with the network. Its system bundle has only the sibling CA. It has its
    /// own home, where .NET keeps downloaded issuers.</summary>
    public WeirProcess Run(params string[] command)
    {
        var home = Directory.CreateDirectory($"{Folder}/home{_processes.Count}").FullName;
        _processes.Add(WeirProcess.RunAs("env", Folder,
        [
            $"HOME={home}", "no_proxy=127.0.0.1", $"SSL_CERT_FILE={Folder}/sibling.crt", $"SSL_CERT_DIR={home}",
            .. command,
        ]));
        return _processes[^1];
    }

    /// <param name="file">Its extension says the syntax.</param>
    public string[] CreateWeirCommand(string binary, string file, string text) =>
    [
        binary, "run", Write(file, text), $"--storage.path={Folder}/storage{_processes.Count}",
        "--server.http.listen-addr=127.0.0.1:0",
    ];

    public async Task AwaitListenersAsync(WeirProcess process, params string[] names)
    {
        await Eventually.SeeAsync(
            $"the listeners {string.Join(", ", names)}",
            () => Task.FromResult(IPGlobalProperties.GetIPGlobalProperties().GetActiveTcpListeners()),
            open => process.HasExited || !names.Select(GetPort).Except(open.Select(address => address.Port)).Any());
        Assert.False(process.HasExited, process.Log);
    }

    public async ValueTask DisposeAsync()
    {
        foreach (var process in _processes) await process.DisposeAsync();
        _firewall.Dispose();
        Directory.Delete(Folder, recursive: true);
    }

    private void IssueCertificates()
    {
        var authority = CompanyCertificates.Authority;
        var walled = $"http://{_firewall.LocalEndpoint}/issuer.der";
        Certificates.Issue("root", "root", authority with { UntilDay = 40 });
        Certificates.Issue("stranger", "stranger", authority);
        Certificates.Issue("old-root", "old-root", authority with { UntilDay = -1 });
        Certificates.Issue("forged-root", "forged-root", authority with { Imitates = "root" });
        Certificates.Issue("issuing", "root", authority with { UntilDay = 50, PathLength = 0 });
        Certificates.Issue("leaf", "issuing");
        Certificates.Issue("child", "leaf");
        Certificates.Issue("self", "self");
        Certificates.Issue("named", "issuing", new() { Host = "logs.test" });
        Certificates.Issue("expired", "issuing", new() { UntilDay = -1 });
        Certificates.Issue("early", "issuing", new() { FromDay = 1 });
        Certificates.Issue("signing", "issuing", new() { Purpose = CodeSigning });
        IssueWithLeaf("sibling", "root", authority);
        IssueWithLeaf("orphan", "old-root", authority);
        IssueWithLeaf("deep", "issuing", authority);
        IssueWithLeaf("old", "root", authority with { UntilDay = -1 });
        IssueWithLeaf("signer", "root", authority with { Purpose = CodeSigning });
        IssueWithLeaf("flagless", "root", new() { IsAuthority = null });
        IssueWithLeaf("forged", "forged-root", authority with { Imitates = "issuing" }, new() { Imitates = "leaf" });
        IssueWithLeaf("walled", "root", authority with { IssuerUrl = walled }, new() { IssuerUrl = walled });
        IssueWithLeaf("published", "root", authority, new() { IssuerUrl = $"http://{GetAddress("SERVICES")}/issuer" });
        Certificates.Issue("former", "root", authority with { Renews = "issuing", UntilDay = -1 });
        Certificates.Issue("crossed", "root", authority with { Renews = "old-root" });
        Certificates.Issue("adopted", "stranger", authority with { Renews = "issuing" });
        Certificates.Issue("rsa", "issuing", new() { HasRsaKey = true });
        IssueWithLeaf("md5-root", "md5-root", authority with { HasRsaKey = true, IsSignedWithMd5 = true });
        IssueWithLeaf("md5-ca", "md5-root", authority with { IsSignedWithMd5 = true });
        Certificates.Issue("md5", "md5-root", new() { IsSignedWithMd5 = true });
        Certificates.Issue("short", "issuing", new() { CommonName = "loki" });
        Certificates.Issue("limited", "root", authority with { Permits = ["other.test", "mimir"] });
        Certificates.Issue("inside", "limited", new() { CommonName = "mimir" });
        Certificates.Issue("outside", "limited", new() { CommonName = "loki" });
        Certificates.Issue("wildcard", "limited", new() { CommonName = "*.logs.test" });
        Certificates.Issue("subnet", "root", authority with { Permits = ["127.9.0.0/16"] });
        Certificates.Issue("address", "subnet", new() { CommonName = "127.0.0.1" });

        void IssueWithLeaf(string name, string issuer, CertificateTraits traits, CertificateTraits? leaf = null)
        {
            Certificates.Issue(name, issuer, traits);
            Certificates.Issue($"{name}-leaf", name, leaf);
        }
    }

    private string Describe(IEnumerable<ConnectionRow> rows) => $$"""
        daemon off; master_process off; pid FOLDER/pid; events { }
        http {
          {{string.Concat(NginxBuffers.Select(kind => $"{kind}_temp_path FOLDER/{kind};"))}}
          log_format short '$server_port $status'; access_log FOLDER/access.log short;
          absolute_redirect off; ssl_protocols TLSv1.2 TLSv1.3;
          server {
            listen SERVICES; listen 127.0.0.3:SECOND_PORT; default_type application/json;
            location = /issuer { alias FOLDER/published.der; }
            location = /token/none { return 403; }
            location = /token/header { if ($http_authorization = '') { return 401; } rewrite ^ /issued; }
            location = /token/form { if ($http_authorization) { return 403; } rewrite ^ /issued; }
            location / { return 200 '{"access_token": "issued", "token_type": "Bearer"}'; }
          }
          {{string.Join('\n', rows.Select(Describe))}}
        }
        """;

    private string Describe(ConnectionRow row)
    {
        // HTTP/2 forbids CBC ciphers, and nginx loads a certificate with MD5 only at security level 0.
        var protocols = row.Cipher.Length == 0 ? "http2; ssl_ciphers HIGH:!aNULL:@SECLEVEL=0"
            : $"; ssl_protocols TLSv1.2; ssl_ciphers {row.Cipher}";
        var tls = row.Chain.Length == 0 ? "" : $"ssl {protocols}; ssl_certificate {Certificates.Join(row.Chain)}; "
            + $"ssl_certificate_key {Certificates.GetKey(row.Chain)}";
        return $"server {{ listen {GetAddress(row.Name)} {tls}; {row.Server} location / {{ return 204; }} }}";
    }

    private async Task StartProxiesAsync()
    {
        await StartTinyproxyAsync("OPEN_PROXY", "");
        await StartTinyproxyAsync("PLAIN_PROXY", "ConnectPort 1");
        File.Copy(Certificates.GetKey("leaf"), Certificates.Join("leaf+issuing") + ".key");
        var haproxy = Run("/usr/sbin/haproxy", "-db", "-n", "100", "-f", Write("haproxy.conf", $$"""
            defaults
              mode http
            listen login
              bind LOGIN_PROXY
              acl known req.hdr(Proxy-Authorization) -m end {{Convert.ToBase64String("shop:w@rd"u8)}}
              http-request deny deny_status 407 unless known
              http-request del-header Proxy-Authorization
              server open OPEN_PROXY
            listen team
              bind TEAM_PROXY
              http-request deny unless { req.hdr(X-Team) shop }
              server open OPEN_PROXY
            listen tls
              mode tcp
              bind TLS_PROXY ssl crt FOLDER/leaf+issuing.crt
              server open OPEN_PROXY

            """));
        await AwaitListenersAsync(haproxy, Proxies);
    }

    private Task StartTinyproxyAsync(string name, string rule)
    {
        var file = Write(name, $"Listen 127.0.0.1\nPort {GetPort(name)}\nBind 127.0.0.2\nTimeout 120\n{rule}\n");
        return AwaitListenersAsync(Run("tinyproxy", "-d", "-c", file), name);
    }
}
