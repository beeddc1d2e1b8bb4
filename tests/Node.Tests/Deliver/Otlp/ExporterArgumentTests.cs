using System.Collections.Concurrent;
using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using System.Security.Authentication;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using Microsoft.AspNetCore.Connections.Features;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Server.Kestrel.Https;
using Weir.Node.Deliver.Otlp;
using Weir.Node.OperatingSystem.Http.Clients;
using Weir.Node.Tests.Collect.OpenTelemetry;
using Weir.Node.Tests.OperatingSystem.Http.Clients;
using Weir.Protocol.Batches;
using Weir.Protocol.Otlp;
using Weir.Routing.Delivery;
using Weir.Routing.Delivery.Destinations;
using Weir.Routing.Foundation.Ports;
using Weir.Support;

namespace Weir.Node.Tests.Deliver.Otlp;

/// <summary>What an endpoint sees of the arguments of <c>otelcol.exporter.otlphttp</c>, <c>otelcol.exporter.otlp</c>
/// and their handler.</summary>
[Trait("Kind", "Slow")]
public sealed class ExporterArgumentTests : IDisposable
{
    private readonly OwnCertificate _own = new("localhost");
    private readonly Signals _signals = new();

    [Fact]
    public async Task Each_signal_goes_to_its_own_endpoint_beside_a_word_for_that_of_the_client()
    {
        await using var server = await LoopbackServer.StartAsync(_ => RaiseAsync());
        var at = $"http://127.0.0.1:{server.Port}";

        await RunAsync($"client {{ endpoint = 'unused' }}; logs_endpoint = '{at}/l'; metrics_endpoint = '{at}/m'; "
            + $"traces_endpoint = '{at}/t'", async exporter =>
        {
            using var inlet = exporter.Open();
            await inlet.SendAsync(TelemetryText.Batch(OtlpSignal.Logs, "{}"), default);
            await inlet.SendAsync(TelemetryText.Batch(OtlpSignal.Metrics, "{'gauge':{'dataPoints':[{}]}}"), default);
            await inlet.SendAsync(TelemetryText.Batch(OtlpSignal.Traces, "{}"), default);
            await _signals.UntilAsync("three requests", () => server.Seen.Count == 3);
        });

        Assert.Equal(["/l", "/m", "/t"], server.Seen.Select(seen => seen.Path).Order());
    }

    [Fact]
    public async Task Attempts_follow_each_other_within_the_intervals()
    {
        await using var server = await LoopbackServer.StartAsync(context =>
        {
            context.Response.StatusCode = 503;
            return RaiseAsync();
        });

        // Waits that double from the default would take many minutes.
        await RunAsync($"client {{ endpoint = 'http://127.0.0.1:{server.Port}' }}; "
            + "retry_on_failure { initial_interval = '1ms'; max_interval = '2ms' }", async exporter =>
        {
            using var inlet = exporter.Open();
            await inlet.SendAsync(TelemetryText.Batch(OtlpSignal.Logs, "{}"), default);
            await _signals.UntilAsync("25 attempts", () => server.Seen.Count >= 25);
        });

        Assert.All(server.Seen, seen => Assert.Equal("/v1/logs", seen.Path));
    }

    [Fact]
    public async Task A_reload_takes_over_arguments_of_connections()
    {
        await using var server = await LoopbackServer.StartAsync(context =>
        {
            context.Response.Headers.SetCookie = "node=7";
            return RaiseAsync();
        });
        var client = $"client {{ endpoint = 'http://127.0.0.1:{server.Port}'";

        await RunAsync($"{client} }}", async exporter =>
        {
            await exporter.ApplyAsync(
                (object)TelemetryText.Load<OtlpHttpOptions>(client + "; cookies { enabled = true } }"), default);
            using var inlet = exporter.Open();
            for (var sent = 1; sent <= 2; sent++)
            {
                await inlet.SendAsync(TelemetryText.Batch(OtlpSignal.Logs, "{}"), default);
                await _signals.UntilAsync($"{sent} requests", () => server.Seen.Count == sent);
            }
        });

        Assert.Equal(["", "node=7"], server.Seen.Select(seen => seen.Headers.Cookie.ToString()));
    }

