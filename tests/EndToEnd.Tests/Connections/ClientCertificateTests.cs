using System.Net.Security;
using System.Net.Sockets;
using System.Security.Authentication;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using Weir.EndToEnd.Tests.Support;
using Weir.EndToEnd.Tests.Writers;
using Weir.Node.Deliver.Destinations;
using Weir.Node.OperatingSystem.Http.Certificates;
using Weir.Node.OperatingSystem.Http.Clients;
using Weir.Routing.Configuration.Http;
using Weir.Support;

namespace Weir.EndToEnd.Tests.Connections;

/// <summary>Client certificates at Weir's listeners, and Weir's own at a Go server.</summary>
[Needs(Need.Nginx)]
public sealed class ClientCertificateTests : IAsyncLifetime
{
    private const string Ready = "GET /ready HTTP/1.0\r\n\r\n";

    private readonly CompanyNetwork _network = new();

    public Task InitializeAsync() => _network.StartAsync([]);

    public async Task DisposeAsync() => await _network.DisposeAsync();

    [Fact]
    public async Task Listeners_accept_clients_as_the_table_says_and_download_nothing()
    {
        var weir = await ListenAsync(WeirProcess.Binary, ConnectionRows.Trust, "walled-leaf+walled");

        foreach (var row in ConnectionRows.Trust)
        {
            Assert.True(row.Delivers == await IsAcceptedByHttpAsync(row), $"HTTP: {row.Name}");
            Assert.True(row.Delivers == await IsAcceptedBySyslogAsync(weir, row), $"syslog: {row.Name}");
        }

        Assert.False(_network.HasFirewallBeenAsked);
        Assert.Empty(_network.Requests);
        Assert.Matches("component=tls .*issuer .*CN=published.* append ", weir.Log);
    }

    [Fact, Needs(Need.FormerRelease)]
    public async Task The_last_release_accepted_no_rejected_client_unless_its_row_says_so()
    {
        var rows = Array.FindAll(ConnectionRows.Trust, row => !row.Delivers && !row.IsNewlyRefused);
        var released = await ListenAsync(Environment.GetEnvironmentVariable("WEIR_OLD")!, rows, "leaf+issuing");

        foreach (var row in rows)
        {
            Assert.False(await IsAcceptedByHttpAsync(row), $"HTTP: {row.Name}");
            Assert.False(await IsAcceptedBySyslogAsync(released, row), $"syslog: {row.Name}");
        }
    }

    [Theory]
    [InlineData("md5", false)]
    [InlineData("md5-root-leaf", true)]
    public void A_client_is_refused_for_an_MD5_signature_below_the_anchor(string name, bool isTrusted)
    {
        // OpenSSL does not let a client present such a certificate, so the table cannot have this row.
        using var root = X509CertificateLoader.LoadCertificateFromFile(_network.Certificates.Join("md5-root"));
        using var leaf = X509CertificateLoader.LoadCertificateFromFile(_network.Certificates.Join(name));

        var problem = new CertificateTrust([root], CertificateTrust.ClientPurpose).FindClientProblem(leaf, null);

        Assert.Equal(isTrusted, problem is null);
    }

    [Fact]
    public async Task The_port_between_writers_asks_no_issuer_URL()
    {
        var writer = _network.Run(FleetNode.OrdinaryBuild, "cluster", "create", _network.Write("weir.alloy", ""),
            "--storage.path=storage", "--server.http.listen-addr=127.0.0.1:0",
            $"--cluster.listen-addr={_network.GetAddress("hosts")}",
            $"--cluster.advertise-addr={_network.GetAddress("hosts")}",
            $"--cluster.actor-port={_network.GetPort("writers")}");
        await _network.AwaitListenersAsync(writer, "writers");

        await SendAsync("writers", "walled-leaf", Ready);

        Assert.False(_network.HasFirewallBeenAsked);
    }

