namespace Weir.Routing.Pipeline.Components;

/// <summary>The entry to a component that receives batches of one kind.</summary>
/// <remarks>
/// A stable object for the life of its component: a reload changes what stands behind it, not the receiver itself, so
/// that unchanged sources keep running. Inlets notice such a change at their next batch.
/// </remarks>
public interface IReceiver<in TBatch>
{
    /// <summary>Opens an inlet for one source; what follows synchronously (stages, rules) runs on the caller's
    /// loop.</summary>
    IInlet<TBatch> Open();
}

/// <summary>One source's way into the graph. Not for use from two threads at once.</summary>
public interface IInlet<in TBatch> : IDisposable
{
    /// <summary>Hands the batch over, whatever happens; waits while what follows is full.</summary>
    /// <exception cref="OperationCanceledException">Not delivered; the batch is disposed and its checkpoint will not
    /// complete.</exception>
    ValueTask SendAsync(TBatch batch, CancellationToken cancel);

    /// <summary>A stage holds lines back until more of them, or enough time, has come (multiline, partial CRI
    /// lines).</summary>
    bool HoldsLines { get; }

    /// <summary>Sends on held lines whose wait is over, or all of them when <paramref name="ending"/>.</summary>
    /// <remarks>A source calls it at least every second while <see cref="HoldsLines"/> and it has nothing to
    /// read. These calls tell the stages that their streams are silent.</remarks>
    ValueTask ReleaseAsync(bool ending, CancellationToken cancel);
}
