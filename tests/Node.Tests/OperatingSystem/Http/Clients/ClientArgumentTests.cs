using System.Net;
using System.Net.Sockets;
using System.Text;
using Microsoft.AspNetCore.Http;
using Weir.Node.Operate.Configuration.Local;
using Weir.Node.Tests.Application.Wiring;
using Weir.Routing.Configuration.Values;
using Weir.Support;

namespace Weir.Node.Tests.OperatingSystem.Http.Clients;

/// <summary>The arguments that all HTTP clients share, from the text of a <c>remote.http</c> to the server.</summary>
public sealed class ClientArgumentTests : IAsyncLifetime
{
    private readonly ConfiguredGraph _graph = new();
    private LoopbackServer _server = null!;

    private string Url => $"http://localhost:{_server.Port}";

    public async Task InitializeAsync()
    {
        _graph.Write("secret", "s3\n");
        _server = await LoopbackServer.StartAsync(AnswerAsync);
    }

    public async Task DisposeAsync()
    {
        await _graph.DisposeAsync();
        await _server.DisposeAsync();
    }

    [Theory]
    [InlineData("bearer_token = \"t\"", "Authorization", "Bearer t")]
    [InlineData("bearer_token = local.file.secret.content", "Authorization", "Bearer s3")]
    [InlineData("bearer_token_file = \"FOLDER/secret\"", "Authorization", "Bearer s3")]
    [InlineData("basic_auth {\n username = \"u\"\n password = \"p\"\n}", "Authorization", "Basic dTpw")]
    [InlineData("basic_auth {\n username = \"u\"\n password_file = \"FOLDER/secret\"\n}", "Authorization",
        "Basic dTpzMw==")]
    [InlineData("authorization {\n type = \"Key\"\n credentials_file = \"FOLDER/secret\"\n}", "Authorization",
        "Key s3")]
    [InlineData("authorization {\n type = \"\"\n credentials = \"c\"\n}", "Authorization", "Bearer c")]
    [InlineData("authorization {\n type = \"Api Key\"\n credentials = \"c\"\n}", "Authorization", "Api Key c")]
    [InlineData("http_headers = {\"X-A\" = [local.file.secret.content], \"X-B\" = [\"b\"]}", "X-B", "b")]
    [InlineData("basic_auth {\n username_file = \"FOLDER/secret\"\n password = \"p\"\n}", "Authorization",
        "Basic czM6cA==")]
    [InlineData("http_headers = {\"X-A\" = [\"a\"]}\nhttp_header_files = {\"X-A\" = [\"FOLDER/secret\"]}", "X-A",
        "a, s3")]
    public async Task The_server_gets_the_header(string client, string header, string expected)
    {
        await _graph.LoadAsync(Remote(Url, client));

        Assert.Equal(expected, Assert.Single(_server.Seen).Headers[header].ToString());
    }

    [Fact]
    public async Task A_value_of_several_lines_is_refused_and_not_shown()
    {
        var errors = await _graph.TryLoadAsync(Remote(Url, "bearer_token = \"hunter2\\nX-A: 1\""));

        Assert.Contains("the value of the header Authorization must be a single line", errors,
            StringComparison.Ordinal);
        Assert.DoesNotContain("hunter2", errors, StringComparison.Ordinal);
        Assert.Empty(_server.Seen);
    }

    [Theory]
    [InlineData("oauth2 {\n client_id = \"u\"\n client_secret = \"p\"\n scopes = [\"a\", \"b\"]\n"
        + " token_url = \"URL/token\"\n}", "Basic dTpw", "grant_type=client_credentials&scope=a+b")]
    [InlineData("oauth2 {\n client_id = \"u\"\n client_secret_file = \"FOLDER/secret\"\n token_url = \"URL/token\"\n"
        + " endpoint_params = {grant_type = \"mine\"}\n}", "Basic dTpzMw==", "grant_type=mine")]
    public async Task A_token_is_fetched_and_sent(string client, string user, string form)
    {
        await _graph.LoadAsync(Remote(Url, client.Replace("URL", Url)));

        var (asked, sent) = (_server.Seen.First(), _server.Seen.Last());
        Assert.Equal((user, form), (asked.Headers.Authorization.ToString(), Encoding.UTF8.GetString(asked.Body)));
        Assert.Equal("Bearer issued", sent.Headers.Authorization.ToString());
    }

