using System.Net;
using Weir.Node.Tests.Application.Wiring;
using Weir.Support;

namespace Weir.Node.Tests.Collect.Sources.Push;

public sealed class ListenerPrefixTests
{
    [Theory]
    [InlineData("/loki/api/v1/raw")]
    [InlineData("/loki/loki/api/v1/raw")]
    public async Task A_route_needs_the_same_token_with_and_without_the_prefix(string path)
    {
        var port = LoopbackPort.Pick();
        await using var graph = new ConfiguredGraph();
        await graph.LoadAsync($$"""
            loki.source.api "a" {
              forward_to = [OUT]
              labels     = {job = "a"}
              http {
                listen_address = "127.0.0.1"
                listen_port    = {{port}}
                path_prefix    = "/loki/"
                auth { bearer_token = "open-sesame-open-sesame" }
              }
            }
            """);
        await graph.HealthAsync("loki.source.api.a", "listens on");
        using var client = new HttpClient { BaseAddress = new Uri($"http://127.0.0.1:{port}") };
        using var line = new StringContent("one");

        using var anonymous = await client.PostAsync(path, line);
        client.DefaultRequestHeaders.Authorization = new("Bearer", "open-sesame-open-sesame");
        using var known = await client.PostAsync(path, line);

        Assert.Equal(HttpStatusCode.Unauthorized, anonymous.StatusCode);
        Assert.Equal(HttpStatusCode.NoContent, known.StatusCode);
        Assert.Single(await graph.EntriesAsync());
    }
}
