using Microsoft.AspNetCore.Http;
using Weir.Node.Collect.Metrics.Exporters;
using Weir.Node.Collect.Metrics.Scraping;
using Weir.Node.Tests.OperatingSystem.Http.Clients;
using Weir.Routing.Pipeline.Components;
using Weir.Routing.Pipeline.Scraping;
using Weir.Support;

namespace Weir.Node.Tests.Collect.Metrics.Scraping;

/// <summary>A running <c>prometheus.scrape</c>, a server with its targets, and a clock that the test turns.</summary>
internal sealed class ScrapeRig : IAsyncDisposable
{
    public static readonly TimeSpan Interval = TimeSpan.FromMinutes(1);

    private readonly CancellationTokenSource _stop = new();
    private readonly ScrapeComponent _component;
    private readonly LoopbackServer _server;
    private readonly Func<ScrapeOptions, ScrapeOptions> _with;
    private Task _running = Task.CompletedTask;

    private ScrapeRig(LoopbackServer server, Func<ScrapeOptions, ScrapeOptions> with)
    {
        (_server, _with) = (server, with);
        Host = new RecordingHost("prometheus.scrape.x", Time);
        _component = new ScrapeComponent(Host, Exporters, () => Sharing);
    }

    public ManualTime Time { get; } = new();

    public IWorkSharing? Sharing { get; set; }

    public ExporterPages Exporters { get; } = new();

    public RecordingHost Host { get; }

    public CollectingSamples Samples { get; } = new();

    public SeenRequest LastRequest => _server.Seen.Last();

    /// <summary>Scrapes that have sent their report.</summary>
    public int Scrapes => CountScrapes(Samples.Samples);

    public ScrapeStatus Status => (ScrapeStatus)_component.Status!;

    public SourceProgress Progress => _component.ReadProgress();

    /// <param name="page">What the server answers; targets are told apart by their paths.</param>
    public static async Task<ScrapeRig> StartAsync(
        Func<HttpContext, Task> page, Func<ScrapeOptions, ScrapeOptions>? with = null, params string[] paths)
    {
        var server = await LoopbackServer.StartAsync(context =>
        {
            context.Response.StatusCode = 200;
            context.Response.ContentType = "text/plain; version=0.0.4";
            return page(context);
        });
        var rig = new ScrapeRig(server, with ?? (options => options));
        await rig.ApplyAsync(paths.Length > 0 ? paths : ["/metrics"]);
        rig._running = rig._component.RunAsync(rig._stop.Token);
        return rig;
    }

    public static Task<ScrapeRig> StartAsync(string page, Func<ScrapeOptions, ScrapeOptions>? with = null) =>
        StartAsync(context => context.Response.WriteAsync(page), with);

    /// <summary>Takes over arguments that have a target for each path, its <c>instance</c> being the path.</summary>
    public ValueTask ApplyAsync(params string[] paths) => ((IComponent)_component).ApplyAsync(
        _with(new ScrapeOptions
        {
            Targets = [.. paths.Select(path => new Dictionary<string, string>
            {
                ["__address__"] = $"127.0.0.1:{_server.Port}",
                ["__metrics_path__"] = path.Split('?')[0],
                ["__param_module"] = path.Split('?')[^1],
                ["instance"] = path.Split('?')[0],
            })],
            ForwardTo = [Samples],
            ScrapeInterval = Interval,
        }),
        default);

    /// <summary>Takes over other targets while the component runs, and waits until its loop follows them: until then a
    /// turn of the clock would reach those it had.</summary>
    public async Task ChangeAsync(params string[] paths)
    {
        Time.Advance(TimeSpan.FromSeconds(1)); // between two scrapes, not at the very time of one
        await ApplyAsync(paths);
        using var patience = new CancellationTokenSource(Signals.Patience);
        while (!Follows(paths)) await Task.Delay(1, patience.Token);
    }

    /// <summary>Waits until the component's loop ends by a fault, and starts it again as its supervisor does.</summary>
    public async Task<Exception> RestartAsync()
    {
        var fault = await Assert.ThrowsAnyAsync<Exception>(() => _running);
        _running = _component.RunAsync(_stop.Token);
        return fault;
    }

    /// <summary>Turns the clock until so many targets were scraped, one after the other.</summary>
    /// <returns>The new samples, as text.</returns>
    public async Task<IReadOnlyList<string>> ScrapeAsync(int targets = 1)
    {
        var before = Samples.Samples.Count;
        for (var i = 0; i < targets; i++)
        {
            var scrapes = Scrapes;
            await TurnAsync();
            await ScrapedAsync(scrapes + 1);
            await IdleAsync();
        }

        return [.. Samples.Samples.Skip(before)];
    }

    /// <summary>Lets time pass, and finishes each scrape that is due within it.</summary>
    public async Task PassAsync(TimeSpan time)
    {
        var end = Time.GetUtcNow() + time;
        using var patience = new CancellationTokenSource(Signals.Patience);
        while (true)
        {
            // The loop arms its timer after it has started what is due. The other timers are scrape timeouts.
            while (Time.NextDue is not { } next || next == Time.GetUtcNow() + TargetDefaults.TimeoutMax)
                await Task.Delay(1, patience.Token);
            await IdleAsync();
            if (Time.NextDue > end) break;
            Time.AdvanceToNext();
        }

        Time.Advance(end - Time.GetUtcNow());
    }

    public Task ScrapedAsync(int times) =>
        Samples.UntilAsync($"{times} scrapes", samples => CountScrapes(samples) >= times);

    /// <summary>Turns the clock to the next time at which something is due.</summary>
    /// <param name="within">Later timers are left aside; null: an interval.</param>
    public async Task TurnAsync(TimeSpan? within = null) => Time.Advance(await Time.ArmedAsync(within ?? Interval));

    /// <summary>Waits until no scrape is at work.</summary>
    public async Task IdleAsync()
    {
        // A scrape can report before the loop has stored its task. The loop arms its timer after that.
        await Time.ArmedAsync();
        await Task.WhenAll(_component.Scrapers.Select(scraper => scraper.Running));
    }

    public Task BeginStopAsync() => _stop.CancelAsync();

    public async ValueTask DisposeAsync()
    {
        await _stop.CancelAsync();
        await _running.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await _component.DisposeAsync();
        await _server.DisposeAsync();
        _stop.Dispose();
    }

    private bool Follows(string[] paths)
    {
        var urls = Status.Targets.Select(target => target.Url).ToList();
        return urls.Count == paths.Length && paths.All(path =>
            urls.Exists(url => url.EndsWith(Uri.EscapeDataString(path.Split('?')[^1]), StringComparison.Ordinal)));
    }

    private static int CountScrapes(IReadOnlyList<string> samples) =>
        samples.Count(sample => sample.Contains("\"up\"", StringComparison.Ordinal));
}
