using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using System.Security.Authentication;
using System.Text;
using Google.Protobuf;
using Weir.Node.Collect.OpenTelemetry.Receiving;
using Weir.Node.Deliver.Otlp;
using Weir.Protocol.Otlp;
using Weir.Routing.Delivery.Destinations;
using Weir.Routing.Foundation.Ports;
using Weir.Routing.Pipeline.Components;
using Weir.Support;

namespace Weir.Node.Tests.Collect.OpenTelemetry.Receiving;

/// <summary>What the arguments of <c>otelcol.receiver.otlp</c> do to those who send.</summary>
public sealed class ListenerArgumentTests : OtlpTrial
{
    private const string Head = "POST /v1/logs HTTP/1.1\r\nHost: localhost\r\nContent-Type: application/x-protobuf\r\n";

    [Theory]
    [InlineData(OtlpSignal.Logs, "logs_url_path = '/own'", "{}", "otelcol_receiver_accepted_log_records_total")]
    [InlineData(OtlpSignal.Metrics, "metrics_url_path = 'own'", "{'gauge':{'dataPoints':[{}]}}",
        "otelcol_receiver_accepted_metric_points_total")]
    [InlineData(OtlpSignal.Traces, "traces_url_path = '/own'", "{}", "otelcol_receiver_accepted_spans_total")]
    public async Task A_signal_is_taken_at_its_path_and_counted(
        OtlpSignal signal, string http, string item, string metric)
    {
        await ListenAsync(http);

        using var taken = await PostAsync("/own", TelemetryText.Request(signal, item), Protobuf);
        using var gone = await PostAsync($"/v1/{signal.ToString().ToLowerInvariant()}", [], Protobuf);

        Assert.Equal((HttpStatusCode.OK, HttpStatusCode.NotFound), (taken.StatusCode, gone.StatusCode));
        Assert.Equal(1, Host.Metrics.Sum(metric));
    }

    [Theory]
    [InlineData("2KiB", 400, 413)]
    [InlineData("0B", 200, 200)]
    public async Task The_size_of_a_request_counts_unpacked(string size, int overHttp, int overGrpc)
    {
        await ListenAsync($"max_request_body_size = '{size}'", $"max_recv_msg_size = '{size}'");
        var request = TelemetryText.Request(OtlpSignal.Logs, $"{{'severityText':'{new string('a', 3000)}'}}");

        Assert.Equal(overHttp, (await PushAsync(isGrpc: false, request, OtlpCompression.Gzip)).Status);
        Assert.Equal(overGrpc, (await PushAsync(isGrpc: true, request, OtlpCompression.Gzip)).Status);
    }

    [Fact]
    public async Task Only_the_named_encodings_are_taken()
    {
        await ListenAsync("compression_algorithms = ['', 'zlib']");
        var request = TelemetryText.Request(OtlpSignal.Logs, "{'severityText':'a'},{}");

        Assert.Equal(200, (await PushAsync(isGrpc: false, request, OtlpCompression.Deflate)).Status);
        Assert.Equal(200, (await PushAsync(isGrpc: false, [], OtlpCompression.None)).Status);
        using var refused = await PostAsync("/v1/logs", request, Protobuf, "gzip");

        Assert.Equal(HttpStatusCode.UnsupportedMediaType, refused.StatusCode);
        Assert.Equal(["deflate"], refused.Headers.GetValues("Accept-Encoding"));
    }

    [Theory]
    [InlineData("allowed_origins = ['https://*.example']", "Allow-Origin", "https://shop.example")]
    [InlineData("allowed_origins = ['https://*.other']", "Allow-Origin", null)]
    [InlineData("allowed_origins = ['https://shop.example']", "Allow-Credentials", "true")]
    [InlineData("allowed_origins = ['*']", "Allow-Credentials", null)]
    [InlineData("allowed_origins = ['*']; allowed_headers = ['*']", "Allow-Headers", "x-asked")]
    [InlineData("allowed_origins = ['*']; allowed_headers = ['X-Own']", "Allow-Headers",
        "Content-Type, Authorization, Content-Encoding, X-Requested-With, X-Own")]
    [InlineData("allowed_origins = ['*']; max_age = 7200", "Max-Age", "7200")]
    [InlineData("allowed_origins = ['*']; max_age = -1", "Max-Age", "0")]
    [InlineData("allowed_origins = ['*']; exposed_headers = ['Retry-After']", "Expose-Headers", "Retry-After")]
    public async Task A_browser_is_told_what_its_page_may_do(string cors, string header, string? expected)
    {
        await ListenAsync($"cors {{ {cors} }}");
        using var request = new HttpRequestMessage(HttpMethod.Options, new Uri(Status.Http!, "/v1/logs"));
        request.Headers.Add("Origin", "https://shop.example");
        request.Headers.Add("Access-Control-Request-Headers", "x-asked");

        using var answer = await Client.SendAsync(request);

        Assert.Equal(
            expected, answer.Headers.TryGetValues($"Access-Control-{header}", out var values) ? values.Single() : null);
    }

