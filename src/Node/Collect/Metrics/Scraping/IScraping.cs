namespace Weir.Node.Collect.Metrics.Scraping;

/// <summary>A component that scrapes targets.</summary>
internal interface IScraping
{
    /// <inheritdoc cref="ScrapeLoop.Scrapers"/>
    IReadOnlyList<TargetScraper> Scrapers { get; }
}
