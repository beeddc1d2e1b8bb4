using System.Net.Sockets;
using Weir.Node.Deliver.Destinations;
using Weir.Support;

namespace Weir.Node.Tests.Deliver.Destinations;

/// <summary>Requests of the real HTTP client that get no useful response.</summary>
public sealed class RequestFailureTests
{
    [Theory]
    [InlineData("http://127.0.0.1:CLOSED", "", "endpoint.connection_refused")]
    [InlineData("http://loki.invalid", "", "endpoint.unresolved")]
    [InlineData("https://localhost:PORT", "", "endpoint.tls")]
    [InlineData("http://localhost:PORT/hang", "remote_timeout = '100ms'", "endpoint.timeout")]
    [InlineData("http://localhost:PORT/reset", "", "endpoint.failed")]
    [InlineData("http://localhost:PORT", "bearer_token_file = 'FOLDER/none'", "endpoint.no_credentials")]
    [InlineData("ADDRESS", "", "endpoint.lookup_failed")]
    [Provokes("endpoint.connection_refused", "endpoint.unresolved", "endpoint.tls")]
    [Provokes("endpoint.timeout", "endpoint.failed", "endpoint.no_credentials")]
    [Provokes("endpoint.lookup_failed")]
    [Trait("Kind", "Slow")]
    public async Task The_lane_has_the_code_of_the_failure(string url, string options, string code)
    {
        await using var rig = await TenantRig.StartAsync(context =>
        {
            if (context.Request.Path == "/hang") return Task.Delay(Timeout.Infinite, context.RequestAborted);
            if (context.Request.Path == "/reset") context.Abort();
            context.Response.StatusCode = 503;
            return Task.CompletedTask;
        });
        url = url.Replace("PORT", $"{rig.Server.Port}").Replace("CLOSED", $"{LoopbackPort.Pick()}");
        await rig.LoadAsync($"endpoint {{\nurl = '{url}'\nbatch_wait = '1ms'\n{options}\n}}".Replace('\'', '"'));

        rig.Write("none");

        await rig.AwaitFaultAsync("", code);
    }

    /// <summary>The loopback interface always has a route, so the test creates the exception.</summary>
    [Fact]
    [Provokes("endpoint.no_route")]
    public void A_missing_route_is_recognized_by_its_socket_error() => Assert.Equal(
        "endpoint.no_route",
        RequestFailures.Classify(new HttpRequestException(
            HttpRequestError.ConnectionError, "TLS", new SocketException((int)SocketError.HostUnreachable))).Code);
}
