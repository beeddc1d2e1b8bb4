namespace Weir.Protocol.Batches;

/// <summary>The scrape that a batch of samples is part of.</summary>
/// <param name="Target">The same object for all scrapes of a target; null if the samples were not scraped.</param>
/// <param name="SentAt">When the first batch of the scrape was sent, as a timestamp of the node's clock.</param>
internal readonly record struct ScrapeMark(object? Target, long SentAt, TimeSpan Interval);
