using System.IO.Compression;
using System.Net;
using System.Net.Sockets;
using System.Text;
using Weir.Node.Collect.Sources.Faro;
using Weir.Protocol.Otlp;
using Weir.Routing.Pipeline.Components;
using Weir.Support;

namespace Weir.Node.Tests.Collect.Sources.Faro;

/// <summary>What <c>faro.receiver</c> answers, and what it counts.</summary>
public sealed class FaroServerTests : FaroTrial
{
    private const string Refused = "weir_faro_refused_requests_total";
    private const string Origins = """cors_allowed_origins = ["https://shop.example.com", "https://*.example.org"]""";

    private const string OneSpan = """
        {"logs":[{"message":"hello"}],"traces":{"resourceSpans":[{"scopeSpans":[{"spans":[{"name":"click","kind":3,
        "traceId":"0102030405060708090a0b0c0d0e0f10","spanId":"0102030405060708","startTimeUnixNano":"5"}]}]}]}}
        """;

    [Fact]
    public async Task A_payload_with_only_unknown_sections_is_counted()
    {
        await ListenAsync();

        foreach (var json in (string[])["""{"log":[{"message":"a"}]}""", """{"meta":{},"logs":[]}""", OneLog])
            Assert.Equal(HttpStatusCode.Accepted, await PostAsync(json));

        AssertMetric("weir_receiver_unrecognized_requests_total", "", 1);
    }

    [Fact]
    public async Task Lines_and_traces_of_a_request_go_their_ways_and_are_counted()
    {
        var port = LoopbackPort.Pick();
        await ListenAsync(server: $"listen_address = \"127.0.0.2\"\n listen_port = {port}");
        const string Others = """{"exceptions":[{},{}],"measurements":[{},{},{}],"events":[{},{},{},{}]}""";

        Assert.Equal(HttpStatusCode.Accepted, await PostAsync(OneSpan));
        Assert.Equal(HttpStatusCode.Accepted, await PostAsync(Others));
        Assert.Equal(HttpStatusCode.Accepted, await PostAsync("{}"));

        Assert.Equal("ready", await Client.GetStringAsync($"http://127.0.0.2:{port}/-/ready"));
        Assert.Equal("click", Assert.Single(Traces.Spans).Name);
        Assert.Equal(10, Graph.Receiver.Lines.Count);
        await Graph.MetricsAsync(
            "faro_receiver_logs_total=1", "faro_receiver_exceptions_total=2", "faro_receiver_measurements_total=3",
            "faro_receiver_events_total=4", "faro_receiver_inflight_requests=0");
        const string Route = "method='POST',route='collect'";
        AssertMetric("faro_receiver_request_duration_seconds_count", $"{Route},status_code='202',ws='false'", 3);
        AssertMetric("faro_receiver_request_message_bytes_sum", Route, OneSpan.Length + Others.Length + 2);
        AssertMetric("faro_receiver_response_message_bytes_sum", Route, 3 * "ok".Length);
    }

    [Fact]
    public async Task A_request_that_is_not_stored_in_time_is_put_off_and_its_repetition_doubles_nothing()
    {
        await ListenAsync();
        Graph.Receiver.Close();
        var first = SendAsync(HttpMethod.Post, Encoding.UTF8.GetBytes(OneSpan), "Idempotency-Key: a");
        await Graph.Receiver.HeldAsync();
        await Graph.MetricsAsync("faro_receiver_inflight_requests=1");

        using var putOff = await AdvanceUntilAsync(first);
        Graph.Receiver.Open();

        Assert.Equal(HttpStatusCode.ServiceUnavailable, putOff.StatusCode);
        Assert.NotNull(putOff.Headers.RetryAfter);
        Assert.Equal(HttpStatusCode.Accepted, await PostAsync(OneSpan, "Idempotency-Key: other"));
        Assert.Equal(2, Graph.Receiver.Lines.Count);
        Assert.Equal(HttpStatusCode.Accepted, await PostAsync(OneSpan, "Idempotency-Key: a"));
        Assert.Equal((2, 2), (Graph.Receiver.Lines.Count, Traces.Spans.Count));
        AssertMetric("faro_receiver_logs_total", "", 2);
        AssertMetric("faro_receiver_exporter_errors_total", "exporter='logs exporter'", 1);
        AssertMetric("faro_receiver_exporter_errors_total", "exporter='traces exporter'", 1);
    }

