using System.Collections.Concurrent;
using System.Net;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;
using Weir.Node.Collect.Sources.Push;

namespace Weir.Node.Tests.Collect.Sources.Faro;

/// <summary>The server of a web application, which notes what it is asked for.</summary>
internal sealed class ScriptServer : IAsyncDisposable
{
    private readonly ApiServer _server;

    private ScriptServer() => _server = new ApiServer(
        new IPEndPoint(IPAddress.Loopback, 0), new ListenerSettings(), to => to.MapFallback("{*path}", AnswerAsync));

    /// <summary>By path; others get 404.</summary>
    public ConcurrentDictionary<string, RequestDelegate> Pages { get; } = new();

    /// <summary>Paths and queries, as they came.</summary>
    public ConcurrentQueue<string> Asked { get; } = new();

    /// <summary>Without a slash at its end.</summary>
    public string Origin => _server.Address.GetLeftPart(UriPartial.Authority);

    public static async Task<ScriptServer> StartAsync()
    {
        var server = new ScriptServer();
        await server._server.StartAsync(default);
        return server;
    }

    public void Serve(string path, string text) => Pages[path] = context => context.Response.WriteAsync(text);

    public void Redirect(string path, string to) => Pages[path] = context =>
    {
        context.Response.Redirect(to);
        return Task.CompletedTask;
    };

    public ValueTask DisposeAsync() => _server.DisposeAsync();

    private Task AnswerAsync(HttpContext context)
    {
        Asked.Enqueue(context.Features.GetRequiredFeature<IHttpRequestFeature>().RawTarget);
        if (Pages.TryGetValue(context.Request.Path.Value!, out var page)) return page(context);
        context.Response.StatusCode = StatusCodes.Status404NotFound;
        return Task.CompletedTask;
    }
}
