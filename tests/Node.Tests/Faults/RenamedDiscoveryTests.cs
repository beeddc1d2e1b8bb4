using Microsoft.AspNetCore.Http;
using Weir.Node.Collect.Metrics.Scraping;
using Weir.Node.Tests.OperatingSystem.Http.Clients;
using Weir.Routing.Pipeline.Components;
using Weir.Support;

namespace Weir.Node.Tests.Faults;

/// <summary>A scraper marks its series stale when it is gone.</summary>
public sealed class RenamedDiscoveryTests : InputTrial
{
    private volatile string _listing = "";

    private IReadOnlyList<TargetScraper> Scrapers =>
        Running.Running().Select(state => state.Component).OfType<IScraping>().Single().Scrapers;

    [Theory]
    [InlineData(false, "same")]
    [InlineData(true, "same")]
    [InlineData(false, "empty")]
    [InlineData(true, "empty")]
    [InlineData(true, "never")]
    [Trait("Kind", "Slow")]
    public async Task Targets_stay_until_the_new_discovery_has_listed(bool isRelabeled, string listing)
    {
        await using var server = await LoopbackServer.StartAsync(RespondAsync);
        var same = $$"""[{"targets": ["127.0.0.1:{{server.Port}}"]}]""";
        _listing = same;
        await StartAsync(Configure("old", server.Port, isRelabeled));
        await ExpectContactAsync();
        var scraper = Assert.Single(Scrapers);

        _listing = "invalid";
        await ReloadAsync(Configure("new", server.Port, isRelabeled));
        var reloadedAt = Time.GetUtcNow();
        await Signals.PollAsync("a later scrape", () => scraper.LastSuccess > reloadedAt.AddMilliseconds(500));
        Assert.False(scraper.IsGone);

        if (listing == "never")
        {
            Step = GraphNode.FirstListingTimeMax / 5;
            await UntilAsync("the end of the wait", () => scraper.IsGone);
            return;
        }

        if (listing == "same")
        {
            var former = scraper.Job.Options;
            _listing = same;
            await Signals.PollAsync("the new job", () => !ReferenceEquals(scraper.Job.Options, former));
            Assert.Same(scraper, Assert.Single(Scrapers));
            Assert.False(scraper.IsGone);
        }

        _listing = "[]";
        await Signals.PollAsync("the end of the target", () => scraper.IsGone);
    }

    private static string Configure(string name, int port, bool isRelabeled) => $$"""
        discovery.http "{{name}}" {
          url              = "http://127.0.0.1:{{port}}/targets"
          refresh_interval = "1s"
        }
        discovery.relabel "r" { targets = discovery.http.{{name}}.targets }
        prometheus.scrape "s" {
          targets         = {{(isRelabeled ? "discovery.relabel.r.output" : $"discovery.http.{name}.targets")}}
          scrape_interval = "1s"
          forward_to      = [prometheus.echo.e.receiver]
        }
        prometheus.echo "e" { }
        """;

    private Task RespondAsync(HttpContext context)
    {
        context.Response.StatusCode = 200;
        if (context.Request.Path != "/targets") return context.Response.WriteAsync("a 1\n");
        context.Response.ContentType = "application/json";
        return context.Response.WriteAsync(_listing);
    }
}
