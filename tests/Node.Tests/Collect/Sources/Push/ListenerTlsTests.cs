using System.Net.Security;
using System.Net.Sockets;
using System.Security.Authentication;
using Weir.Node.Tests.Application.Wiring;
using Weir.Node.Tests.OperatingSystem.Http.Clients;
using Weir.Support;

namespace Weir.Node.Tests.Collect.Sources.Push;

/// <summary>The TLS arguments of both sides: a <c>remote.http</c> asks a <c>loki.source.api</c>.</summary>
public sealed class ListenerTlsTests : IAsyncLifetime, IDisposable
{
    private const string Files = "cert_file = \"VOLUME/tls.crt\"\n key_file = \"VOLUME/tls.key\"";

    private const string Trusting = "tls_config { ca_pem = local.file.ca.content }";

    private const string Showing = "tls_config {\n ca_file = \"VOLUME/ca.crt\"\n cert_file = \"VOLUME/tls.crt\"\n"
        + " key_file = \"VOLUME/tls.key\"\n}";

    private const string Verifying = "client_auth_type = \"RequireAndVerifyClientCert\"\n";
    private const string Refused = "cannot be read";

    private readonly SecretVolume _volume = new("both");
    private readonly ConfiguredGraph _graph = new();
    private readonly int _port = LoopbackPort.Pick();

    public Task InitializeAsync() => Task.CompletedTask;

    public async Task DisposeAsync() => await _graph.DisposeAsync();

    public void Dispose() => _volume.Dispose();

    [Theory]
    [InlineData("", Trusting, "")]
    [InlineData("", "", "not trusted")]
    [InlineData("", "tls_config { insecure_skip_verify = true }", "")]
    [InlineData("", "tls_config {\n ca_file = \"VOLUME/ca.crt\"\n server_name = \"other\"\n}", "for other names")]
    [InlineData("max_version = \"TLS12\"", Trusting, "")]
    [InlineData("max_version = \"TLS12\"", "tls_config {\n ca_file = \"VOLUME/ca.crt\"\n min_version = \"TLS13\"\n}",
        Refused)]
    [InlineData(Verifying + "client_ca_file = \"VOLUME/ca.crt\"", Showing, "")]
    [InlineData(Verifying + "client_ca_file = \"VOLUME/ca.crt\"", Trusting, Refused)]
    [InlineData(Verifying + "client_ca = local.file.ca.content", Showing, "")]
    [InlineData(Verifying + "client_ca_pem = local.file.ca.content", """
        tls_config {
          ca_pem   = local.file.ca.content
          cert_pem = local.file.certificate.content
          key_pem  = local.file.key.content
        }
        """, "")]
    [InlineData(Verifying, Showing, Refused)]
    public async Task Client_and_listener_agree_or_not(string listener, string client, string error)
    {
        var server = await ListenAsync($"{Files}\n{listener}");

        ClientArgumentTests.AssertError(error, await _graph.TryLoadAsync(server + Remote(client)));
    }

    [Fact]
    public async Task The_certificate_of_a_listener_may_be_text()
    {
        var server = await ListenAsync("cert_pem = local.file.certificate.content\n key_pem = local.file.key.content");

        await _graph.LoadAsync(server + Remote(Trusting));
    }

