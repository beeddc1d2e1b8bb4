using System.IO.Pipelines;
using System.Net;
using System.Text;
using Weir.Node.Collect.ContainerLogs;
using Weir.Node.Collect.Docker;
using Weir.Support;

namespace Weir.Node.Tests.Collect.Docker;

/// <summary>What stands between Docker.DotNet and the engine.</summary>
public sealed class DockerEngineTests
{
    private static readonly Dictionary<string, IReadOnlyList<string>> All = [];

    private readonly ManualTime _time = new();
    private readonly List<HttpRequestMessage> _requests = [];

    [Fact]
    public async Task Requests_go_below_the_configured_path_with_the_headers_of_the_callers_client()
    {
        using var engine = Open(_ => Answer(HttpStatusCode.OK, """{"State":{"Running":true}}"""));

        var details = await engine.InspectAsync("a/../b?c", default);

        var request = Assert.Single(_requests);
        Assert.True(details!.State!.Running);
        Assert.Equal("http://engine.invalid/proxy/containers/a%2F..%2Fb%3Fc/json", request.RequestUri!.AbsoluteUri);
        Assert.Equal("weir", request.Headers.UserAgent.ToString());
    }

    [Fact]
    public async Task Only_the_engine_can_say_that_a_container_is_gone()
    {
        using var engine = Open(_ => Answer(HttpStatusCode.NotFound, """{"message":"No such container: web"}"""));
        using var proxy = Open(_ => Answer(HttpStatusCode.NotFound, "<h1>Not Found</h1>", "text/html"));

        Assert.Null(await engine.InspectAsync("web", default));
        Assert.Null(await engine.OpenLogAsync("web", new LogRequest(0, Follow: true), default));
        var refusal = await Assert.ThrowsAsync<DockerException>(() => proxy.InspectAsync("web", default));
        Assert.StartsWith("GET /containers/web/json: 404 Not Found", refusal.Message);
        await Assert.ThrowsAsync<DockerException>(() =>
            proxy.OpenLogAsync("web", new LogRequest(0, Follow: true), default));
        Assert.Empty(await proxy.ListNetworksAsync(default));
    }

    [Theory]
    [InlineData("<html>")]
    [InlineData("""[{"Id":7}]""")]
    [InlineData("""[{"Id":"a","Created":true}]""")]
    [InlineData("""[{"Id":"a","Created":999999999999999}]""")]
    public async Task An_answer_that_cannot_be_read_is_a_failure_of_the_engine(string body)
    {
        using var engine = Open(_ => Answer(HttpStatusCode.OK, body));

        var fault = await Assert.ThrowsAsync<DockerException>(() => engine.ListContainersAsync(true, All, default));

        Assert.StartsWith("GET /containers/json: invalid response", fault.Message);
    }

    [Fact]
    public async Task An_answer_is_limited_in_size()
    {
        using var engine = Open(_ => Answer(HttpStatusCode.OK, $"[{new string(' ', 2000)}]"));

        var fault = await Assert.ThrowsAsync<DockerException>(() => engine.ListContainersAsync(true, All, default));

        Assert.Contains("1000", fault.Message);
    }

    [Fact]
    public async Task An_answer_is_limited_in_time_to_its_last_byte()
    {
        using var engine = Open(_ => new() { Content = new StreamContent(new Pipe().Reader.AsStream()) });

        var listing = engine.ListContainersAsync(true, All, default);
        _time.Advance(await _time.ArmedAsync());

        var fault = await Assert.ThrowsAsync<DockerException>(() => listing.WaitAsync(Signals.Patience));
        Assert.Equal("GET /containers/json: no response within 30 s", fault.Message);
    }

    [Fact]
    public async Task Events_of_Docker_and_Podman_name_their_container()
    {
        using var engine = Open(_ => Answer(HttpStatusCode.OK, """
            {"Type":"container","Action":"remove","Actor":{"ID":"a"}}
            {"Type":"network","Action":"connect","Actor":{"ID":"net","Attributes":{"container":"b"}}}
            {"Type":"network","Action":"connect","Actor":{"ID":"c","Attributes":{"network":"net"}}}
            {"Type":"network","Action":"create","Actor":{"ID":"net","Attributes":{"name":"net"}}} null {}
            """));
        List<string> seen = [];

        await engine.FollowEventsAsync(
            () => seen.Add("opened"),
            (change, _) =>
            {
                seen.Add(change.GetContainerId());
                return default;
            },
            default);

        Assert.Equal(["opened", "a", "b", "c", "", ""], seen);
        Assert.Contains("\"remove\"", Uri.UnescapeDataString(_requests[0].RequestUri!.Query));
    }

    [Fact]
    public async Task Events_are_not_read_while_their_taker_waits()
    {
        var events = Encoding.UTF8.GetBytes(string.Concat(Enumerable.Repeat("""{"Type":"container"}""", 10_000)));
        var body = new MemoryStream(events);
        using var engine = Open(_ => new() { Content = new StreamContent(body) });
        TaskCompletionSource waits = new(), mayGoOn = new();
        var taken = 0;

        var following = engine.FollowEventsAsync(
            () => { },
            async (_, _) =>
            {
                taken++;
                waits.TrySetResult();
                await mayGoOn.Task;
            },
            default);
        await waits.Task.WaitAsync(Signals.Patience);
        var read = body.Position;
        mayGoOn.SetResult();
        await following.WaitAsync(Signals.Patience);

        Assert.InRange(read, 1, events.Length / 10);
        Assert.Equal(10_000, taken);
    }

    [Fact]
    public async Task An_event_is_limited_in_size()
    {
        using var engine = Open(
            _ => Answer(HttpStatusCode.OK, "{\"Type\":\"" + new string('x', 2 * EventReader.EventBytesMax)));

        var fault = await Assert.ThrowsAsync<DockerException>(
            () => engine.FollowEventsAsync(() => { }, (_, _) => default, default));

        Assert.Contains("an event is longer than", fault.Message);
    }

    private static HttpResponseMessage Answer(HttpStatusCode status, string body, string type = "application/json") =>
        new(status) { Content = new StringContent(body, Encoding.UTF8, type) };

    private DockerEngine Open(Func<HttpRequestMessage, HttpResponseMessage> answer) => new(
        new HttpClient(new Scripted(_requests, answer))
        {
            BaseAddress = new Uri("http://engine.invalid/proxy/"),
            MaxResponseContentBufferSize = 1000,
            DefaultRequestHeaders = { { "User-Agent", "weir" } },
        },
        _time);

    private sealed class Scripted(
        List<HttpRequestMessage> requests, Func<HttpRequestMessage, HttpResponseMessage> answer) : HttpMessageHandler
    {
        protected override Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken cancel)
        {
            requests.Add(request);
            return Task.FromResult(answer(request));
        }
    }
}