    [Theory]
    [InlineData(false, "", "Content-Encoding", "gzip")]
    [InlineData(false, "compression = 'none'", "Content-Encoding", "")]
    [InlineData(false, "compression = 'zlib'", "Content-Encoding", "deflate")]
    [InlineData(false, "headers = { 'X-Scope-OrgID' = 'a' }", "X-Scope-OrgID", "a")]
    [InlineData(true, "compression = 'none'", "grpc-encoding", "identity")]
    [InlineData(true, "headers = { 'X-Scope-OrgID' = 'a' }", "X-Scope-OrgID", "a")]
    [InlineData(true, "authority = 'tenant.example'", "Host", "tenant.example")]
    public async Task An_argument_of_the_client_is_in_the_request(
        bool isGrpc, string client, string header, string value)
    {
        Assert.Equal(value, (await SeeAsync(isGrpc, client)).Headers[header].ToString());
    }

    [Theory]
    [InlineData("otelcol.auth.bearer { token = 't0'; scheme = 'Key'; header = 'X-A' }", "X-A", "Key t0")]
    [InlineData("otelcol.auth.basic { username = 'u'; password = 'p' }", "Authorization", "Basic dTpw")]
    [InlineData(
        "otelcol.auth.basic { client_auth { username = 'u'; password = 'p' } }", "Authorization", "Basic dTpw")]
    [InlineData("otelcol.auth.basic { client_auth { username_file = FILE; password = 'p' } }", "Authorization",
        "Basic dTpw")]
    [InlineData("otelcol.auth.basic { client_auth { username = 'u'; password_file = FILE } }", "Authorization",
        "Basic dTp1")]
    [InlineData("otelcol.auth.headers { header { key = 'x-own'; value = 'b' } }", "X-Own", "b")]
    [InlineData("otelcol.auth.headers { header { key = 'X-Own'; value = 'b'; action = 'insert' } }", "X-Own", "a")]
    [InlineData("otelcol.auth.headers { header { key = 'X-New'; value = 'b'; action = 'insert' } }", "X-New", "b")]
    [InlineData("otelcol.auth.headers { header { key = 'X-Own'; value = 'b'; action = 'update' } }", "X-Own", "b")]
    [InlineData("otelcol.auth.headers { header { key = 'X-New'; value = 'b'; action = 'update' } }", "X-New", "")]
    [InlineData("otelcol.auth.headers { header { key = 'X-Own'; action = 'delete' } }", "X-Own", "")]
    public async Task A_handler_sets_its_header_over_HTTP_and_gRPC(string handler, string header, string value)
    {
        await File.WriteAllTextAsync(_own.KeyFile, "u\n");
        var (name, text) = (handler.Split(' ')[0], handler.Replace("FILE", $"'{_own.KeyFile}'"));

        foreach (var isGrpc in new[] { false, true })
        {
            var seen = await SeeAsync(isGrpc, $"auth = {name}.a.handler; headers = {{ 'X-Own' = 'a' }}", text);
            Assert.Equal(value, seen.Headers[header].ToString());
        }
    }

    [Theory]
    [InlineData("client_id = 'i'; client_secret = 's'", "i:s", "")]
    [InlineData("client_id = 'i'; client_secret = 's'; grant_type = 'client_credentials'", "i:s", "")]
    [InlineData("client_id_file = FILE; client_secret = 's'", "f:s", "")]
    [InlineData("client_id = 'i'; client_secret = 's'; client_secret_file = FILE", "i:f", "")]
    [InlineData("client_id = 'i'; client_secret = 's'; scopes = ['a', 'b']", "i:s", "&scope=a+b")]
    [InlineData("client_id = 'i'; client_secret = 's'; endpoint_params = { aud = ['a', 'b'] }", "i:s", "&aud=a&aud=b")]
    public async Task A_token_is_asked_for_as_the_handler_says(string oauth2, string credentials, string form)
    {
        await using var tokens = await LoopbackServer.StartAsync(context =>
        {
            context.Response.StatusCode = 200;
            return context.Response.WriteAsync("""{"access_token":"t0"}""");
        }, https => https.ServerCertificate = _own.Certificate);
        await File.WriteAllTextAsync(_own.KeyFile, "f\n");

        var seen = await SeeAsync(isGrpc: false, "auth = otelcol.auth.oauth2.a.handler",
            $"otelcol.auth.oauth2 {{ token_url = '{tokens.Url}'; tls {{ ca_file = '{_own.CertificateFile}'; "
            + "include_insecure_cipher_suites = false; }; " + oauth2.Replace("FILE", $"'{_own.KeyFile}'") + "; }");

        var asked = Assert.Single(tokens.Seen);
        Assert.Equal("Bearer t0", seen.Headers.Authorization.ToString());
        Assert.Equal(
            $"Basic {Convert.ToBase64String(Encoding.UTF8.GetBytes(credentials))}",
            asked.Headers.Authorization.ToString());
        Assert.Equal($"grant_type=client_credentials{form}", Encoding.UTF8.GetString(asked.Body));
    }

