using System.Threading.Channels;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;

namespace Weir.Cluster.Tests.Page;

/// <summary>Stands in for a container engine, as far as the host checks use it: it reports the exits of one container.
/// </summary>
internal sealed class CrashingEngine : IAsyncDisposable
{
    private readonly Channel<string> _events = Channel.CreateUnbounded<string>();
    private readonly WebApplication _application;

    private CrashingEngine(string socket)
    {
        Host = $"unix://{socket}";
        var builder = WebApplication.CreateEmptyBuilder(new WebApplicationOptions());
        builder.WebHost.UseKestrelCore().ConfigureKestrel(kestrel => kestrel.ListenUnixSocket(socket));
        _application = builder.Build();
        _application.Run(AnswerAsync);
    }

    public string Host { get; }

    public static async Task<CrashingEngine> StartAsync(string socket)
    {
        var engine = new CrashingEngine(socket);
        await engine._application.StartAsync();
        return engine;
    }

    public void Crash(string container, int times)
    {
        var actor = $$$"""{"ID":"c1","Attributes":{"name":"{{{container}}}","exitCode":"1"}}""";
        for (var i = 0; i < times; i++)
            _events.Writer.TryWrite($$"""{"Type":"container","Action":"die","Actor":{{actor}} }""" + "\n");
    }

    public ValueTask DisposeAsync()
    {
        _events.Writer.Complete();
        return _application.DisposeAsync();
    }

    private async Task AnswerAsync(HttpContext context)
    {
        var (path, response, cancel) = (context.Request.Path.Value ?? "", context.Response, context.RequestAborted);
        response.ContentType = "application/json";
        response.Headers["Api-Version"] = "1.45";
        if (!path.EndsWith("/events", StringComparison.Ordinal))
        {
            await response.WriteAsync(path.EndsWith("/json", StringComparison.Ordinal) ? "[]" : "{}", cancel);
            return;
        }

        await response.Body.FlushAsync(cancel);
        await foreach (var line in _events.Reader.ReadAllAsync(cancel)) await response.WriteAsync(line, cancel);
    }
}
