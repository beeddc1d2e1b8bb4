using System.Collections.Concurrent;
using System.Net;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Weir.EndToEnd.Tests.Support;
using Weir.Support;

namespace Weir.EndToEnd.Tests.Prometheus;

/// <summary>Stands before a Prometheus and gives trouble: it throttles, fails, loses answers or hangs.</summary>
public sealed class TroubledEndpoint : IAsyncDisposable
{
    private readonly HttpClient _client = new();
    private readonly CancellationTokenSource _stopped = new();
    private readonly WebApplication _application;
    private readonly Uri _target;

    private TroubledEndpoint(Uri target)
    {
        _target = new Uri(target, "/api/v1/write");
        var builder = WebApplication.CreateEmptyBuilder(new WebApplicationOptions());
        builder.WebHost.UseKestrelCore().ConfigureKestrel(kestrel => kestrel.Listen(IPAddress.Loopback, 0));
        _application = builder.Build();
        _application.Run(AnswerAsync);
    }

    /// <summary>Asked for each push.</summary>
    public Func<SinkMood> Mood { get; set; } = () => SinkMood.Accept;

    /// <summary>Types and help texts that came, as <see cref="SampleEndpoint.Metadata"/> has them.</summary>
    public ConcurrentQueue<string> Metadata { get; } = new();

    public Uri Url => new(_application.Urls.First());

    public static async Task<TroubledEndpoint> StartAsync(Uri target)
    {
        var endpoint = new TroubledEndpoint(target);
        await endpoint._application.StartAsync();
        return endpoint;
    }

    public async ValueTask DisposeAsync()
    {
        await _stopped.CancelAsync();
        await _application.DisposeAsync();
        _client.Dispose();
        _stopped.Dispose();
    }

    private async Task AnswerAsync(HttpContext context)
    {
        using var body = new MemoryStream();
        await context.Request.Body.CopyToAsync(body, context.RequestAborted);
        foreach (var metadata in SampleEndpoint.MetadataOf(body.ToArray())) Metadata.Enqueue(metadata);
        var mood = Mood();
        if (mood == SinkMood.Throttle) context.Response.Headers.RetryAfter = "1";
        var (status, text) = mood switch
        {
            SinkMood.Throttle => (StatusCodes.Status429TooManyRequests, ""),
            SinkMood.Fail => (StatusCodes.Status500InternalServerError, ""),
            _ => await ForwardAsync(context, body.ToArray()),
        };
        if (mood == SinkMood.StoreThenFail) (status, text) = (StatusCodes.Status503ServiceUnavailable, "");
        if (mood == SinkMood.Hang)
        {
            using var either = CancellationTokenSource.CreateLinkedTokenSource(context.RequestAborted, _stopped.Token);
            await Task.Delay(Timeout.Infinite, either.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            context.Abort();
            return;
        }

        context.Response.StatusCode = status; // before the text: its first byte sends the status
        if (text.Length > 0) await context.Response.WriteAsync(text, context.RequestAborted);
    }

    private async Task<(int Status, string Text)> ForwardAsync(HttpContext context, byte[] body)
    {
        using var request = new HttpRequestMessage(HttpMethod.Post, _target);
        request.Content = new ByteArrayContent(body);
        foreach (var name in (string[])["Content-Type", "Content-Encoding"])
            request.Content.Headers.TryAddWithoutValidation(name, context.Request.Headers[name].ToString());
        try
        {
            using var answer = await _client.SendAsync(request);
            return ((int)answer.StatusCode, await answer.Content.ReadAsStringAsync());
        }
        catch (HttpRequestException)
        {
            return (StatusCodes.Status502BadGateway, ""); // it restarts
        }
    }
}
