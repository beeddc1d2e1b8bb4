namespace Weir.Routing.Pipeline.Components;

/// <summary>The input of a component that receives batches of one kind.</summary>
/// <remarks>A receiver stays the same object for the life of its component, so that unchanged sources keep running
/// across a reload. A reload changes only the processing behind it, which inlets notice at their next batch.</remarks>
public interface IReceiver<in TBatch>
{
    /// <summary>Opens an inlet for one source. Synchronous processing, such as stages and rules, then runs on the
    /// caller's loop.</summary>
    IInlet<TBatch> Open();
}

/// <summary>The connection over which one source sends batches to a component. Not thread-safe.</summary>
public interface IInlet<in TBatch> : IDisposable
{
    /// <summary>Sends a batch, and waits while there is backpressure. The inlet takes ownership of the batch even if
    /// the call fails.</summary>
    /// <exception cref="OperationCanceledException">The batch was not delivered. It is disposed, and its checkpoint
    /// will not complete.</exception>
    ValueTask SendAsync(TBatch batch, CancellationToken cancel);

    /// <summary>Whether a stage holds lines back until more lines arrive or a timeout passes, as for multiline entries
    /// and partial CRI lines.</summary>
    bool HoldsLines { get; }

    /// <summary>Sends on the held lines whose wait is over, or all held lines if <paramref name="ending"/> is
    /// set.</summary>
    /// <remarks>A source calls this at least every second while <see cref="HoldsLines"/> is true and it has nothing to
    /// read. These calls tell the stages that their streams are silent.</remarks>
    ValueTask ReleaseAsync(bool ending, CancellationToken cancel);
}
