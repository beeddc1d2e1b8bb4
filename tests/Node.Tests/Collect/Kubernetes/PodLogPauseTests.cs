using System.Collections.Concurrent;
using System.Net;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text.Json.Nodes;
using System.Threading.Channels;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Weir.Node.Collect.Kubernetes.Api;
using Weir.Node.Tests.OperatingSystem.Sockets;
using Weir.Routing.Configuration.Http;
using Weir.Support;

namespace Weir.Node.Tests.Collect.Kubernetes;

/// <summary>An API server with TLS and HTTP/2, where all requests of a client share one connection.</summary>
public sealed class PodLogPauseTests
{
    private readonly ManualTime _time = new();
    private readonly Channel<string> _unsent = Channel.CreateUnbounded<string>();
    private readonly ConcurrentQueue<string> _read = new();

    [Fact]
    public async Task A_paused_log_delays_neither_other_requests_nor_a_burst()
    {
        await using var server = await StartServerAsync();
        var client = new KubernetesClientOptions
        {
            ApiServer = server.Urls.First(),
            Http = new HttpClientOptions { Tls = new TlsOptions { InsecureSkipVerify = true } },
        };
        using var api = new KubernetesApi(KubernetesServer.Of(client, _ => null), _time);
        using var log = await api.OpenLogAsync("pods/p", "web", 0, api.CreateLogSilence(), false, default);
        var reading = ReadAsync(await log!.Content.ReadAsStreamAsync());
        var written = await _time.WriteUntilPausedAsync(WriteAsync, () => _read.Count);

        Assert.NotNull(await api.FindAsync<JsonObject>("pods/p", default).WaitAsync(Signals.Patience));
        for (var i = 0; i < 20_000; i++) await WriteAsync(written++); // more than the window of a stream
        _unsent.Writer.Complete();
        await Signals.PollAsync("the burst", () => _read.Count > 1_000);
        await _time.TickUntilAsync("the end of the log", () => reading.IsCompleted);

        Assert.Equal(HttpVersion.Version20, log.Version);
        Assert.Equal(Pauses.Lines(written), _read);
    }

    private Task WriteAsync(int number) => _unsent.Writer.WriteAsync($"line {number}\n").AsTask();

    private async Task ReadAsync(Stream log)
    {
        using var reader = new StreamReader(log);
        while (await reader.ReadLineAsync() is { } line) _read.Enqueue(line);
    }

    private async Task<WebApplication> StartServerAsync()
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var certificate = new CertificateRequest("CN=localhost", key, HashAlgorithmName.SHA256)
            .CreateSelfSigned(DateTimeOffset.UnixEpoch, new(2100, 1, 1, 0, 0, 0, TimeSpan.Zero));
        var builder = WebApplication.CreateEmptyBuilder(new WebApplicationOptions());
        builder.WebHost.UseKestrelCore().UseKestrelHttpsConfiguration()
            .ConfigureKestrel(kestrel => kestrel.Listen(IPAddress.Loopback, 0, one => one.UseHttps(certificate)));
        var server = builder.Build();
        server.Run(AnswerAsync);
        await server.StartAsync();
        return server;
    }

    private async Task AnswerAsync(HttpContext context)
    {
        if (context.Request.Path != "/pods/p/log")
        {
            await context.Response.WriteAsync("""{"gitVersion":"v1.33.1"}""");
            return;
        }

        await context.Response.Body.FlushAsync();
        await foreach (var line in _unsent.Reader.ReadAllAsync(context.RequestAborted))
            await context.Response.WriteAsync(line, context.RequestAborted);
    }
}
