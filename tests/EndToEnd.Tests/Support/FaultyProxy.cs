using System.Net;
using System.Net.Http.Headers;
using Google.Protobuf;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Snappier;
using Weir.EndToEnd.Tests.Protos;

namespace Weir.EndToEnd.Tests.Support;

/// <summary>Stands between a node and a Loki. It swallows lines, and brings others twice; the node hears that all is
/// well.</summary>
public sealed class FaultyProxy : IAsyncDisposable
{
    private const string PushPath = "/loki/api/v1/push";

    private readonly HttpClient _loki;
    private readonly WebApplication _application;

    private FaultyProxy(Uri loki)
    {
        _loki = new HttpClient { BaseAddress = loki };
        var builder = WebApplication.CreateEmptyBuilder(new WebApplicationOptions());
        builder.WebHost.UseKestrelCore().ConfigureKestrel(kestrel => kestrel.Listen(IPAddress.Loopback, 0));
        _application = builder.Build();
        _application.Run(context =>
            context.Request.Path == PushPath ? PushAsync(context) : AnswerAsync(context, content: null));
    }

    /// <summary>Lines that never arrive.</summary>
    public Func<string, bool> Swallows { get; set; } = _ => false;

    /// <summary>Lines that arrive twice.</summary>
    public Func<string, bool> Repeats { get; set; } = _ => false;

    public Uri PushUrl => new(new Uri(_application.Urls.First()), PushPath);

    public static async Task<FaultyProxy> StartAsync(Uri loki)
    {
        var proxy = new FaultyProxy(loki);
        await proxy._application.StartAsync();
        return proxy;
    }

    public async ValueTask DisposeAsync()
    {
        await _application.DisposeAsync();
        _loki.Dispose();
    }

    private async Task PushAsync(HttpContext context)
    {
        using var body = new MemoryStream();
        await context.Request.Body.CopyToAsync(body, context.RequestAborted);
        var request = PushRequest.Parser.ParseFrom(Snappy.DecompressToArray(body.ToArray()));
        var again = Select(request, Repeats);
        if (again.Streams.Count > 0) (await SendAsync(context, BodyOf(again))).Dispose();
        await AnswerAsync(context, BodyOf(Select(request, line => !Swallows(line))));
    }

    private static PushRequest Select(PushRequest request, Func<string, bool> isWanted)
    {
        var selected = new PushRequest();
        foreach (var stream in request.Streams)
        {
            var part = new StreamAdapter { Labels = stream.Labels };
            part.Entries.AddRange(stream.Entries.Where(entry => isWanted(entry.Line.ToStringUtf8())));
            if (part.Entries.Count > 0) selected.Streams.Add(part);
        }

        return selected;
    }

    private static ByteArrayContent BodyOf(PushRequest request)
    {
        var content = new ByteArrayContent(Snappy.CompressToArray(request.ToByteArray()));
        content.Headers.ContentType = new MediaTypeHeaderValue("application/x-protobuf");
        return content;
    }

    private async Task AnswerAsync(HttpContext context, HttpContent? content)
    {
        try
        {
            using var answer = await SendAsync(context, content);
            context.Response.StatusCode = (int)answer.StatusCode;
            if (answer.StatusCode != HttpStatusCode.NoContent)
                await answer.Content.CopyToAsync(context.Response.Body, context.RequestAborted);
        }
        catch (HttpRequestException)
        {
            context.Response.StatusCode = StatusCodes.Status502BadGateway;
        }
    }

    private async Task<HttpResponseMessage> SendAsync(HttpContext context, HttpContent? content)
    {
        using var request = new HttpRequestMessage(
            new HttpMethod(context.Request.Method), context.Request.Path + context.Request.QueryString);
        request.Content = content;
        foreach (var name in (string[])["X-Scope-OrgID", "X-Loki-Response-Encoding-Flags"])
            if (context.Request.Headers.TryGetValue(name, out var value)) request.Headers.Add(name, value.ToString());
        return await _loki.SendAsync(request, context.RequestAborted);
    }
}
