using Weir.Node.Collect.Metrics.Scraping;

namespace Weir.Node.Tests.Faults;

/// <summary>A fault trial whose source forwards to a pipeline with a rate limit.</summary>
public abstract class InputTrial : FaultTrial
{
    protected const string Forward = "forward_to = [loki.process.p.receiver]";

    /// <summary>In lines a second. At <see cref="Stuck"/>, one line takes longer than a source may lag.</summary>
    protected const string Fast = "1000000", Slow = "5", Stuck = "0.008";

    /// <summary>Long enough for a lag to be detected.</summary>
    protected static readonly TimeSpan Long = TimeSpan.FromSeconds(85);

    protected InputTrial() => Step = TimeSpan.FromSeconds(5);

    protected static string Pipeline(string rate = Fast) => $$"""

        loki.process "p" {
          stage.limit {
            rate  = {{rate}}
            burst = {{(rate == Fast ? rate : "1")}}
          }
          forward_to = [loki.write.out.receiver]
        }

        """;

    protected void StopSending() => EachStep = () => Task.CompletedTask;

    /// <summary>As <c>EachStep</c>, it keeps skipped time from running out the timeout of a scrape.</summary>
    protected Task FinishScrapesAsync() => Task.WhenAll(Running.Running().Select(one => one.Component)
        .OfType<ScrapeComponent>().SelectMany(scrape => scrape.Scrapers).Select(scraper => scraper.Running));

    protected Task ExpectContactAsync() =>
        UntilAsync("a contact", () => Running.Running().Any(one => one.Progress?.LastContact is not null));
}
