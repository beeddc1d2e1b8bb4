using Microsoft.AspNetCore.Http;
using Weir.Node.Tests.Deliver.Destinations;

namespace Weir.Node.Tests.OperatingSystem.Http.Clients;

public sealed class EchoedSecretsTests
{
    [Theory]
    [InlineData(401, "bad key Key-1234; Basic YW5uOnN0cmVhbQ==", "bad key ***; Basic ***")]
    [InlineData(403, "the password stream is wrong", "the password *** is wrong")]
    [InlineData(404, "Cannot POST /push?sig=limit", "Cannot POST /push?sig=***")]
    [InlineData(400, "bad key Key-1234", "bad key ***")]
    [InlineData(429, "stream limit of {a=\"Key-1234\"}", "stream limit of {a=\"Key-1234\"}")]
    public async Task A_response_loses_the_credentials_but_not_what_delivery_reads(
        int status, string body, string shown)
    {
        await using var server = await LoopbackServer.StartAsync(async context =>
        {
            context.Response.StatusCode = status;
            await context.Response.WriteAsync(body);
        });
        var url = new UriBuilder(server.Url) { UserName = "ann", Password = "stream", Query = "sig=limit" };
        using var client = LokiPushClientTests.Client(url.Uri, headers: new() { ["X-Id"] = "Key-1234" });

        var answer = await client.PushAsync([new byte[1]], "", default);

        Assert.Equal(shown, answer.Detail);
    }

    [Theory]
    [InlineData("/push&token=Key-1234", "/push&token=***")]
    [InlineData("/push;token=secret&sig=other", "/push;token=***&sig=***")]
    [InlineData("/pushtoken=secret", "/pushtoken=***")]
    [InlineData("/loki/api/v1/pusg", "/loki/api/v1/pusg")]
    public async Task A_response_that_repeats_the_path_loses_a_query_in_it(string path, string shown)
    {
        await using var server = await LoopbackServer.StartAsync(async context =>
        {
            context.Response.StatusCode = 404;
            await context.Response.WriteAsync($"Cannot POST {context.Request.Path}");
        });
        using var client = LokiPushClientTests.Client(new Uri(server.Url, path));

        var answer = await client.PushAsync([new byte[1]], "", default);

        Assert.Equal($"Cannot POST {shown}", answer.Detail);
    }
}
