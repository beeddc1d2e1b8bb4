using System.Buffers;
using System.Collections.Concurrent;
using System.Net;

namespace Weir.Bench.Samples;

/// <summary>Targets of a scrape, each on a port of its own.</summary>
internal sealed class ScrapeTargets : IAsyncDisposable
{
    private readonly ConcurrentDictionary<string, ExposedPage> _pages = new();
    private readonly WebApplication _application;

    public ScrapeTargets(int count)
    {
        var builder = WebApplication.CreateEmptyBuilder(new WebApplicationOptions());
        builder.WebHost.UseKestrelCore().ConfigureKestrel(kestrel =>
        {
            for (var i = 0; i < count; i++) kestrel.Listen(IPAddress.Loopback, 0);
        });
        _application = builder.Build();
        _application.Run(AnswerAsync);
    }

    /// <summary>Whether each target has label values of its own.</summary>
    public bool AreDistinct { get; init; }

    /// <summary>Host and port of each.</summary>
    public IReadOnlyList<string> Addresses => [.. _application.Urls.Select(url => new Uri(url).Authority)];

    public Task StartAsync() => _application.StartAsync();

    public ValueTask DisposeAsync() => _application.DisposeAsync();

    private async Task AnswerAsync(HttpContext context)
    {
        var page = new ArrayBufferWriter<byte>(128 * 1024);
        var port = context.Connection.LocalPort;
        _pages.GetOrAdd(AreDistinct ? $"-{port}" : "", mark => new ExposedPage(mark))
            .Write(page, port % 1000, Environment.TickCount64 / 1000);
        context.Response.ContentType = "text/plain; version=0.0.4; charset=utf-8";
        context.Response.ContentLength = page.WrittenCount;
        await context.Response.Body.WriteAsync(page.WrittenMemory);
    }
}
