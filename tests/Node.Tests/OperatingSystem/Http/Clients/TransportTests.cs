using System.Net;
using System.Net.Sockets;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using Weir.Node.Deliver.Destinations;
using Weir.Node.OperatingSystem.Http.Clients;
using Weir.Node.Tests.Collect.Metrics.Exporters.Blackbox;
using Weir.Routing.Configuration.Http;
using Weir.Routing.Pipeline.Components;
using Weir.Support;

namespace Weir.Node.Tests.OperatingSystem.Http.Clients;

/// <summary>What the differential tests with real servers cannot show.</summary>
[Trait("Kind", "Slow")]
public sealed class TransportTests : IDisposable
{
    private readonly string _folder = Directory.CreateTempSubdirectory("weir-transport-").FullName;
    private readonly ManualTime _time = new();
    private readonly TcpListener _peer = new(IPAddress.Loopback, 0);

    public TransportTests() => _peer.Start();

    public void Dispose()
    {
        _peer.Dispose();
        Directory.Delete(_folder, recursive: true);
    }

    [Theory]
    [InlineData("https", false, "late: the TLS handshake")]
    [InlineData("https", true, "late: the proxy 127.0.0.1")]
    [InlineData("http", false, "late$")]
    [Trait("Kind", "Wording")]
    public async Task A_timeout_names_its_step(string scheme, bool hasProxy, string expected)
    {
        using var client = Create(new() { Proxy = new() { Url = hasProxy ? $"http://{_peer.LocalEndpoint}" : "" } });
        using var late = new CancellationTokenSource();

        var sending = client.GetAsync($"{scheme}://{_peer.LocalEndpoint}/", late.Token);
        using var connection = await _peer.AcceptSocketAsync().WaitAsync(Signals.Patience);
        await connection.ReceiveAsync(new byte[1]).WaitAsync(Signals.Patience);
        await late.CancelAsync();

        var cancelled = await Assert.ThrowsAnyAsync<OperationCanceledException>(() => sending);
        Assert.Matches(expected, FailureText.AddStep("late", cancelled));
    }

    [Fact]
    public async Task A_proxy_that_wants_Digest_authentication_gets_it()
    {
        using var client = Create(new() { Proxy = new() { Url = $"http://me:word@{_peer.LocalEndpoint}" } });

        var sending = client.GetAsync($"https://{_peer.LocalEndpoint}/");
        for (var isAnswered = false; !isAnswered;)
        {
            using var connection = await _peer.AcceptTcpClientAsync().WaitAsync(Signals.Patience);
            using var reader = new StreamReader(connection.GetStream());
            while (await reader.ReadLineAsync() is { Length: > 0 } line)
                isAnswered |= line.StartsWith("Proxy-Authorization: Digest username=\"me\"", StringComparison.Ordinal);
            await connection.GetStream().WriteAsync(Encoding.ASCII.GetBytes(
                $"HTTP/1.1 {(isAnswered ? 502 : 407)} No\r\nProxy-Authenticate: Digest realm=\"p\", nonce=\"n\"\r\n"
                + "Content-Length: 0\r\nConnection: close\r\n\r\n"));
        }

        var failure = await Assert.ThrowsAsync<ProxyException>(() => sending);
        Assert.Equal("endpoint.proxy_failed", RequestFailures.Classify(failure).Code);
    }

    [Theory]
    [InlineData(false, "", "localhost", "localhost")]
    [InlineData(true, "", "localhost", "logs.test")]
    [InlineData(false, "logs.test", "logs.test", "logs.test")]
    public async Task A_Host_header_never_chooses_the_TLS_name(
        bool isOpenTelemetry, string serverName, string tlsName, string host)
    {
        List<string?> asked = [];
        await using var server = await StartAsync(name =>
        {
            asked.Add(name);
            return name == "logs.test" ? "named" : "plain";
        });
        using var client = CreateWithHost(isOpenTelemetry, serverName);

        await client.GetStringAsync(server.Url);

        Assert.Equal(tlsName, Assert.Single(asked));
        Assert.Equal(host, Assert.Single(server.Seen).Headers.Host.ToString().Split(':')[0]);
    }

    [Fact]
    public async Task A_certificate_for_the_Host_header_alone_fails_after_one_handshake()
    {
        var handshakes = 0;
        await using var server = await StartAsync(_ =>
        {
            handshakes++;
            return "named";
        });
        using var client = CreateWithHost(isOpenTelemetry: false, serverName: "");

        var failure = await Assert.ThrowsAsync<HttpRequestException>(() => client.GetStringAsync(server.Url));

        Assert.Equal(("endpoint.tls", 1), (RequestFailures.Classify(failure).Code, handshakes));
        Assert.Empty(server.Seen);
    }

