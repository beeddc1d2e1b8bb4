namespace Weir.Protocol.Batches;

/// <summary>The place of a batch among the batches of its scrape. The default is a batch that stands alone.</summary>
internal readonly record struct ScrapePosition(int BatchesBefore, int BatchesAfter);
