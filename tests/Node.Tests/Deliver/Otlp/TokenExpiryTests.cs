using Microsoft.AspNetCore.Http;
using Weir.Node.Deliver.Otlp;
using Weir.Node.Tests.Collect.OpenTelemetry;
using Weir.Node.Tests.OperatingSystem.Http.Clients;
using Weir.Protocol.Otlp;
using Weir.Routing.Delivery.Destinations;
using Weir.Support;

namespace Weir.Node.Tests.Deliver.Otlp;

public sealed class TokenExpiryTests
{
    [Theory]
    [InlineData("", 1)]
    [InlineData("expiry_buffer = '5m'", 2)]
    public async Task A_token_is_renewed_before_it_expires(string argument, int requests)
    {
        await using var tokens = await LoopbackServer.StartAsync(context =>
        {
            context.Response.StatusCode = 200;
            return context.Response.WriteAsync("""{"access_token":"t0","expires_in":600}""");
        });
        await using var server = await LoopbackServer.StartAsync();
        var time = new ManualTime();
        var options = TelemetryText.Load<OtlpHttpOptions>(
            $"client {{ endpoint = 'http://127.0.0.1:{server.Port}'; auth = otelcol.auth.oauth2.a.handler }}",
            $"otelcol.auth.oauth2 {{ client_id = 'i'; client_secret = 's'; token_url = '{tokens.Url}'; {argument}; }}");
        using var client = new OtlpHttpClient(options.EndpointOf(OtlpSignal.Logs)!, time);
        byte[] request = [0x0a, 0];

        await client.PushPlainAsync([request], "", default);
        time.Advance(TimeSpan.FromMinutes(6));
        await client.PushPlainAsync([request], "", default);

        Assert.Equal(requests, tokens.Seen.Count);
    }
}