    [Theory, Needs(Need.BlackboxExporter)]
    [InlineData("TLS12", true)]
    [InlineData("TLS13", true)]
    [InlineData("TLS13", false)]
    [Provokes("endpoint.tls_client_certificate")]
    public async Task Each_rejection_by_a_Go_server_names_our_certificate_and_its_date(string version, bool isHttp2)
    {
        _network.Write("modules.yaml", "modules: {}");
        _network.Write("web.yaml", "tls_server_config: {cert_file: leaf.crt, key_file: leaf.key, client_ca_file: "
            + $"root.crt, client_auth_type: RequireAndVerifyClientCert, max_version: {version}}}");
        var server = _network.Run("prometheus-blackbox-exporter", "--config.file=modules.yaml",
            "--web.config.file=web.yaml", $"--web.listen-address={_network.GetAddress("go")}");
        await _network.AwaitListenersAsync(server, "go");
        using var client = HttpClients.Create(
            new HttpClientOptions { EnableHttp2 = isHttp2, Tls = Present("expired+issuing") }, TimeProvider.System);

        // The alert races with the request, and with the reset that follows it.
        for (var size = 0; size < 300_000; size += 10_000)
        {
            using var body = new ByteArrayContent(new byte[size]);
            var failure = await Assert.ThrowsAsync<HttpRequestException>(
                () => client.PostAsync($"https://{_network.GetAddress("go")}/", body));

            Assert.Matches(@"CN=expired.* \d{4}-\d\d-\d\d ", FailureText.Of(failure));
            Assert.Equal("endpoint.tls_client_certificate", RequestFailures.Classify(failure).Code);
        }
    }

    private async Task<WeirProcess> ListenAsync(string binary, ConnectionRow[] rows, string chain)
    {
        var own = $"cert_file = \"{_network.Certificates.Join(chain)}\"\n"
            + $"key_file = \"{_network.Certificates.GetKey(chain)}\"";
        var bundles = rows.Select(row => row.Trusted).Distinct().ToList();
        var http = bundles.Select((trusted, number) => $$"""
            loki.source.api "bundle{{number}}" {
              forward_to = []
              http {
                listen_address = "127.0.0.1"
                listen_port    = {{_network.GetPort(trusted)}}
                tls {
                  {{own}}
                  client_ca_file   = "{{_network.Certificates.Join(trusted)}}"
                  client_auth_type = "RequireAndVerifyClientCert"
                }
              }
            }
            """);
        var syslog = rows.Select(row => $$"""
            loki.source.syslog "port{{_network.GetPort(row.Name)}}" {
              forward_to = [loki.echo.all.receiver]
              listener {
                address = "{{_network.GetAddress(row.Name)}}"
                labels  = {job = "syslog"}
                tls_config {
                  {{own}}
                  ca_file = "{{_network.Certificates.Join(row.Trusted)}}"
                }
              }
            }
            """);
        var text = string.Join('\n', http.Concat(syslog).Append("loki.echo \"all\" { }"));
        var weir = _network.Run(_network.CreateWeirCommand(binary, "weir.alloy", text));
        await _network.AwaitListenersAsync(weir, [.. bundles, .. rows.Select(row => row.Name)]);
        return weir;
    }

    private async Task<bool> IsAcceptedByHttpAsync(ConnectionRow row) =>
        (await SendAsync(row.Trusted, row.Chain, Ready)).Contains("200 OK");

    private async Task<bool> IsAcceptedBySyslogAsync(WeirProcess weir, ConnectionRow row)
    {
        var port = _network.GetPort(row.Name);
        await SendAsync(row.Name, row.Chain, $"<14>1 - host app - - - line{port}\n");
        var log = await Eventually.SeeAsync(row.Name, () => Task.FromResult(weir.Log),
            log => log.Contains($"line{port}") || log.Contains($"port{port} msg=\"a TLS handshake failed"));
        return log.Contains($"line{port}");
    }

    /// <returns>The response; "" if the connection failed.</returns>
    private async Task<string> SendAsync(string listener, string chain, string text)
    {
        using var client = new TcpClient("127.0.0.1", _network.GetPort(listener));
        await using var stream = new SslStream(client.GetStream());
        try
        {
            await stream.AuthenticateAsClientAsync(new TlsMaterial(Present(chain)).ToClientOptions());
            await stream.WriteAsync(Encoding.UTF8.GetBytes(text));
            if (text != Ready) await stream.ShutdownAsync();
            using var reader = new StreamReader(stream);
            return await reader.ReadLineAsync().WaitAsync(Eventually.Patience) ?? "";
        }
        catch (Exception rejected) when (rejected is IOException or AuthenticationException)
        {
            return "";
        }
    }

    private TlsOptions Present(string chain) => new()
    {
        CertificateFile = _network.Certificates.Join(chain),
        KeyFile = _network.Certificates.GetKey(chain),
        InsecureSkipVerify = true,
    };
}
