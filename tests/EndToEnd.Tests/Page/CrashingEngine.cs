using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;

namespace Weir.EndToEnd.Tests.Page;

/// <summary>Stands in for a container engine, as far as the host checks use it: it reports the exits of one container.
/// </summary>
internal sealed class CrashingEngine : IAsyncDisposable
{
    private readonly TaskCompletionSource<string> _events = new(TaskCreationOptions.RunContinuationsAsynchronously);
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
        var exit = $$"""{"Type":"container","Action":"die","Actor":{{actor}} }""" + "\n";
        _events.SetResult(string.Concat(Enumerable.Repeat(exit, times)));
    }

    public ValueTask DisposeAsync() => _application.DisposeAsync();

    private async Task AnswerAsync(HttpContext context)
    {
        var (path, response, cancel) = (context.Request.Path.Value ?? "", context.Response, context.RequestAborted);
        response.ContentType = "application/json";
        response.Headers["Api-Version"] = "1.45";
        if (!path.EndsWith("/events", StringComparison.Ordinal))
        {
            await response.WriteAsync("[]", cancel); // no containers and no networks
            return;
        }

        await response.Body.FlushAsync(cancel);
        await response.WriteAsync(await _events.Task.WaitAsync(cancel), cancel);
        await Task.Delay(Timeout.Infinite, cancel);
    }
}