    [Theory]
    [InlineData("include_metadata = true", "shop")]
    [InlineData("", null)]
    public async Task The_headers_of_a_request_go_with_its_traces_but_not_its_key(string server, string? tenant)
    {
        var seen = new HeaderReader();
        TracesTo = seen;
        await ListenAsync(server: server);

        await PostAsync(OneSpan, "X-Scope-OrgID: shop", "X-API-Key: secret");

        Assert.Equal(tenant, seen.Headers?["x-scope-orgid"]);
        Assert.DoesNotContain("secret", seen.Headers?.Values ?? []);
    }

    [Fact]
    public async Task A_sender_is_told_why_its_traces_were_refused()
    {
        TracesTo = new HeaderReader("no such tenant");
        await ListenAsync(server: "include_metadata = true");

        using var answer = await SendAsync(HttpMethod.Post, Encoding.UTF8.GetBytes(OneSpan));

        Assert.Equal((400, "no such tenant"), ((int)answer.StatusCode, await answer.Content.ReadAsStringAsync()));
        Assert.Single(Graph.Receiver.Lines);
        AssertMetric("faro_receiver_exporter_errors_total", "exporter='traces exporter'", 1);
    }

    [Theory]
    [InlineData("", "the request must be a Faro JSON payload")]
    [InlineData("[]", "the request must be an object")]
    [InlineData("""{"logs":[{},{"context":{"a":1}}]}""", "logs[].context.* must be a string")]
    [InlineData("""{"logs":[{"timestamp":"today"}]}""", "logs[].timestamp must be an RFC 3339 timestamp")]
    [InlineData("""{"exceptions":[{"stacktrace":{"frames":[{"lineno":1.5}]}}]}""", "lineno must be a whole number")]
    [InlineData("""{"logs":[{}],"traces":{"resourceSpans":5}}""", "traces must be OTLP")]
    public async Task A_malformed_request_is_refused_whole_with_its_place(string body, string why)
    {
        await ListenAsync();

        using var answer = await SendAsync(HttpMethod.Post, Encoding.UTF8.GetBytes(body));

        Assert.Equal(HttpStatusCode.BadRequest, answer.StatusCode);
        Assert.Contains(why, await answer.Content.ReadAsStringAsync());
        AssertMetric(Refused, "reason='malformed'", 1);
        Assert.Equal(HttpStatusCode.Accepted, await PostAsync(OneLog));
        Assert.Single(Graph.Receiver.Lines);
    }

    [Theory]
    [InlineData(2000, "", 202)]
    [InlineData(2000, "Content-Encoding: gzip", 202)]
    [InlineData(2100, "", 413)]
    [InlineData(2100, "Transfer-Encoding: chunked", 413)]
    [InlineData(100_000, "Content-Encoding: gzip", 413)]
    public async Task The_size_is_limited_however_a_request_comes(int bytes, string header, int status)
    {
        await ListenAsync(server: "max_allowed_payload_size = \"2KiB\"");
        var body = Encoding.UTF8.GetBytes(OneLog.PadRight(bytes));

        using var answer = await SendAsync(HttpMethod.Post, header.Contains("gzip") ? Packed(body) : body, header);

        Assert.Equal(status, (int)answer.StatusCode);
        Assert.Equal(status == 202 ? 1 : 0, Graph.Receiver.Lines.Count);
        if (status == 202) return;
        Assert.Contains("max_allowed_payload_size", await answer.Content.ReadAsStringAsync());
        AssertMetric(Refused, "reason='size'", 1);
    }

    [Theory]
    [InlineData(FaroPayload.ValuesMax + 1, 0, "items, frames and attributes")]
    [InlineData(100, 1_000_000, "the lines of the request are larger")]
    [Trait("Kind", "Slow")]
    public async Task A_small_request_cannot_make_lines_without_end(int logs, int metaLength, string why)
    {
        await ListenAsync();
        var body = $$"""
            {"logs":[{{string.Join(',', Enumerable.Repeat("{}", logs))}}],
             "meta":{"page":{"url":"{{new string('x', metaLength)}}" } } }
            """;

        using var answer = await SendAsync(HttpMethod.Post, Encoding.UTF8.GetBytes(body));

        Assert.Equal(HttpStatusCode.RequestEntityTooLarge, answer.StatusCode);
        Assert.Contains(why, await answer.Content.ReadAsStringAsync());
        Assert.Empty(Graph.Receiver.Lines);
    }

