using System.Collections.Concurrent;
using Weir.Node.OperatingSystem.Http.Clients;
using Weir.Node.Tests.OperatingSystem.Http.Clients;

namespace Weir.Node.Tests.Deliver.Destinations;

public sealed class RedialTests
{
    [Theory]
    [InlineData(503, false, 2, "127.0.0.1")]
    [InlineData(429, false, 1, null)]
    [InlineData(204, false, 1, null)]
    [InlineData(204, true, 2, null)]
    public async Task Only_repeated_server_errors_and_a_path_test_get_a_new_connection(
        int status, bool isTest, int expected, string? address)
    {
        var connections = new ConcurrentBag<string>();
        await using var server = await LoopbackServer.StartAsync(context =>
        {
            connections.Add(context.Connection.Id);
            context.Response.StatusCode = status;
            return Task.CompletedTask;
        });
        using var client = LokiPushClientTests.Client(new UriBuilder(server.Url) { Host = "localhost" }.Uri);

        for (var push = 0; push < 3; push++) await PushAsync();
        if (isTest) await ConnectionsHandler.UseFreshAsync(PushAsync);

        Assert.Equal(address, await PushAsync());
        Assert.Equal(expected, connections.Distinct().Count());

        async Task<string?> PushAsync() => (await client.PushAsync([new byte[1]], "", default)).Address;
    }
}
