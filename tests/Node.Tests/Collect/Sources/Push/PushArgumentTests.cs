using System.Net;
using System.Net.Sockets;
using System.Text;
using Weir.Node.Collect.Sources.Push;
using Weir.Node.Tests.Application.Wiring;
using Weir.Support;

namespace Weir.Node.Tests.Collect.Sources.Push;

/// <summary>The arguments of the sources that take pushes, from their text to answers and lines.</summary>
public sealed class PushArgumentTests : IAsyncLifetime, IDisposable
{
    private const string Api = "loki.source.api";
    private const string PushPath = "/loki/api/v1/push";
    private const string Push = """{"streams":[{"stream":{"app":"a"},"values":[["5","line"]]}]}""";
    private const string HalfPush = $"POST {PushPath} HTTP/1.1\r\nHost: a\r\nContent-Length: 9\r\n\r\nhalf";
    private const string Ready = "GET /ready HTTP/1.1\r\nHost: a\r\n\r\n";

    private readonly ShortTime _time = new();
    private readonly ConfiguredGraph _graph;
    private readonly HttpClient _client = new() { Timeout = Signals.Patience };
    private readonly int _port = LoopbackPort.Pick();

    public PushArgumentTests() => _graph = new ConfiguredGraph(_time);

    public Task InitializeAsync() => Task.CompletedTask;

    public async Task DisposeAsync() => await _graph.DisposeAsync();

    public void Dispose() => _client.Dispose();

    [Fact]
    public async Task Pushed_lines_get_labels_and_keep_their_time()
    {
        await ListenAsync("""
            loki.source.api "s" {
              forward_to             = [OUT]
              labels                 = {via = "push"}
              relabel_rules          = RULES(app)
              use_incoming_timestamp = true
              HTTP
            }
            """);

        Assert.Equal(HttpStatusCode.NoContent, await PostAsync(PushPath, Push));
        Assert.Equal(["line {app=a, copy=a, via=push}"], await _graph.EntriesAsync());
        Assert.Equal(5, _graph.Receiver.Entries[0].Timestamp);
    }

    [Fact]
    public async Task Drained_lines_get_labels_and_keep_their_time()
    {
        const string Message = "<40>1 1970-01-01T00:00:05Z host app web.3 - line";
        await ListenAsync("""
            loki.source.heroku "s" {
              forward_to             = [OUT]
              labels                 = {via = "drain"}
              relabel_rules          = RULES(__heroku_drain_proc)
              use_incoming_timestamp = true
              HTTP
            }
            """);

        await PostAsync("/heroku/api/v1/drain", $"{Message.Length} {Message}");

        Assert.Equal(["line {copy=web.3, via=drain}"], await _graph.EntriesAsync());
        Assert.Equal(5_000_000_000, _graph.Receiver.Entries[0].Timestamp);
        await _graph.MetricsAsync("loki_source_heroku_drain_entries_total=1");
    }

    [Fact]
    public async Task Records_need_the_key_and_get_labels_and_keep_their_time()
    {
        const string Path = "/awsfirehose/api/v1/push";
        const string Records = """{"requestId":"r1","timestamp":5000,"records":[{"data":"bGluZQ=="}]}""";
        await ListenAsync("""
            loki.source.awsfirehose "s" {
              forward_to             = [OUT]
              access_key             = "key"
              relabel_rules          = RULES(__aws_firehose_request_id)
              use_incoming_timestamp = true
              HTTP
              grpc { listen_port = 0 }
            }
            """);

        Assert.Equal(HttpStatusCode.Unauthorized, await PostAsync(Path, Records));
        await PostAsync(Path, Records, "X-Amz-Firehose-Access-Key: key", "X-Amz-Firehose-Request-Id: r1");

        Assert.Equal(["line {copy=r1}"], await _graph.EntriesAsync());
        Assert.Equal(5_000_000_000, _graph.Receiver.Entries[0].Timestamp);
    }

    [Fact]
    public async Task Pushes_that_are_too_large_or_of_a_tenant_too_many_are_refused()
    {
        await ListenAsync("""
            loki.source.api "s" {
              forward_to            = [OUT]
              max_send_message_size = "1KiB"
              max_tenants           = 1
              HTTP
            }
            """);

        var large = await PostAsync(PushPath, Push.Replace("line", new string('x', 1024)), "X-Scope-OrgID: a");
        var first = await PostAsync(PushPath, Push, "X-Scope-OrgID: a");
        var second = await PostAsync(PushPath, Push, "X-Scope-OrgID: b");

        Assert.Equal(
            (HttpStatusCode.RequestEntityTooLarge, HttpStatusCode.NoContent, HttpStatusCode.TooManyRequests),
            (large, first, second));
    }

