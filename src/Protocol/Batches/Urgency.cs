namespace Weir.Protocol.Batches;

/// <summary>What it costs if a batch has to wait. It decides how much of a nearly full spool the batch may
/// use.</summary>
internal enum Urgency : byte
{
    /// <summary>The data stays at its source, as in a file or at a sender that retries.</summary>
    CanWait,

    /// <summary>Data is lost if the wait is long: datagrams, scrapes, and files that are rotated or deleted.</summary>
    Perishable,

    /// <summary>The data is lost unless it is stored now: the rest of a deleted file at a stop.</summary>
    LastChance,
}