    [Theory]
    [InlineData("client { endpoint = URL; timeout = '7s' }", "", "no answer within 7 s")]
    [InlineData("timeout = '7s'; client { endpoint = URL }", "", "no answer within 7 s")]
    [InlineData("client { endpoint = URL; auth = otelcol.auth.oauth2.a.handler }",
        "otelcol.auth.oauth2 { client_id = 'i'; client_secret = 's'; token_url = URL; timeout = '7s' }",
        "no token within 7 s")]
    public async Task A_silent_server_is_given_up_in_time(string exporter, string handler, string detail)
    {
        using var silent = Listen(out var port);
        var (time, url) = (new ManualTime(), $"'http://127.0.0.1:{port}'");
        using var client = exporter.StartsWith("timeout", StringComparison.Ordinal)
            ? Open<OtlpGrpcOptions>(exporter.Replace("URL", url), time: time)
            : Open<OtlpHttpOptions>(exporter.Replace("URL", url), handler.Replace("URL", url), time);

        var pushing = PushAsync(client);
        using var connection = await silent.AcceptSocketAsync().WaitAsync(Signals.Patience);
        time.Advance(TimeSpan.FromSeconds(7));

        Assert.Contains(detail, (await pushing).Detail);
    }

    [Theory]
    [InlineData("localhost", "tls { }", "refused")]
    [InlineData("localhost", "tls { ca_file = CERT_FILE }", "HTTP/2 Tls13")]
    [InlineData("localhost", "tls { ca_pem = CERT_PEM; max_version = '1.2' }", "HTTP/2 Tls12")]
    [InlineData("localhost", "tls { ca_pem = CERT_PEM }; force_attempt_http2 = false", "HTTP/1.1 Tls13")]
    [InlineData("localhost", "tls { insecure_skip_verify = true }", "HTTP/2 Tls13")]
    [InlineData("127.0.0.1", "tls { ca_pem = CERT_PEM }", "refused")]
    [InlineData(
        "127.0.0.1", "tls { ca_pem = CERT_PEM; server_name = 'localhost'; max_version = '1.2' }", "HTTP/2 Tls12")]
    [InlineData("localhost", "tls { ca_pem = CERT_PEM; cert_pem = CERT_PEM; key_pem = KEY_PEM }", "HTTP/2 Tls13 shown")]
    [InlineData(
        "localhost", "tls { ca_pem = CERT_PEM; cert_file = CERT_FILE; key_file = KEY_FILE }", "HTTP/2 Tls13 shown")]
    [InlineData("localhost", "tls { ca_pem = CERT_PEM }", "HTTP/2 Tls12", SslProtocols.Tls12)]
    [InlineData("localhost", "tls { ca_pem = CERT_PEM; min_version = '1.3' }", "refused", SslProtocols.Tls12)]
    public async Task TLS_is_spoken_as_the_block_says(
        string host, string tls, string expected, SslProtocols offered = SslProtocols.None)
    {
        var seen = "refused";
        await using var server = await LoopbackServer.StartAsync(context =>
        {
            seen = $"{context.Request.Protocol} {context.Features.Get<ITlsHandshakeFeature>()!.Protocol}"
                + (context.Connection.ClientCertificate is null ? "" : " shown");
            return Task.CompletedTask;
        }, https =>
        {
            (https.ServerCertificate, https.SslProtocols) = (_own.Certificate, offered);
            https.ClientCertificateMode = ClientCertificateMode.AllowCertificate;
            https.AllowAnyClientCertificate();
        });
        using var client =
            Open<OtlpHttpOptions>($"client {{ endpoint = 'https://{host}:{server.Port}'; {_own.FillIn(tls)} }}");

        await PushAsync(client);

        Assert.Equal(expected, seen);
    }

