namespace Weir.Protocol.Batches;

/// <summary>The range of a scrape's samples that one batch covers, as fractions from 0 to 1.</summary>
internal readonly record struct ScrapePart(double From, double To);