    [Theory]
    [InlineData("auth { bearer_token = \"t\" }", "Bearer t")]
    [InlineData("auth { bearer_token_file = \"FOLDER/token\" }", "Bearer filed")]
    [InlineData("auth {\n basic {\n username = \"u\"\n password = \"p\"\n}\n}", "Basic dTpw")]
    public async Task Only_who_has_the_credentials_may_push(string http, string credentials)
    {
        _graph.Write("token", "filed\n");
        await ListenAsync(Source(Api), http);

        Assert.Equal(HttpStatusCode.Unauthorized, await PostAsync(PushPath, Push, "Authorization: Bearer x"));
        Assert.Equal(HttpStatusCode.NoContent, await PostAsync(PushPath, Push, $"Authorization: {credentials}"));
    }

    [Fact]
    public async Task A_connection_beyond_the_limit_is_closed()
    {
        await ListenAsync(Source(Api), "conn_limit = 1");
        using var first = await SendAsync(Ready);
        Assert.Equal("HTTP/1.1 200 OK", await first.ReadLineAsync());

        await Assert.ThrowsAsync<HttpRequestException>(() => PostAsync(PushPath, Push));
    }

    [Fact]
    public async Task An_idle_connection_is_closed()
    {
        await ListenAsync(Source(Api), "server_idle_timeout = \"1ms\"");

        using var connection = await SendAsync("");

        Assert.Empty(await connection.ReadToEndAsync().WaitAsync(Signals.Patience));
    }

    [Fact]
    public async Task A_body_that_does_not_come_is_given_up()
    {
        await ListenAsync(Source(Api), "server_read_timeout = \"123ms\"");

        using var connection = await SendAsync(HalfPush);

        Assert.Equal("HTTP/1.1 408 Request Timeout", await connection.ReadLineAsync());
        Assert.True(_time.WasAsked(123));
    }

    [Fact]
    public async Task A_push_that_is_not_stored_in_time_is_put_off()
    {
        await ListenAsync(Source(Api), "server_write_timeout = \"10ms\"");
        _graph.Receiver.Close();

        Assert.Equal(HttpStatusCode.ServiceUnavailable, await PostAsync(PushPath, Push));
    }

    [Theory]
    [InlineData("0s")]
    [InlineData("87600h")]
    public async Task Timeouts_may_be_off(string timeout)
    {
        await ListenAsync(Source(Api), $"""
            server_read_timeout  = "{timeout}"
            server_write_timeout = "{timeout}"
            server_idle_timeout  = "{timeout}"
            """);

        Assert.Equal(HttpStatusCode.NoContent, await PostAsync(PushPath, Push));
    }

    [Theory]
    [InlineData("loki.source.api \"s\" {\n graceful_shutdown_timeout = \"123ms\"\n forward_to = [OUT]\n HTTP\n}")]
    [InlineData("loki.source.heroku \"s\" {\n graceful_shutdown_timeout = \"123ms\"\n forward_to = [OUT]\n HTTP\n}")]
    [InlineData(
        "loki.source.awsfirehose \"s\" {\n graceful_shutdown_timeout = \"123ms\"\n forward_to = [OUT]\n HTTP\n}")]
    public async Task A_stop_waits_for_requests_as_long_as_the_last_reload_says(string source)
    {
        await ListenAsync(Source(source.Split(' ')[0]));
        await ListenAsync(source);
        await _graph.UntilAsync("the stop of the first listener", () => _time.WasAsked(5000));
        await ListenAsync(source); // changes nothing, and waits for the second one

        await _graph.LoadAsync("");

        await _graph.UntilAsync("a stop with the timeout", () => _time.WasAsked(123));
    }

    private static string Source(string name) => $"{name} \"s\" {{\n forward_to = [OUT]\n HTTP\n}}";

    private async Task ListenAsync(string source, string http = "")
    {
        var id = $"{source.Split(' ')[0]}.s";
        await _graph.LoadAsync(source.Replace(
            "HTTP", $"http {{\n listen_address = \"127.0.0.1\"\n listen_port = {_port}\n {http}\n}}"));
        await _graph.UntilAsync("the listener", () => _graph[id].Status is ApiStatus { Address: not null });
    }

    private async Task<HttpStatusCode> PostAsync(string path, string body, params string[] headers)
    {
        using var request = new HttpRequestMessage(HttpMethod.Post, $"http://127.0.0.1:{_port}{path}");
        request.Content = new StringContent(body, Encoding.UTF8, "application/json");
        foreach (var header in headers) request.Headers.Add(header.Split(": ")[0], header.Split(": ")[1]);
        using var answer = await _client.SendAsync(request);
        return answer.StatusCode;
    }

    /// <returns>The answers; it owns the connection.</returns>
    private async Task<StreamReader> SendAsync(string text)
    {
        var socket = new Socket(SocketType.Stream, ProtocolType.Tcp);
        await socket.ConnectAsync(IPAddress.Loopback, _port);
        await socket.SendAsync(Encoding.ASCII.GetBytes(text));
        return new StreamReader(new NetworkStream(socket, ownsSocket: true));
    }
}