    [Theory]
    [InlineData("", "")]
    [InlineData("follow_redirects = false", "returned 302")]
    public async Task A_redirect_is_followed_unless_it_is_not_to_be(string client, string error) =>
        AssertError(error, await _graph.TryLoadAsync(Remote($"{Url}/moved", client)));

    [Theory]
    [InlineData("", "HTTP/2")]
    [InlineData("enable_http2 = false", "HTTP/1.1")]
    public async Task HTTP2_is_offered_unless_it_is_not_to_be(string client, string protocol)
    {
        await using var secure = await LoopbackServer.StartAsync(
            AnswerAsync, https => https.ServerCertificate = TlsTests.SelfSigned());

        await _graph.LoadAsync(Remote($"{secure.Url}", client + "\ntls_config { insecure_skip_verify = true }"));

        Assert.Equal(protocol, Assert.Single(secure.Seen).Protocol);
    }

    [Theory]
    [InlineData("", "GET http://localhost")]
    [InlineData("no_proxy = \"localhost\"", null)]
    [InlineData("proxy_connect_header = {\"X-Zone\" = [\"b\"]}", "GET http://localhost")]
    public async Task The_proxy_sees_what_is_meant_for_it(string client, string? seen)
    {
        await using var proxy = new ProxyTests.LoopbackProxy();

        await _graph.LoadAsync(Remote(Url, $"proxy_url = \"{proxy.Url()}\"\n{client}"));

        if (seen is null) Assert.Empty(proxy.Heads);
        else Assert.Contains(seen, Assert.Single(proxy.Heads), StringComparison.Ordinal);
    }

