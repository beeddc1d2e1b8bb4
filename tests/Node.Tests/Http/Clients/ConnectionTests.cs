using System.Net;
using Weir.Node.Http.Clients;
using Weir.Routing.Configuration.Http;
using Weir.Routing.Configuration.Values;
using Weir.Support;

namespace Weir.Node.Tests.Http.Clients;

/// <summary>Connections that go silent, and redirects from one to another.</summary>
public sealed class ConnectionTests
{
    private static readonly HttpClientOptions Trusting = new() { Tls = new() { InsecureSkipVerify = true } };

    [Fact]
    public async Task A_connection_of_HTTP_2_that_left_a_request_unanswered_is_not_used_again()
    {
        using var late = new CancellationTokenSource();
        string? silent = null;
        await using var server = await LoopbackServer.StartAsync(async context =>
        {
            if ((silent ??= context.Connection.Id) != context.Connection.Id) return;
            if (late.IsCancellationRequested) context.Response.StatusCode = 504;
            else await Task.WhenAll(late.CancelAsync(), Task.Delay(Timeout.Infinite, context.RequestAborted));
        }, https => https.ServerCertificate = TlsTests.SelfSigned());
        using var client = HttpClients.Create(Trusting, TimeProvider.System);
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => client.GetAsync(server.Url, late.Token));

        using var answer = await client.GetAsync(server.Url);

        Assert.Equal((HttpStatusCode.NoContent, HttpVersion.Version20), (answer.StatusCode, answer.Version));
    }

    [Fact]
    public async Task Requests_and_streams_under_way_outlive_one_that_is_given_up()
    {
        var (signals, goOn) = (new Signals(), new TaskCompletionSource());
        await using var server = await LoopbackServer.StartAsync(async context =>
        {
            context.Response.StatusCode = 200;
            if (context.Request.Path == "/stream") await context.Response.Body.FlushAsync();
            signals.Raise();
            await goOn.Task;
            await context.Response.Body.WriteAsync("whole"u8.ToArray());
        }, https => https.ServerCertificate = TlsTests.SelfSigned());
        using var client = HttpClients.Create(Trusting, TimeProvider.System);
        using var late = new CancellationTokenSource();
        using var stream = await client.GetAsync(
            new Uri(server.Url, "/stream"), HttpCompletionOption.ResponseHeadersRead);
        var (slow, givenUp) = (client.GetStringAsync(server.Url), client.GetAsync(server.Url, late.Token));
        await signals.UntilAsync("three requests", () => server.Seen.Count == 3);

        await late.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => givenUp);
        goOn.SetResult();

        Assert.Equal(("whole", "whole"), (await slow, await stream.Content.ReadAsStringAsync()));
    }

    [Fact]
    public async Task The_kernel_probes_a_connection_that_is_quiet()
    {
        await using var server = await LoopbackServer.StartAsync();
        using var client = HttpClients.Create(new HttpClientOptions(), TimeProvider.System);

        using var answer = await client.GetAsync(server.Url);

        // Columns: number, local and remote address, state (01: established), queues, timer (02: keep-alive).
        var socket = ((string[])["/proc/net/tcp", "/proc/net/tcp6"]).Where(File.Exists).SelectMany(File.ReadLines)
            .Select(line => line.Split(' ', StringSplitOptions.RemoveEmptyEntries))
            .First(row => row[2].EndsWith($":{server.Port:X4}", StringComparison.Ordinal) && row[3] == "01");
        Assert.StartsWith("02:", socket[5], StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("localhost", "Bearer s3cret")]
    [InlineData("127.0.0.1", "")]
    public async Task A_redirect_to_https_keeps_the_credentials_on_the_same_host_only(string host, string expected)
    {
        await using var secure = await LoopbackServer.StartAsync(
            https: https => https.ServerCertificate = TlsTests.SelfSigned());
        await using var plain = await LoopbackServer.StartAsync(context =>
        {
            context.Response.StatusCode = 308;
            context.Response.Headers.Location = $"https://{host}:{secure.Port}/";
            return Task.CompletedTask;
        });
        using var client = HttpClients.Create(
            Trusting with { BearerToken = new Secret("s3cret") }, TimeProvider.System);

        using var answer = await client.PostAsync(plain.Url, null);

        Assert.Equal(expected, Assert.Single(secure.Seen).Headers.Authorization.ToString());
    }
}
