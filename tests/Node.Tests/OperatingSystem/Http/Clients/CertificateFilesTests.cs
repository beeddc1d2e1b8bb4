using System.Net;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Weir.Node.Collect.Sources.Push;
using Weir.Node.OperatingSystem.Http.Clients;
using Weir.Node.OperatingSystem.Http.Server;
using Weir.Routing.Configuration.Http;

namespace Weir.Node.Tests.OperatingSystem.Http.Clients;

/// <summary>Chains and renewals, between Weir's own client and listener. Each knows only the other's root.</summary>
public sealed class CertificateFilesTests : IAsyncLifetime
{
    private readonly SecretVolume _client = new("spring");
    private readonly SecretVolume _server = new("server");
    private ApiServer _listener = null!;

    private Uri Url => new($"https://localhost:{_listener.Address.Port}/");

    private TlsOptions Tls => _client.Options with { CaFile = _server.RootFile };

    public Task InitializeAsync()
    {
        var tls = new HttpTlsOptions
        {
            CertFile = _server.CertificateFile, KeyFile = _server.KeyFile, ClientCaFile = _client.RootFile,
            ClientAuthType = "RequireAndVerifyClientCert",
        };
        _listener = new ApiServer(new IPEndPoint(IPAddress.Loopback, 0), new ListenerSettings { Tls = tls },
            routes => routes.MapGet("/", context =>
                context.Response.WriteAsync(context.Connection.ClientCertificate!.Subject)));
        return _listener.StartAsync(default);
    }

    public async Task DisposeAsync()
    {
        await _listener.DisposeAsync();
        _client.Dispose();
        _server.Dispose();
    }

    [Theory]
    [InlineData("")]
    [InlineData("localhost")]
    public async Task Both_sides_show_their_intermediate_authority_on_every_connection(string serverName)
    {
        using var client = Client(Tls with { ServerName = serverName });
        client.DefaultRequestHeaders.ConnectionClose = true;

        for (var i = 0; i < 3; i++) Assert.Equal("CN=spring", await client.GetStringAsync(Url));
    }

    [Fact]
    public async Task The_next_request_shows_a_renewed_certificate_although_a_connection_is_open()
    {
        using var client = Client(Tls);
        var before = await client.GetStringAsync(Url);

        _client.Renew("summer");

        Assert.Equal(("CN=spring", "CN=summer"), (before, await client.GetStringAsync(Url)));
    }

    [Fact]
    public async Task A_client_names_a_key_that_cannot_be_used_until_it_is_mended()
    {
        using var client = Client(Tls);
        await File.WriteAllTextAsync(_client.KeyFile, "half of a k");

        var fault = await Assert.ThrowsAnyAsync<HttpRequestException>(() => client.GetStringAsync(Url));
        _client.Renew("summer");

        Assert.Contains(_client.KeyFile, fault.Message, StringComparison.Ordinal);
        Assert.DoesNotContain("half of", fault.Message, StringComparison.Ordinal);
        Assert.Equal("CN=summer", await client.GetStringAsync(Url));
    }

    [Fact]
    public async Task A_listener_takes_a_renewed_certificate_and_keeps_the_last_good_one()
    {
        await File.WriteAllTextAsync(_server.KeyFile, "half of a k");
        var kept = await ShownAsync();

        _server.Renew("renewed");

        Assert.Equal(("CN=server", "CN=renewed"), (kept, await ShownAsync()));
    }

    [Theory]
    [InlineData("")]
    [InlineData("localhost")]
    public async Task A_handshake_that_fails_says_why(string serverName)
    {
        await using var old = await LoopbackServer.StartAsync(https: https =>
        {
            https.ServerCertificate = TlsTests.SelfSigned();
            https.SslProtocols = System.Security.Authentication.SslProtocols.Tls12;
        });
        using var client = Client(Tls with { ServerName = serverName, VersionMin = TlsVersion.Tls13 });

        var text = FailureText.Of(await Assert.ThrowsAsync<HttpRequestException>(() => client.GetAsync(old.Url)));

        Assert.StartsWith("TLS handshake failed: ", text, StringComparison.Ordinal);
        Assert.DoesNotContain("inner exception", text, StringComparison.Ordinal);
    }

    private static HttpClient Client(TlsOptions tls) =>
        HttpClients.Create(new HttpClientOptions { Tls = tls }, TimeProvider.System);

    /// <summary>The subject of the listener's certificate, on a new connection.</summary>
    private async Task<string> ShownAsync()
    {
        var shown = "";
        using var handler = new SocketsHttpHandler { SslOptions = new TlsMaterial(Tls).ToClientOptions() };
        var isTrusted = handler.SslOptions.RemoteCertificateValidationCallback!;
        handler.SslOptions.RemoteCertificateValidationCallback = (sender, certificate, chain, errors) =>
        {
            shown = certificate!.Subject;
            return isTrusted(sender, certificate, chain, errors);
        };
        using var client = new HttpClient(handler);
        await client.GetStringAsync(Url);
        return shown;
    }
}