    [Theory]
    [InlineData("min_version = \"TLS13\"", false, null)]
    [InlineData("cipher_suites = [\"TLS_ECDHE_ECDSA_WITH_AES_128_GCM_SHA256\"]", false,
        "TLS_ECDHE_ECDSA_WITH_AES_128_GCM_SHA256")]
    [InlineData("cipher_suites = \"TLS_RSA_WITH_AES_128_CBC_SHA, TLS_ECDHE_ECDSA_WITH_CHACHA20_POLY1305\"", false,
        "TLS_ECDHE_ECDSA_WITH_CHACHA20_POLY1305_SHA256")]
    [InlineData("cipher_suites = [\"TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256\"]", false, null)]
    [InlineData("cipher_suites = [\"TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256\"]", true, "TLS_")]
    public async Task A_listener_speaks_only_the_versions_and_suites_that_it_names(
        string listener, bool offersTls13, string? suite)
    {
        await ListenAsync($"{Files}\n{listener}");
        using var client = new TcpClient("127.0.0.1", _port);
        await using var stream = new SslStream(client.GetStream());
#pragma warning disable CA1416, CA5359, CA5398 // the test is about what an old client gets
        var offer = new SslClientAuthenticationOptions
        {
            TargetHost = "localhost",
            EnabledSslProtocols = offersTls13 ? SslProtocols.Tls13 : SslProtocols.Tls12,
            CipherSuitesPolicy = offersTls13 ? null : new(
            [
                TlsCipherSuite.TLS_ECDHE_ECDSA_WITH_AES_256_GCM_SHA384,
                TlsCipherSuite.TLS_ECDHE_ECDSA_WITH_AES_128_GCM_SHA256,
                TlsCipherSuite.TLS_ECDHE_ECDSA_WITH_CHACHA20_POLY1305_SHA256,
            ]),
            RemoteCertificateValidationCallback = (_, _, _, _) => true,
        };
#pragma warning restore CA1416, CA5359, CA5398

        var fault = await Record.ExceptionAsync(() => stream.AuthenticateAsClientAsync(offer));

        Assert.Equal(suite is null, fault is not null);
        if (suite is not null) Assert.StartsWith(suite, $"{stream.NegotiatedCipherSuite}", StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("client_ca_file = \"VOLUME/tls.key\"", "tls.key contains no certificate")]
    [InlineData("client_ca_pem = \"ca.crt\"", "client_ca_pem contains no certificate")]
    public Task Authorities_without_a_certificate_are_not_replaced_by_those_of_the_host(string listener, string said) =>
        ListenAsync($"{Files}\n{Verifying}{listener}", said);

    [Theory]
    [InlineData("client_ca_file = \"ca\"", "client_auth_type: client certificates are not verified")]
    [InlineData(Verifying + "client_ca_file = \"ca\"\n client_ca = \"pem\"", "client_ca_file: it is ignored")]
    [InlineData("cipher_suites = [\"AES\"]", "cipher_suites: unknown cipher suite \"AES\"")]
    [InlineData("curve_preferences = [\"X25519\"]", "curve_preferences: it has no effect")]
    public void What_does_not_protect_is_named_at_load(string listener, string expected)
    {
        var read = _graph.Read(Server($"cert_file = \"c\"\n key_file = \"k\"\n{listener}"));

        Assert.Empty(read.Errors);
        Assert.Contains(expected, Assert.Single(read.Warnings), StringComparison.Ordinal);
    }

    private async Task<string> ListenAsync(string tls, string? error = null)
    {
        var text = Server(tls);
        await _graph.LoadAsync(text);
        await (error is null ? _graph.HealthAsync("loki.source.api.a", "listens on") : _graph.UntilAsync(
            error, () => _graph["loki.source.api.a"].Health.Has("listener.credentials_unusable", error)));
        return text;
    }

    private string Server(string tls) => InVolume($$"""
        local.file "ca" { filename = "VOLUME/ca.crt" }
        local.file "certificate" { filename = "VOLUME/tls.crt" }
        local.file "key" { filename = "VOLUME/tls.key" }
        loki.source.api "a" {
          forward_to = [OUT]
          http {
            listen_address = "127.0.0.1"
            listen_port    = {{_port}}
            tls {
              {{tls}}
            }
          }
        }

        """);

    private string Remote(string client) => InVolume(
        $"remote.http \"r\" {{\n url = \"https://localhost:{_port}/ready\"\n client {{\n{client}\n}}\n}}");

    private string InVolume(string text) => text.Replace("VOLUME", Path.GetDirectoryName(_volume.RootFile));
}