    [Fact]
    public async Task A_body_that_stops_halfway_is_given_up()
    {
        await ListenAsync();
        using var sender = new TcpClient();
        await sender.ConnectAsync(IPAddress.Loopback, Address.Port);
        await sender.GetStream().WriteAsync(
            "POST /collect HTTP/1.1\r\nHost: a\r\nContent-Length: 9\r\n\r\nhalf"u8.ToArray());
        using var answer = new StreamReader(sender.GetStream());

        Assert.Equal("HTTP/1.1 408 Request Timeout", await AdvanceUntilAsync(answer.ReadLineAsync()));
        AssertMetric(Refused, "reason='slow'", 1);
    }

    [Fact]
    public async Task Who_lacks_the_key_is_refused_and_uses_up_no_rate()
    {
        await ListenAsync(server: "api_key = \"right\"\n rate_limiting {\n burst_size = 1\n}");

        Assert.Equal(HttpStatusCode.Unauthorized, await PostAsync(OneLog));
        Assert.Equal(HttpStatusCode.Unauthorized, await PostAsync(OneLog, "X-API-Key: wrong"));
        Assert.Equal(HttpStatusCode.Accepted, await PostAsync(OneLog, "X-API-Key: right"));

        Assert.Single(Graph.Receiver.Lines);
        AssertMetric(Refused, "reason='credentials'", 2);
    }

    [Fact]
    public async Task A_reload_changes_key_and_format_and_keeps_the_listener_and_what_is_used_of_the_rate()
    {
        const string Rate = "\n rate_limiting {\n burst_size = 2\n}";
        await ListenAsync(server: "api_key = \"old\"" + Rate);
        var address = Address;
        await PostAsync(OneLog, "X-API-Key: old");

        await ListenAsync("log_format = \"json\"", "api_key = \"new\"" + Rate);

        Assert.Equal(address, Address);
        Assert.Equal(HttpStatusCode.Unauthorized, await PostAsync(OneLog, "X-API-Key: old"));
        Assert.Equal(HttpStatusCode.Accepted, await PostAsync(OneLog, "X-API-Key: new"));
        Assert.Equal(HttpStatusCode.TooManyRequests, await PostAsync(OneLog, "X-API-Key: new"));
        Assert.StartsWith("{", Graph.Receiver.Lines[1]);
    }

    [Theory]
    [InlineData("", "202 202 429 429 | 202 429")]
    [InlineData("strategy = \"\"", "202 202 429 429 | 202 429")]
    [InlineData("strategy = \"per_app\"", "202 202 429 202 | 202 429")]
    [InlineData("enabled = false", "202 202 202 202 | 202 202")]
    public async Task Requests_above_the_rate_are_refused(string more, string statuses)
    {
        await ListenAsync(server: $"rate_limiting {{\n rate = 0.5\n burst_size = 2\n {more}\n}}");

        var before = $"{await OfAsync("a")} {await OfAsync("a")} {await OfAsync("a")} {await OfAsync("b")}";
        Time.Advance(TimeSpan.FromSeconds(2));

        Assert.Equal(statuses, $"{before} | {await OfAsync("a")} {await OfAsync("a")}");
        Assert.Equal(statuses.Split("429").Length - 1, Graph.Metrics.Sum(Refused));
    }

    [Fact]
    public async Task Applications_are_counted_up_to_a_limit_and_forgotten_when_they_are_quiet()
    {
        const string Decisions = "faro_receiver_rate_limiter_requests_total";
        await ListenAsync(server: "rate_limiting {\n strategy = \"per_app\"\n burst_size = 1\n}");

        for (var app = 0; app < FaroRates.AppsMax + 3; app++) await OfAsync($"{app}");

        AssertMetric("faro_receiver_rate_limiter_active_app", "", FaroRates.AppsMax);
        AssertMetric(Decisions, "app='shop',env='7',allowed='true'", 1);
        AssertMetric(Decisions, "app='(others)',env='',allowed='false'", 2);
        Time.Advance(TimeSpan.FromMinutes(10));
        await Graph.MetricsAsync("faro_receiver_rate_limiter_active_app=0", $"{Decisions}=3");
    }