    [Theory]
    [InlineData("otelcol.auth.bearer { token = 't0' }", "Authorization", "Bearer t0", "Bearer t1")]
    [InlineData("otelcol.auth.bearer { token = 't0'; scheme = 'Key' }", "Authorization", "Key t0", "Bearer t0")]
    [InlineData("otelcol.auth.bearer { token = 't0'; scheme = ''; header = 'X-Key' }", "X-Key", "t0", "t")]
    [InlineData(
        "otelcol.auth.basic { username = 'u'; password = 'p' }", "Authorization", "Basic dTpw", "Basic dTpx")]
    public async Task Both_listeners_ask_for_what_the_handler_has(
        string handler, string header, string right, string wrong)
    {
        var name = handler.Split(' ')[0];
        await ListenAsync($"auth = {name}.a.handler", $"auth = {name}.a.handler", handler);
        var seen = new List<int>();

        foreach (var isGrpc in new[] { false, true })
        {
            foreach (var value in new[] { right, wrong, "" })
            {
                var options = OptionsOf((isGrpc ? Status.Grpc : Status.Http)!, isGrpc, OtlpSignal.Logs, default) with
                {
                    Headers = new Dictionary<string, string> { [value.Length > 0 ? header : "X-Other"] = value },
                };
                using IPlainPushClient client =
                    isGrpc ? new OtlpGrpcClient(options, Time) : new OtlpHttpClient(options, Time);
                seen.Add((await client.PushPlainAsync([Logs.ToByteArray()], "", default)).Status);
            }
        }

        Assert.Equal([200, 401, 401, 200, 401, 401], seen);
    }

    [Fact]
    [Provokes("listener.credentials_unusable")]
    public async Task With_an_empty_token_nothing_listens()
    {
        Options = TelemetryText.Load<OtlpReceiverOptions>(
            "http { endpoint = '127.0.0.1:0'; auth = otelcol.auth.bearer.a.handler }",
            "otelcol.auth.bearer { token = '' }");

        await BeginAsync();

        await Host.FaultAsync("listener.credentials_unusable", "an empty token");
        Assert.Null(Status.Http);
    }

    [Theory]
    [InlineData("tls { cert_file = CERT_FILE; key_file = KEY_FILE }",
        SslProtocols.None, SslProtocols.Tls13)]
    [InlineData("tls { cert_pem = CERT_PEM; key_pem = KEY_PEM; max_version = '1.2' }",
        SslProtocols.None, SslProtocols.Tls12)]
    [InlineData("tls { cert_pem = CERT_PEM; key_pem = KEY_PEM }",
        SslProtocols.Tls12, SslProtocols.Tls12)]
    [InlineData("tls { cert_pem = CERT_PEM; key_pem = KEY_PEM; min_version = '1.3' }",
        SslProtocols.Tls12, SslProtocols.None)]
    public async Task A_listener_speaks_the_versions_of_its_range(string tls, SslProtocols offered, SslProtocols spoken)
    {
        // The block is that of otelcol.receiver.otlp, not of the client.
        using var own = new OwnCertificate("localhost");
        await ListenAsync(grpc: own.FillIn(tls));
        using var connection = new TcpClient();
        await connection.ConnectAsync(IPAddress.Loopback, Status.Grpc!.Port);
        await using var stream = new SslStream(connection.GetStream());
        var client = new SslClientAuthenticationOptions
        {
            TargetHost = "localhost",
            EnabledSslProtocols = offered,
            ApplicationProtocols = [SslApplicationProtocol.Http2],
            RemoteCertificateValidationCallback = (_, shown, _, _) => own.Certificate.Equals(shown),
        };

        var refused = await Record.ExceptionAsync(() => stream.AuthenticateAsClientAsync(client));

        Assert.Equal(spoken, refused is null ? stream.SslProtocol : SslProtocols.None);
    }

