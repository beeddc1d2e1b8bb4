namespace Weir.Protocol.Batches;

/// <summary>Where a batch lies among the samples of its scrape, from 0 to 1.</summary>
internal readonly record struct ScrapePart(double From, double To);
