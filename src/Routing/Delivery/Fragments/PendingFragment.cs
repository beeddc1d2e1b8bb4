using Weir.Protocol.Batches;
using Weir.Routing.Foundation.Ports;

namespace Weir.Routing.Delivery.Fragments;

/// <summary>A sealed fragment that is not committed yet.</summary>
/// <param name="Fragment">The fragment. This record holds one reference, which is released after the commit.</param>
/// <param name="Checkpoints">The checkpoints of the fragment's lines. Each is retained once, and released when the
/// fragment is committed.</param>
internal sealed record PendingFragment(Fragment Fragment, Checkpoint[] Checkpoints)
{
    /// <summary>The number of lines from each source that cannot read them again.</summary>
    public (ILossCounter Source, int Lines)[] Unrepeatable { get; init; } = [];

    /// <summary>Notes for the ledger about lines without a position.</summary>
    public IReadOnlyList<LedgerNote> Notes { get; init; } = [];

    /// <summary>Whether a sender is waiting for the fragment to become durable.</summary>
    public bool IsAwaited => Array.Exists(Checkpoints, static checkpoint => checkpoint.IsAwaited);

    /// <inheritdoc cref="Checkpoint.IsInDoubt"/>
    public bool IsInDoubt => Array.Exists(Checkpoints, static checkpoint => checkpoint.IsInDoubt);

    /// <summary>Discards the fragment before its commit. The sources read its lines again, or count them as
    /// lost.</summary>
    public void Abandon()
    {
        foreach (var checkpoint in Checkpoints) checkpoint.Abandon();
        foreach (var (source, lines) in Unrepeatable) source.GiveUp(lines);
        Fragment.Release();
    }
}