    [Fact]
    public async Task Only_clients_of_the_authority_get_in()
    {
        using OwnCertificate own = new("localhost"), known = new("known"), other = new("other");
        Options = TelemetryText.Load<OtlpReceiverOptions>(own.FillIn($$"""
            grpc {
              endpoint = '127.0.0.1:0'
              tls { cert_file = CERT_FILE; key_file = KEY_FILE; client_ca_file = '{{known.CertificateFile}}' }
            }
            """));
        await StartAsync();
        var seen = new List<int>();

        foreach (var shown in new[] { known, other, null })
        {
            var options = TelemetryText.Load<OtlpGrpcOptions>(
                $"timeout = '30s'; client {{ endpoint = 'localhost:{Status.Grpc!.Port}'; tls {{ "
                + $"ca_file = '{own.CertificateFile}'; "
                + $"{shown?.FillIn("cert_file = CERT_FILE; key_file = KEY_FILE")};}} }}");
            using var client = new OtlpGrpcClient(options.EndpointOf(OtlpSignal.Logs)!, Time);
            seen.Add((await client.PushPlainAsync([Logs.ToByteArray()], "", default)).Status);
        }

        Assert.Equal([200, 0, 0], seen);
    }

    [Fact]
    public async Task Without_keep_alives_a_connection_ends_with_its_answer()
    {
        await ListenAsync("keep_alives_enabled = false");

        Assert.StartsWith("HTTP/1.1 200", await UntilClosedAsync($"{Head}Content-Length: 0\r\n\r\n"));
    }

    [Fact]
    public async Task A_body_that_stalls_is_refused()
    {
        var time = new ManualTime();
        Time = time;
        await ListenAsync("read_timeout = '77ms'");

        var answer = UntilClosedAsync($"{Head}Connection: close\r\nContent-Length: 9\r\n\r\n", until: "read_timeout");
        time.Advance(await time.ArmedAsync(TimeSpan.FromMilliseconds(77)).WaitAsync(Signals.Patience));

        Assert.StartsWith("HTTP/1.1 400", await answer);
    }

    [Theory]
    [InlineData(OtlpSignal.Logs, "{}", "otelcol_receiver_refused_log_records_total")]
    [InlineData(OtlpSignal.Metrics, "{'gauge':{'dataPoints':[{}]}}", "otelcol_receiver_refused_metric_points_total")]
    [InlineData(OtlpSignal.Traces, "{}", "otelcol_receiver_refused_spans_total")]
    public async Task A_sender_is_put_off_when_its_answer_is_due(OtlpSignal signal, string item, string metric)
    {
        var time = new ManualTime();
        Time = time;
        await ListenAsync("write_timeout = '77ms'", to: new StalledReceiver());

        var answer = PostAsync(
            $"/v1/{signal.ToString().ToLowerInvariant()}", TelemetryText.Request(signal, item), Protobuf);
        time.Advance(await time.ArmedAsync(TimeSpan.FromMilliseconds(77)).WaitAsync(Signals.Patience));

        using var putOff = await answer.WaitAsync(Signals.Patience);
        Assert.Equal(HttpStatusCode.ServiceUnavailable, putOff.StatusCode);
        Assert.Equal(1, Host.Metrics.Sum(metric));
    }

    [Fact]
    public async Task An_old_connection_is_sent_away_and_cut_after_its_grace()
    {
        var (time, stalled) = (new ManualTime(), new StalledReceiver());
        Time = time;
        await ListenAsync(to: stalled, grpc:
            "keepalive { server_parameters { max_connection_age = '2s'; max_connection_age_grace = '3s' } }");
        using var quiet = await Http2Peer.ConnectAsync(Status.Grpc!);
        await quiet.NextAsync(Http2Peer.Settings);
        var pushing = PushAsync(isGrpc: true, Logs.ToByteArray(), OtlpCompression.None);
        await stalled.Reached.Task.WaitAsync(Signals.Patience);

        time.Advance(TimeSpan.FromSeconds(2));
        Assert.NotNull(await quiet.NextAsync(Http2Peer.GoAway));
        Assert.False(pushing.IsCompleted);
        time.Advance(TimeSpan.FromSeconds(3));

        var answer = await pushing;
        Assert.Equal(PushOutcome.Unknown, answer.Outcome);
        Assert.DoesNotContain("no answer within", answer.Detail);
    }

