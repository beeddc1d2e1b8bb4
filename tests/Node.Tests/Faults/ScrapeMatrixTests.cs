using Microsoft.AspNetCore.Http;
using Weir.Node.Tests.OperatingSystem.Http.Clients;
using Weir.Support;

namespace Weir.Node.Tests.Faults;

/// <summary>The fault matrix of <c>prometheus.scrape</c>. BlockedScrapeTests has the slow pipeline.</summary>
[Trait("Kind", "Slow")]
public sealed class ScrapeMatrixTests : InputTrial
{
    private const string Page = "a 1\n";

    private volatile int _status = 200;
    private volatile string? _page = Page;

    [Theory]
    [InlineData(403, "", "scrape.rejected")]
    [InlineData(500, "", "scrape.rejected")]
    [InlineData(200, "error: the database is down\n", "scrape.invalid_response")]
    [InlineData(200, "a 1\nb 1\nc 1\n", "scrape.too_large")]
    [InlineData(200, null, "scrape.timeout")]
    [Provokes("scrape.rejected", "scrape.invalid_response", "scrape.too_large", "scrape.timeout")]
    public async Task A_target_that_begins_to_fail(int status, string? page, string code)
    {
        await using var server = await LoopbackServer.StartAsync(RespondAsync);
        await StartAsync(Scrape($"{{__address__ = \"127.0.0.1:{server.Port}\"}}"));
        await ExpectContactAsync();

        (_status, _page) = (status, page);
        await ExpectProblemsAsync(code);

        (_status, _page) = (200, Page);
        await ExpectHealthyAsync();
    }

    [Theory]
    [InlineData("{ABSENT}", "scrape.unreachable")]
    [InlineData("{job = \"no address\"}", "scrape.target_invalid")]
    [InlineData("{ABSENT}, {ABSENT, job = \"other\"}", "scrape.too_many_targets")]
    [Provokes("scrape.unreachable", "scrape.target_invalid", "scrape.too_many_targets")]
    public async Task Targets_that_cannot_be_scraped_and_are_then_removed(string targets, string code)
    {
        var absent = $"__address__ = \"127.0.0.1:{LoopbackPort.Pick()}\"";
        await StartAsync(Scrape(targets.Replace("ABSENT", absent, StringComparison.Ordinal)));
        await ExpectProblemsAsync(code);

        await ReloadAsync(Scrape(""));
        await ExpectHealthyAsync();
    }

    [Theory]
    [InlineData("")]
    [InlineData(Page)]
    public async Task A_target_with_or_without_samples_raises_no_alarm(string page)
    {
        _page = page;
        await using var server = await LoopbackServer.StartAsync(RespondAsync);
        await StartAsync(Scrape($"{{__address__ = \"127.0.0.1:{server.Port}\"}}"));
        EachStep = FinishScrapesAsync;
        await ExpectContactAsync();

        await StayHealthyAsync(Long);
    }

    private static string Scrape(string targets) => $$"""
        prometheus.scrape "s" {
          targets         = [{{targets}}]
          scrape_interval = "1m"
          scrape_timeout  = "1m"
          sample_limit    = 2
          target_limit    = 1
          forward_to      = [prometheus.echo.e.receiver]
        }
        prometheus.echo "e" { }
        """;

    private Task RespondAsync(HttpContext context)
    {
        context.Response.StatusCode = _status;
        return _page is { } page
            ? context.Response.WriteAsync(page) : Task.Delay(Timeout.Infinite, context.RequestAborted);
    }
}
