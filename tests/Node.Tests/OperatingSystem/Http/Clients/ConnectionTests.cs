using System.Net;
using Microsoft.AspNetCore.Http;
using Weir.Node.OperatingSystem.Http.Clients;
using Weir.Routing.Configuration.Http;
using Weir.Routing.Configuration.Values;
using Weir.Support;

namespace Weir.Node.Tests.OperatingSystem.Http.Clients;

/// <summary>Connections that go silent, and redirects from one to another.</summary>
public sealed class ConnectionTests
{
    private static readonly HttpClientOptions Trusting = new() { Tls = new() { InsecureSkipVerify = true } };

    [Fact]
    public async Task A_connection_of_HTTP_2_that_left_a_request_unanswered_is_not_used_again_and_others_are()
    {
        Func<Task> giveUp = null!;
        Task AnswerAsync(HttpContext context)
        {
            context.Response.Headers["X-Connection"] = context.Connection.Id;
            return context.Request.Path == "/silent"
                ? Task.WhenAll(giveUp(), Task.Delay(Timeout.Infinite, context.RequestAborted)) : Task.CompletedTask;
        }

        await using var server = await StartSecureAsync(AnswerAsync);
        await using var other = await StartSecureAsync(AnswerAsync);
        using var client = HttpClients.Create(Trusting, TimeProvider.System);
        var (used, usedByOther) = (new HashSet<string>(), new HashSet<string>());

        for (var i = 0; i < 3; i++)
        {
            using var late = new CancellationTokenSource();
            giveUp = late.CancelAsync;
            used.Add(await ConnectionOfAsync(client, server));
            usedByOther.Add(await ConnectionOfAsync(client, other));
            await Assert.ThrowsAnyAsync<OperationCanceledException>(
                () => client.GetAsync(new Uri(server.Url, "/silent"), late.Token));
        }

        Assert.Equal((3, 1), (used.Count, usedByOther.Count));
    }

    [Fact]
    public async Task Requests_and_streams_under_way_outlive_a_renewal()
    {
        var (signals, goOn) = (new Signals(), new TaskCompletionSource());
        await using var server = await StartSecureAsync(async context =>
        {
            if (context.Request.Path == "/quick") return;
            context.Response.StatusCode = 200;
            if (context.Request.Path == "/stream") await context.Response.Body.FlushAsync();
            signals.Raise();
            await goOn.Task;
            await context.Response.Body.WriteAsync("whole"u8.ToArray());
        });
        using var secret = new SecretVolume("spring");
        using var client = HttpClients.Create(
            new() { Tls = secret.Options with { InsecureSkipVerify = true } }, TimeProvider.System);
        using var stream = await client.GetAsync(
            new Uri(server.Url, "/stream"), HttpCompletionOption.ResponseHeadersRead);
        var slow = client.GetStringAsync(server.Url);
        await signals.UntilAsync("two requests", () => server.Seen.Count == 2);

        secret.Renew("summer");
        await client.GetStringAsync(new Uri(server.Url, "/quick"));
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
        await using var secure = await StartSecureAsync();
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

    private static Task<LoopbackServer> StartSecureAsync(Func<HttpContext, Task>? answer = null) =>
        LoopbackServer.StartAsync(answer, https => https.ServerCertificate = TlsTests.SelfSigned());

    private static async Task<string> ConnectionOfAsync(HttpClient client, LoopbackServer server)
    {
        using var answer = await client.GetAsync(server.Url);
        Assert.Equal(HttpVersion.Version20, answer.Version);
        return answer.Headers.GetValues("X-Connection").Single();
    }
}
