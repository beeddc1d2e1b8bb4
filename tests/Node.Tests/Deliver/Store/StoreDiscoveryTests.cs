using System.Net;
using System.Net.WebSockets;
using System.Text;
using static Weir.Node.Tests.Deliver.Store.StoreServer;

namespace Weir.Node.Tests.Deliver.Store;

/// <summary>What is asked around a query: labels, series, sizes, versions; and the live tail.</summary>
public sealed class StoreDiscoveryTests
{
    [Fact]
    public async Task An_OTLP_sender_is_told_which_component_receives_it()
    {
        await using var server = await StartAsync();

        var answer = await server.GetAsync("/otlp/v1/logs");

        Assert.Equal(HttpStatusCode.NotFound, answer.Status);
        Assert.Contains("otelcol.receiver.otlp", answer.Text, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Labels_values_and_series_can_be_narrowed_by_a_selector()
    {
        await using var server = await StartAsync();
        await server.PushAsync("""{"app":"web","env":"prod"}""", "1");
        await server.PushAsync("""{"app":"db","zone":"b"}""", "1");

        string[] answers =
        [
            await server.DataAsync("/loki/api/v1/labels"),
            await server.DataAsync("/loki/api/v1/labels", ("query", """{app="db"}""")),
            await server.DataAsync("/loki/api/v1/label/app/values"),
            await server.DataAsync("/loki/api/v1/label/app/values", ("query", """{env="prod"}""")),
            await server.DataAsync("/loki/api/v1/label/none/values"),
            await server.DataAsync("/loki/api/v1/series", ("match[]", """{app="web"}""")),
            await server.DataAsync("/loki/api/v1/series", ("match[]", """{env="x"}"""), ("match[]", """{zone="b"}""")),
        ];

        Assert.Equal(
            [
                """["app","env","service_name","zone"]""", """["app","service_name","zone"]""", """["db","web"]""",
                """["web"]""", "[]", """[{"app":"web","env":"prod","service_name":"web"}]""",
                """[{"app":"db","service_name":"db","zone":"b"}]""",
            ], answers);
    }

    [Theory]
    [InlineData("/loki/api/v1/labels?query={app=")]
    [InlineData("/loki/api/v1/label/app/values?query=rate({a=\"b\"}[1m])")]
    [InlineData("/loki/api/v1/series?match[]=nonsense")]
    [InlineData("/loki/api/v1/index/stats?query=nonsense")]
    [InlineData("/loki/api/v1/index/stats")]
    [InlineData("/loki/api/v1/tail?query={app=\"web\"}")]
    public async Task A_malformed_selector_is_refused(string path)
    {
        await using var server = await StartAsync();

        using var answer = await server.Client.GetAsync(path);

        Assert.Equal(HttpStatusCode.BadRequest, answer.StatusCode);
    }

    [Fact]
    public async Task Statistics_say_how_much_a_query_will_read()
    {
        await using var server = await StartAsync();
        await server.PushAsync("""{"app":"web"}""", "1", "2");
        await server.PushAsync("""{"app":"db"}""", "1");

        var all = await server.GetAsync("/loki/api/v1/index/stats", "",
            ("query", """{app=~".+"}"""), ("end", $"{Now + 1}"));
        var none = await server.GetAsync("/loki/api/v1/index/stats", "", ("query", """{app="x"}"""));
        var early = await server.GetAsync("/loki/api/v1/index/stats", "",
            ("query", """{app="web"}"""), ("start", "1"), ("end", "2"));

        Assert.Matches("""^\{"streams":2,"chunks":1,"bytes":[1-9][0-9]*,"entries":3}$""", all.Text);
        Assert.Equal("""{"streams":0,"chunks":0,"bytes":0,"entries":0}""", none.Text);
        Assert.Equal("""{"streams":1,"chunks":0,"bytes":0,"entries":0}""", early.Text);
    }

    [Fact]
    public async Task Statistics_count_what_the_selector_and_the_range_hold_of_a_push()
    {
        await using var server = await StartAsync();
        using var pushed = await server.PushJsonAsync($$"""
            {"streams":[{"stream":{"app":"web"},"values":[["{{Now}}","1234"],["{{Now - 9 * Second}}","12"]]},
                        {"stream":{"app":"db"},"values":[["{{Now}}","1"],["{{Now}}","2"],["{{Now}}","3"]]}]}
            """);

        var found = await server.GetAsync("/loki/api/v1/index/stats", "",
            ("query", """{app="web"}"""), ("start", $"{Now - Second}"), ("end", $"{Now + 1}"));

        Assert.Equal("""{"streams":1,"chunks":1,"bytes":4,"entries":1}""", found.Text);
    }

    [Fact]
    public async Task Grafana_learns_a_version_and_what_is_not_answered_here()
    {
        await using var server = await StartAsync();

        var version = await server.GetAsync("/loki/api/v1/status/buildinfo");
        var unknown = new List<HttpStatusCode>();
        foreach (var path in new[] { "delete", "index/shards", "rules" })
            unknown.Add((await server.GetAsync($"/loki/api/v1/{path}")).Status);

        Assert.StartsWith("{\"version\":\"", version.Text, StringComparison.Ordinal);
        Assert.All(unknown, status => Assert.Equal(HttpStatusCode.NotFound, status));
    }

    [Fact]
    public async Task A_tail_gets_matching_lines_as_they_are_pushed()
    {
        await using var server = await StartAsync();
        using var socket = new ClientWebSocket();
        await socket.ConnectAsync(new UriBuilder(server.Client.BaseAddress!)
        {
            Scheme = "ws",
            Path = "/loki/api/v1/tail",
            Query = "query=" + Uri.EscapeDataString("""{app="web"} |= "x" """),
        }.Uri, default);

        await server.PushAsync("""{"app":"db"}""", "x");
        await server.PushAsync("""{"app":"web"}""", "y", "x1");
        var message = await ReceiveAsync(socket);
        await socket.CloseAsync(WebSocketCloseStatus.NormalClosure, "", default);

        Assert.Equal(
            $$"""{"streams":[{"stream":{"app":"web","service_name":"web"},"values":[["{{Now}}","x1"]]}]}""", message);
        Assert.Equal(WebSocketState.Closed, socket.State);
    }

    [Theory]
    [InlineData("", "a b c new")]
    [InlineData("limit=2", "b c new")]
    [InlineData("start=1704164645", "c new")]
    [InlineData("start=1704164999", "new")]
    public async Task A_tail_begins_with_the_latest_stored_lines(string parameters, string expected)
    {
        await using var server = await StartAsync();
        await server.PushAsync("""{"app":"web"}""", "a", "b", "c");
        using var socket = new ClientWebSocket();
        await socket.ConnectAsync(
            new Uri($"ws://{server.Client.BaseAddress!.Authority}/loki/api/v1/tail?query={{}}&{parameters}"), default);

        await server.PushAsync("""{"app":"web"}""", "new");
        var lines = new List<string?>();
        while (!lines.Contains("new"))
        {
            lines.AddRange(System.Text.Json.JsonElement.Parse(await ReceiveAsync(socket)).GetProperty("streams")
                .EnumerateArray().Select(stream => stream.GetProperty("values")[0][1].GetString()));
        }

        Assert.Equal(expected, string.Join(' ', lines));
    }

    [Fact]
    public async Task A_form_that_is_none_is_refused()
    {
        await using var server = await StartAsync();
        using var form = new StringContent(new string('&', 5000).Replace("&", "a=b&", StringComparison.Ordinal));
        form.Headers.ContentType = new("application/x-www-form-urlencoded");

        using var answer = await server.Client.PostAsync("/loki/api/v1/query", form);

        Assert.Equal(HttpStatusCode.BadRequest, answer.StatusCode);
    }

    [Fact]
    public async Task A_tail_of_numbers_is_refused()
    {
        await using var server = await StartAsync();
        using var socket = new ClientWebSocket();
        var url = new UriBuilder(server.Client.BaseAddress!)
        {
            Scheme = "ws", Path = "/loki/api/v1/tail", Query = "query=" + Uri.EscapeDataString("""rate({a="b"}[1m])"""),
        }.Uri;

        await Assert.ThrowsAsync<WebSocketException>(() => socket.ConnectAsync(url, default));

        Assert.Equal(WebSocketState.Closed, socket.State);
    }

    private static async Task<string> ReceiveAsync(ClientWebSocket socket)
    {
        var buffer = new byte[4096];
        var received = await socket.ReceiveAsync(buffer.AsMemory(), default);
        Assert.True(received.EndOfMessage);
        return Encoding.UTF8.GetString(buffer, 0, received.Count);
    }
}