    // A test cannot give the system an authority. So it says what the runtime says of a certificate of one.
    [Theory]
    [InlineData("tls { ca_file = CERT_FILE }", false)]
    [InlineData("tls { ca_file = CERT_FILE; include_system_ca_certs_pool = true }", true)]
    public void The_authorities_of_the_system_count_beside_others_on_request(string tls, bool isTrusted)
    {
        using var other = new OwnCertificate("localhost");
        var options = TelemetryText.Load<OtlpHttpOptions>($"client {{ endpoint = 'https://a'; {_own.FillIn(tls)} }}");
        var check = new TlsMaterial(options.EndpointOf(OtlpSignal.Logs)!.Http.Tls!).ToClientOptions()
            .RemoteCertificateValidationCallback!;
        using var connection = new SslStream(new MemoryStream());
        using var chain = new X509Chain();
        chain.Build(other.Certificate);

        var refused = Record.Exception(() => check(connection, other.Certificate, chain, SslPolicyErrors.None));

        Assert.Equal(isTrusted, refused is null);
    }

    [Fact]
    public async Task Requests_go_to_the_proxy()
    {
        await using var endpoint = await LoopbackServer.StartAsync();
        await using var proxy = await LoopbackServer.StartAsync();
        using var client = Open<OtlpHttpOptions>(
            $"client {{ endpoint = 'http://127.0.0.1:{endpoint.Port}'; proxy_url = 'http://127.0.0.1:{proxy.Port}' }}");

        await PushAsync(client);

        Assert.Equal((0, 1), (endpoint.Seen.Count, proxy.Seen.Count));
    }

    [Theory]
    [InlineData("", false, 1)]
    [InlineData("disable_keep_alives = true", false, 3)]
    [InlineData("max_conns_per_host = 1", true, 1)]
    public async Task Requests_share_connections_as_the_client_says(string arguments, bool atOnce, int expected)
    {
        var connections = new ConcurrentBag<string>();
        await using var server = await LoopbackServer.StartAsync(context =>
        {
            connections.Add(context.Connection.Id);
            return Task.CompletedTask;
        });
        using var client =
            Open<OtlpHttpOptions>($"client {{ endpoint = 'http://127.0.0.1:{server.Port}'; {arguments}; }}");

        if (atOnce) await Task.WhenAll(Enumerable.Range(0, 20).Select(_ => PushAsync(client)));
        else for (var i = 0; i < 3; i++) await PushAsync(client);

        Assert.Equal(expected, connections.Distinct().Count());
    }

    // The runtime measures these times by the real clock, so they share one wait.
    [Fact]
    public Task Idle_and_dead_connections_are_closed() => Task.WhenAll(
        SeeIdleEndAsync("client { endpoint = URL; idle_conn_timeout = '1s' }"),
        SeeDeadEndAsync<OtlpGrpcOptions>(
            "client { endpoint = URL; TLS; keepalive { ping_wait = '1s'; ping_without_stream = true } }",
            "client { endpoint = URL; TLS; keepalive { ping_wait = '1s'; ping_without_stream = true; "
            + "ping_response_timeout = '1s' } }"),
        SeeDeadEndAsync<OtlpHttpOptions>(
            "client { endpoint = URL; TLS; http2_read_idle_timeout = '1s' }",
            "client { endpoint = URL; TLS; http2_read_idle_timeout = '1s'; http2_ping_timeout = '1s' }"));

    public void Dispose() => _own.Dispose();

    private static TcpListener Listen(out int port)
    {
        var listener = new TcpListener(IPAddress.Loopback, 0);
        listener.Start();
        port = ((IPEndPoint)listener.LocalEndpoint).Port;
        return listener;
    }

    private static IPlainPushClient Open<T>(string body, string handler = "", TimeProvider? time = null)
        where T : IOtlpExporterOptions =>
        Open(TelemetryText.Load<T>(body, handler).EndpointOf(OtlpSignal.Logs)!, time ?? TimeProvider.System);

