namespace Weir.Protocol.Batches;

/// <summary>The position of a batch among the batches of its scrape. The default value stands for a scrape with a
/// single batch.</summary>
internal readonly record struct ScrapePosition(int BatchesBefore, int BatchesAfter);