    [Fact]
    public async Task The_request_for_a_tunnel_has_the_configured_headers()
    {
        await using var proxy = new ProxyTests.LoopbackProxy();
        await using var secure = await LoopbackServer.StartAsync(
            AnswerAsync, https => https.ServerCertificate = TlsTests.SelfSigned());

        await _graph.LoadAsync(Remote($"{secure.Url}", $$"""
            proxy_url            = "{{proxy.Url()}}"
            proxy_connect_header = {"X-Zone" = [local.file.secret.content, "b"]}
            tls_config { insecure_skip_verify = true }
            """));

        Assert.Contains("\r\nX-Zone: s3\r\nX-Zone: b\r\n\r\n", Assert.Single(proxy.Heads), StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_proxy_of_SOCKS_works_together_with_a_server_name()
    {
        using var proxy = new TcpListener(IPAddress.Loopback, 0);
        proxy.Start();
        var loading = _graph.LoadAsync(Remote("http://localhost:258", $$"""
            proxy_url = "socks5://u:p@{{proxy.LocalEndpoint}}"
            tls_config { server_name = "other" }
            """));
        using var connection = await proxy.AcceptTcpClientAsync().WaitAsync(Signals.Patience);
        var stream = connection.GetStream();

        await ExchangeAsync([5, 2, 0, 2], [5, 2]);
        await ExchangeAsync([1, 1, .. "u"u8, 1, .. "p"u8], [1, 0]);
        await ExchangeAsync([5, 1, 0, 3, 9, .. "localhost"u8, 1, 2], [5, 0, 0, 1, 127, 0, 0, 1, 0, 9]);
        await ExchangeAsync([.. "GET / "u8], [.. "HTTP/1.1 200 OK\r\nContent-Length: 2\r\n\r\nok"u8]);
        await loading;

        Assert.Equal("ok", Assert.IsType<StringValue>(Content).Text);

        async Task ExchangeAsync(byte[] expected, byte[] answer)
        {
            var asked = new byte[expected.Length];
            await stream.ReadExactlyAsync(asked).AsTask().WaitAsync(Signals.Patience);
            Assert.Equal(expected, asked);
            await stream.WriteAsync(answer);
        }
    }

    [Fact]
    public async Task A_request_is_made_as_told_and_repeated_and_its_answer_may_be_a_secret()
    {
        await using var graph = new ConfiguredGraph(new ShortTime());
        var text = $$"""
            remote.http "r" {
              url            = "{{Url}}"
              method         = "PUT"
              body           = "question"
              headers        = {"X-A" = "a\n", "X-B" = "b"}
              is_secret      = true
              poll_frequency = "501ms"
              poll_timeout   = "500ms"
            }
            """;
        // A loaded machine may miss the timeout.
        for (var tries = 1; await graph.TryLoadAsync(text) is { Length: > 0 } errors; tries++)
            Assert.True(tries < 60, errors);
        var before = _server.Seen.Count;
        await graph.UntilAsync("another request", () => _server.Seen.Count > before);

        var seen = _server.Seen.Last();
        Assert.Equal(
            ("PUT", "question", "b"), (seen.Method, Encoding.UTF8.GetString(seen.Body), $"{seen.Headers["X-B"]}"));
        Assert.IsType<SecretValue>(((ContentExports)graph["remote.http.r"].Exports!).Content);
    }

    [Fact]
    public async Task A_server_that_does_not_answer_is_given_up() => AssertError(
        "no response within 0.02 s",
        await _graph.TryLoadAsync($"remote.http \"r\" {{\n url = \"{Url}/silent\"\n poll_timeout = \"20ms\"\n}}"));

    [Theory]
    [InlineData("import.http \"m\" {\n url = \"URL\"\n client { bearer_token = \"t\" }\n}")]
    [InlineData("loki.source.docker \"d\" {\n host = \"URL\"\n targets = []\n forward_to = []\n"
        + " http_client_config { bearer_token = \"t\" }\n}")]
    [InlineData("loki.source.kubernetes_events \"e\" {\n forward_to = []\n"
        + " client {\n api_server = \"URL\"\n bearer_token = \"t\"\n}\n}")]
    public async Task Other_components_take_the_same_arguments(string component)
    {
        await _graph.TryLoadAsync(component.Replace("URL", Url));
        await _graph.UntilAsync("a request", () => !_server.Seen.IsEmpty);

        Assert.Equal("Bearer t", _server.Seen.First().Headers.Authorization.ToString());
    }

    private Value Content => ((ContentExports)_graph["remote.http.r"].Exports!).Content;

    internal static void AssertError(string expected, string errors)
    {
        if (expected.Length == 0) Assert.Empty(errors);
        else Assert.Contains(expected, errors, StringComparison.Ordinal);
    }

    private static string Remote(string url, string client) => $$"""
        local.file "secret" {
          filename  = "FOLDER/secret"
          is_secret = true
        }
        remote.http "r" {
          url = "{{url}}"
          client {
            {{client}}
          }
        }
        """;

    private static Task AnswerAsync(HttpContext context)
    {
        context.Response.StatusCode = 200;
        if (context.Request.Path == "/moved") context.Response.Redirect("/");
        return context.Request.Path == "/silent" ? Task.Delay(Timeout.Infinite, context.RequestAborted)
            : context.Response.WriteAsync("""{"access_token": "issued"}""");
    }
}

/// <summary>Runs alone: the variables are those of the whole process.</summary>
[CollectionDefinition(nameof(ProxyVariableTests), DisableParallelization = true)]
[Collection(nameof(ProxyVariableTests))]
public sealed class ProxyVariableTests
{
    [Fact]
    public async Task The_proxy_is_that_of_the_first_variable_that_is_not_empty()
    {
        _ = HttpClient.DefaultProxy; // the runtime reads the variables once, and must not see these
        await using var proxy = await LoopbackServer.StartAsync();
        await using var graph = new ConfiguredGraph();
        string[] names = ["HTTP_PROXY", "http_proxy", "NO_PROXY", "no_proxy"];
        var before = Array.ConvertAll(names, Environment.GetEnvironmentVariable);
        try
        {
            Set(["", $"127.0.0.1:{proxy.Port}", null, null]);

            await graph.TryLoadAsync(
                "remote.http \"r\" {\n url = \"http://app.test/\"\n client { proxy_from_environment = true }\n}");
        }
        finally
        {
            Set(before);
        }

        Assert.Equal("app.test", Assert.Single(proxy.Seen).Headers.Host.ToString());

        void Set(string?[] values)
        {
            foreach (var (name, value) in names.Zip(values)) Environment.SetEnvironmentVariable(name, value);
        }
    }
}