    private static IPlainPushClient Open(OtlpEndpointOptions endpoint, TimeProvider time) =>
        endpoint.IsGrpc ? new OtlpGrpcClient(endpoint, time) : new OtlpHttpClient(endpoint, time);

    private static Task<PushAnswer> PushAsync(IPlainPushClient client) =>
        client.PushPlainAsync([new byte[] { 0x0a, 0 }], "", default).AsTask().WaitAsync(Signals.Patience);

    private static async Task<SeenRequest> SeeAsync(bool isGrpc, string arguments, string handler = "")
    {
        await using var server = await LoopbackServer.StartAsync(isHttp2: isGrpc);
        var at = $"127.0.0.1:{server.Port}";
        using var client = isGrpc
            ? Open<OtlpGrpcOptions>(
                $"timeout = '0s'; client {{ endpoint = '{at}'; tls {{ insecure = true }}; {arguments}; }}", handler)
            : Open<OtlpHttpOptions>($"client {{ endpoint = 'http://{at}'; {arguments}; }}", handler);
        var answer = await PushAsync(client);
        Assert.True(!server.Seen.IsEmpty, answer.Detail);
        return Assert.Single(server.Seen);
    }

    internal static async Task RunAsync(
        string body, Func<OtlpExporterComponent<OtlpHttpOptions>, Task> use, RecordingHost? host = null)
    {
        host ??= new RecordingHost("otelcol.exporter.otlphttp.t");
        await using var delivery =
            new NodeDelivery(new MemorySpool(), new LabelSets(), host.Events, host.Time, new Random(1));
        await delivery.StartAsync(default);
        await using var exporter =
            new OtlpExporterComponent<OtlpHttpOptions>(host, delivery, endpoint => Open(endpoint, host.Time));
        await exporter.ApplyAsync((object)TelemetryText.Load<OtlpHttpOptions>(body), default);
        await use(exporter);
    }

    private static async Task SeeIdleEndAsync(string body)
    {
        var closed = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        await using var server = await LoopbackServer.StartAsync(context =>
        {
            context.Features.Get<IConnectionLifetimeFeature>()!.ConnectionClosed.Register(() => closed.TrySetResult());
            return Task.CompletedTask;
        });
        using var client = Open<OtlpHttpOptions>(body.Replace("URL", $"'http://127.0.0.1:{server.Port}'"));
        await PushAsync(client);
        await closed.Task.WaitAsync(Signals.Patience);
    }

    /// <summary>The hasty client is pinged later than the patient one, and must give up before it.</summary>
    private async Task SeeDeadEndAsync<T>(string patient, string hasty)
        where T : IOtlpExporterOptions
    {
        using var listener = Listen(out var port);
        // This clock stands still, so no request times out.
        using var first = Open<T>(FillIn(patient), time: new ManualTime());
        using var second = Open<T>(FillIn(hasty), time: new ManualTime());

        using var firstPeer = await AnswerOnceAsync(first);
        Assert.NotNull(await firstPeer.NextAsync(Http2Peer.Ping));
        var firstEnded = firstPeer.EndedAsync();
        using var secondPeer = await AnswerOnceAsync(second);
        await secondPeer.EndedAsync();

        Assert.False(firstEnded.IsCompleted);

        string FillIn(string body) => body.Replace("URL", $"'https://127.0.0.1:{port}'")
            .Replace("TLS", "tls { insecure_skip_verify = true }");

        async Task<Http2Peer> AnswerOnceAsync(IPlainPushClient client)
        {
            const byte Data = 0, Headers = 1, EndsAll = 5, Status200 = 0x88;
            var pushing = PushAsync(client);
            var stream = new SslStream(new NetworkStream(await listener.AcceptSocketAsync(), ownsSocket: true));
            await stream.AuthenticateAsServerAsync(new SslServerAuthenticationOptions
            {
                ServerCertificate = _own.Certificate,
                ApplicationProtocols = [SslApplicationProtocol.Http2],
            });
            var peer = await Http2Peer.AcceptAsync(stream);
            await peer.NextAsync(Data);
            await peer.SendAsync(Headers, EndsAll, [Status200]);
            await pushing;
            return peer;
        }
    }

    private Task RaiseAsync()
    {
        _signals.Raise();
        return Task.CompletedTask;
    }
}