    [Theory]
    [InlineData(Origins, "https://shop.example.com", "https://shop.example.com")]
    [InlineData(Origins, "https://a.b.example.org", "https://a.b.example.org")]
    [InlineData(Origins, "https://shop.example.com.example.net", null)]
    [InlineData("""cors_allowed_origins = ["*"]""", "https://example.net", "*")]
    [InlineData("", "https://shop.example.com", null)]
    public async Task A_browser_is_told_which_pages_may_send(string server, string origin, string? allowed)
    {
        await ListenAsync(server: $"{server}\n api_key = \"key\"");

        using var asked = await SendAsync(
            HttpMethod.Options, [], $"Origin: {origin}", "Access-Control-Request-Method: POST");
        using var sent = await SendAsync(HttpMethod.Post, "{}"u8.ToArray(), $"Origin: {origin}");

        Assert.Equal(allowed is null ? HttpStatusCode.Forbidden : HttpStatusCode.NoContent, asked.StatusCode);
        Assert.Equal(allowed, HeaderOf(asked, "Access-Control-Allow-Origin"));
        Assert.Equal(allowed, HeaderOf(sent, "Access-Control-Allow-Origin"));
        if (allowed is null) AssertMetric(Refused, "reason='origin'", 1);
        else Assert.Contains("x-api-key", HeaderOf(asked, "Access-Control-Allow-Headers"));
    }

    [Theory]
    [InlineData("Origin: https://example.net", "", HttpStatusCode.Forbidden)]
    [InlineData("Origin: https://example.net", "Sec-Fetch-Site: same-origin", HttpStatusCode.Accepted)]
    [InlineData("Origin: https://shop.example.com", "", HttpStatusCode.Accepted)]
    [InlineData("", "", HttpStatusCode.Accepted)]
    public async Task A_foreign_page_cannot_send_as_text_what_it_may_not_send_as_json(
        string origin, string site, HttpStatusCode status)
    {
        await ListenAsync(server: Origins);

        Assert.Equal(status, await PostAsync(OneLog, "Content-Type: text/plain", origin, site));
    }

    [Fact]
    public async Task Other_methods_and_paths_are_refused_and_make_no_series_of_their_own()
    {
        await ListenAsync();

        using var method = await SendAsync(new HttpMethod("BREW"), []);
        using var path = await Client.GetAsync(new Uri(Address, "/a/b.js"));

        Assert.Equal((405, 404), ((int)method.StatusCode, (int)path.StatusCode));
        Assert.DoesNotContain("BREW", Graph.Metrics.Render());
        Assert.DoesNotContain("b.js", Graph.Metrics.Render());
    }

    [Fact]
    public async Task A_port_that_is_taken_is_tried_again()
    {
        using var other = new TcpListener(IPAddress.Loopback, LoopbackPort.Pick());
        other.Start();
        await Graph.LoadAsync(TextOf("", $"listen_port = {((IPEndPoint)other.LocalEndpoint).Port}"));
        await Graph.UntilAsync("the fault", () => Graph[Id].Health.Has("listener.address_in_use"));

        other.Stop();

        await Graph.UntilAsync("the listener", () =>
        {
            Time.Advance(TimeSpan.FromSeconds(5));
            return Graph[Id].Health.Message.StartsWith("listens", StringComparison.Ordinal);
        });
    }

    private static string? HeaderOf(HttpResponseMessage answer, string name) =>
        answer.Headers.TryGetValues(name, out var values) ? string.Join(',', values) : null;

    private static byte[] Packed(byte[] body)
    {
        using var packed = new MemoryStream();
        using (var gzip = new GZipStream(packed, CompressionMode.Compress)) gzip.Write(body);
        return packed.ToArray();
    }

    private async Task<int> OfAsync(string environment) =>
        (int)await PostAsync($$"""{"meta":{"app":{"name":"shop","environment":"{{environment}}" } } }""");

    private sealed class HeaderReader(string? refusal = null) : ITelemetryReceiver, ITelemetryInlet
    {
        public IReadOnlyDictionary<string, string>? Headers { get; private set; }

        public IInlet<TelemetryBatch> Open() => this;

        public ValueTask SendAsync(TelemetryBatch batch, CancellationToken cancel)
        {
            Headers = batch.Metadata?.Headers;
            if (refusal is not null) batch.Metadata!.Refuse(refusal);
            batch.Dispose();
            return ValueTask.CompletedTask;
        }

        public void Dispose()
        {
        }
    }
}
