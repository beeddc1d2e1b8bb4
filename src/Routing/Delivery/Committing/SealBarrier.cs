using Weir.Protocol.Batches;

namespace Weir.Routing.Delivery.Committing;

/// <summary>The part of a fragment builder that <see cref="SealBarrier"/> uses.</summary>
internal interface ISealer
{
    /// <summary>Seals the open fragment, and returns once it is submitted to the committer.</summary>
    ValueTask SealAsync(CancellationToken cancel);
}

/// <summary>Seals the open fragments of all builders between two batches, so that they can go in one commit.</summary>
/// <remarks>Sources pass the barrier before each batch, builders register with it, and the committer closes it. They
/// need no references to each other.</remarks>
/// <seealso href="docs/decisions/0040-seal-barrier.md"/>
internal sealed class SealBarrier
{
    private readonly Lock _gate = new();
    private readonly List<ISealer> _builders = [];
    private readonly PauseGate _sources = new();

    /// <summary>Waits while the barrier is closed, unless part of the batch has been sent already: a fragment with that
    /// part waits for the rest.</summary>
    public ValueTask PassAsync(Checkpoint? checkpoint, CancellationToken cancel) =>
        checkpoint is { IsSent: true } ? ValueTask.CompletedTask : _sources.PassAsync(cancel);

    public void Add(ISealer builder)
    {
        lock (_gate) _builders.Add(builder);
    }

    public void Remove(ISealer builder)
    {
        lock (_gate) _builders.Remove(builder);
    }

    /// <summary>Holds new batches back until <see cref="Open"/>.</summary>
    public void Close() => _sources.Lower();

    public void Open() => _sources.Raise();

    /// <summary>Makes each builder seal its open fragment, and returns once all fragments are submitted.</summary>
    public async ValueTask SealAsync(CancellationToken cancel)
    {
        ISealer[] builders;
        lock (_gate) builders = [.. _builders];
        foreach (var builder in builders) await builder.SealAsync(cancel);
    }
}
