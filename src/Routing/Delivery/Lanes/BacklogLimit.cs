namespace Weir.Routing.Delivery.Lanes;

/// <summary>Limits the backlog of one endpoint in the spool of one node.</summary>
/// <param name="BytesMax">The limit in compressed bytes; 0 if only the spool's budget limits the backlog.</param>
/// <param name="DropsOldest">At the limit, the oldest data is dropped; otherwise sources are blocked.</param>
internal readonly record struct BacklogLimit(long BytesMax, bool DropsOldest);