    [Fact]
    public async Task A_Host_header_is_sent_over_plain_HTTP()
    {
        await using var server = await LoopbackServer.StartAsync();
        using var client = Create(new());
        client.DefaultRequestHeaders.Host = "logs.test";

        await client.GetStringAsync(server.Url);

        Assert.Equal("logs.test", Assert.Single(server.Seen).Headers.Host);
    }

    [Fact]
    public async Task A_connection_test_uses_the_server_name()
    {
        await using var server = await StartAsync(_ => "named");
        var tls = new TlsOptions { CaFile = $"{_folder}/root.crt", ServerName = "logs.test" };

        await ConnectionTest.RunAsync(server.Url, new() { Tls = tls }, default);

        Assert.Empty(server.Seen);
    }

    [Fact]
    [Trait("Kind", "Wording")]
    public void An_Ed25519_certificate_is_rejected_with_the_keys_that_work()
    {
        using var signer = ECDsa.Create();
        var name = new X500DistinguishedName("CN=edwards");
        var key = new PublicKey(new Oid("1.3.101.112"), null, new AsnEncodedData(new byte[32]));
        using var certificate = new CertificateRequest(name, key, HashAlgorithmName.SHA256).Create(
            name, X509SignatureGenerator.CreateForECDsa(signer), DateTimeOffset.UnixEpoch, DateTime.UnixEpoch, [1]);

        var failure = Assert.Throws<ComponentException>(
            () => new TlsMaterial(new() { CertificatePem = certificate.ExportCertificatePem(), KeyPem = new("key") }));

        Assert.Matches("Ed25519.*RSA.*ECDSA", failure.Message);
    }

    [Fact]
    public async Task A_probe_reads_the_file_of_a_header_each_time()
    {
        await using var server = await LoopbackServer.StartAsync();
        await using var rig = new BlackboxRig(
            $"modules: {{a: {{prober: http, http: {{http_headers: {{X-Key: {{files: [{_folder}/key]}}}}}}}}}}");
        string[] keys = ["one", "two"];

        foreach (var key in keys)
        {
            await File.WriteAllTextAsync($"{_folder}/key", $"{key}\n");
            await rig.ProbeAsync($"127.0.0.1:{server.Port}", "a");
        }

        Assert.Equal(keys, server.Seen.Select(request => $"{request.Headers["X-Key"]}"));
    }

    [Fact]
    public void A_proxy_password_keeps_every_at_sign_and_never_changes_the_host()
    {
        for (var seed = 0; seed < 500; seed++)
        {
            var random = new Random(seed);
            var password = new string(random.GetItems<char>("a1@@:.!$&=", random.Next(12)));

            var url = ProxyOptions.ParseUrl($"http://me:{password}@127.0.0.1:3128/@");

            Assert.True(url?.Authority == "127.0.0.1:3128" && UserInfo.Of(url)!.Password == password, $"seed {seed}");
        }
    }

    private HttpClient Create(HttpClientOptions options) => HttpClients.Create(options, _time);

    private HttpClient CreateWithHost(bool isOpenTelemetry, string serverName)
    {
        var client = Create(new()
        {
            Tls = new() { CaFile = $"{_folder}/root.crt", ServerName = serverName },
            Connections = new() { AreUsedOnce = true },
            EnableHttp2 = false,
            AlwaysSendsHost = isOpenTelemetry,
        });
        client.DefaultRequestHeaders.Host = "logs.test";
        return client;
    }

    /// <param name="choose">Gives the certificate for a server name.</param>
    private Task<LoopbackServer> StartAsync(Func<string?, string> choose)
    {
        var certificates = new CompanyCertificates(_folder);
        certificates.Issue("root", "root", CompanyCertificates.Authority);
        certificates.Issue("plain", "root");
        certificates.Issue("named", "root", new() { Host = "logs.test" });
        return LoopbackServer.StartAsync(https: https =>
        {
            https.OnAuthenticate = (_, handshake) => handshake.AllowTlsResume = false;
            https.ServerCertificateSelector = (_, name) =>
            {
                var chosen = choose(name);
                return X509Certificate2.CreateFromPemFile(certificates.Join(chosen), certificates.GetKey(chosen));
            };
        });
    }
}