    [Fact]
    public async Task A_client_is_told_how_many_streams_it_may_open()
    {
        await ListenAsync(grpc: "max_concurrent_streams = 7");
        using var peer = await Http2Peer.ConnectAsync(Status.Grpc!);

        var settings = await peer.NextAsync(Http2Peer.Settings);

        Assert.Contains("000300000007", settings!.Chunk(6).Select(Convert.ToHexString));
    }

    // The server measures these times by the real clock, so they share one wait.
    [Fact]
    public async Task Idle_connections_and_heads_that_stall_are_closed()
    {
        await ListenAsync("idle_timeout = '1s'; read_header_timeout = '1s'",
            "keepalive { server_parameters { max_connection_idle = '1s' } }");
        using var peer = await Http2Peer.ConnectAsync(Status.Grpc!);

        var (idle, stalled) = (UntilClosedAsync($"{Head}Content-Length: 0\r\n\r\n"), UntilClosedAsync(Head));

        Assert.NotNull(await peer.NextAsync(Http2Peer.GoAway));
        await idle;
        await stalled;
    }

    [Fact]
    [Trait("Kind", "Slow")]
    public async Task A_client_that_answers_no_ping_is_closed_in_the_given_time()
    {
        await ListenAsync(grpc: "keepalive { server_parameters { time = '1s'; timeout = '1s' } }");
        var patient = new ListenerArgumentTests();
        try
        {
            await patient.ListenAsync(grpc: "keepalive { server_parameters { time = '1ms' } }");
            using var first = await Http2Peer.ConnectAsync(patient.Status.Grpc!);
            Assert.NotNull(await first.NextAsync(Http2Peer.Ping));
            var firstEnded = first.EndedAsync();

            using var second = await Http2Peer.ConnectAsync(Status.Grpc!);
            await second.EndedAsync();

            Assert.False(firstEnded.IsCompleted);
        }
        finally
        {
            await patient.DisposeAsync();
        }
    }

    private async Task ListenAsync(
        string http = "", string grpc = "", string handler = "", ITelemetryReceiver? to = null)
    {
        Options = TelemetryText.Load<OtlpReceiverOptions>(
            $"http {{ endpoint = '127.0.0.1:0'; {http}; }}; grpc {{ endpoint = '127.0.0.1:0'; {grpc}; }}", handler);
        await StartAsync(TelemetryText.To(to ?? Receiver));
    }

    private async Task<PushAnswer> PushAsync(bool isGrpc, byte[] request, OtlpCompression compression)
    {
        using var client = ClientOf(isGrpc, OtlpSignal.Logs, compression);
        return await client.PushAsync([Block(request)], "", default);
    }

    /// <param name="until">Ends the wait before the connection is closed; null: nothing does.</param>
    /// <returns>What the listener for HTTP answers.</returns>
    private async Task<string> UntilClosedAsync(string request, string? until = null)
    {
        using var patience = new CancellationTokenSource(Signals.Patience);
        using var socket = new Socket(SocketType.Stream, ProtocolType.Tcp);
        await socket.ConnectAsync(IPAddress.Loopback, Status.Http!.Port);
        await socket.SendAsync(Encoding.ASCII.GetBytes(request));
        var (answer, bytes) = ("", new byte[4096]);
        while ((until is null || !answer.Contains(until))
            && await socket.ReceiveAsync(bytes, patience.Token) is var count and > 0)
            answer += Encoding.ASCII.GetString(bytes, 0, count);
        return answer;
    }

    /// <summary>Takes no request to its end.</summary>
    private sealed class StalledReceiver : ITelemetryReceiver, ITelemetryInlet
    {
        public TaskCompletionSource Reached { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public IInlet<TelemetryBatch> Open() => this;

        public async ValueTask SendAsync(TelemetryBatch batch, CancellationToken cancel)
        {
            Reached.TrySetResult();
            await Task.Delay(Timeout.Infinite, cancel);
        }

        public void Dispose()
        {
        }
    }
}
