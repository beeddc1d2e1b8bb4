namespace Weir.Protocol.Batches;

/// <summary>A unit of log entries, samples or other records that moves between the components of a node.</summary>
/// <remarks>A batch has one owner at a time. Passing it on transfers ownership, and the last owner disposes
/// it.</remarks>
public interface IBatch : IDisposable
{
    /// <summary>The number of log entries or samples.</summary>
    int Count { get; }

    /// <summary>The rented memory in bytes, whether used or not. Memory limits are charged this size.</summary>
    int BytesHeld { get; }

    /// <summary>The read position that this batch covers. Null if the source keeps no position.</summary>
    /// <remarks>The batch holds one reference to the checkpoint, and releases it when disposed.</remarks>
    Checkpoint? Checkpoint { get; set; }

    /// <summary>Counts the lines if this batch is discarded. Null if the source reads them again, or the sender is told
    /// of the failure.</summary>
    ILossCounter? Losses { get; set; }

    /// <summary>The outcome under which the ledger counts this batch at a destination:
    /// <see cref="LedgerOutcome.Read"/>, or <see cref="LedgerOutcome.Again"/> for a copy.</summary>
    string Arrival { get; set; }

    /// <summary>The id of the component that read the batch. Empty if it is unknown.</summary>
    string Source => Checkpoint?.Source.Component ?? Losses?.Source ?? "";

    /// <summary>Transfers the checkpoint, loss counter and arrival to a batch that was converted from this one, and
    /// disposes this batch.</summary>
    void HandOver(IBatch made)
    {
        (made.Checkpoint, made.Losses, made.Arrival) = (Checkpoint, Losses, Arrival);
        Checkpoint = null;
        Dispose();
    }
}

/// <summary>A batch that can be handed to several receivers.</summary>
public interface IBatch<out TSelf> : IBatch
{
    /// <summary>Creates an independent batch with the same content. The copy holds another reference to the same
    /// checkpoint.</summary>
    TSelf Copy();
}
