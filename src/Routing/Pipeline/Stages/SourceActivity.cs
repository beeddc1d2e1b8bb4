namespace Weir.Routing.Pipeline.Stages;

/// <summary>Whether a source waits for lines or lags behind them, at the time of a batch.</summary>
/// <param name="Waited">How long the source has waited for input in total, in nanoseconds.</param>
/// <param name="IsBacklog">Whether the batch's lines may have been written long before they were read.</param>
internal readonly record struct SourceActivity(long Waited, bool IsBacklog);
