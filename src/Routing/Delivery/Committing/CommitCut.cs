using System.Runtime.InteropServices;
using Weir.Protocol.Batches;
using Weir.Routing.Delivery.Fragments;
using Weir.Routing.Foundation.Ports;

namespace Weir.Routing.Delivery.Committing;

/// <summary>Decides which sealed fragments can be committed now.</summary>
/// <remarks>A fragment is ready when the positions of its lines can be committed with it. Otherwise the source would
/// read these lines again after a crash. A fragment therefore waits while another builder has unsealed lines of the
/// same checkpoint, or of an earlier checkpoint of the same source. To keep the order, later fragments of its lane wait
/// too, as do later fragments of lanes that may depend on it, such as the tenant's side lanes.</remarks>
internal sealed class CommitCut(PositionLedger ledger)
{
    private readonly Dictionary<Checkpoint, int> _held = [];
    private readonly Dictionary<SourceKey, long> _completeUpTo = [];
    private readonly HashSet<FragmentKey> _blocked = [];
    private readonly HashSet<FragmentKey> _blockedTenants = [];
    // Caches the last lookup, because the fragments of a thousand tenants often have one source.
    private (SourceKey? Source, long CompleteUpTo) _last;

    /// <summary>Moves the ready fragments from <paramref name="sealedFragments"/> to <paramref name="ready"/>. The
    /// rest stays, in order.</summary>
    public void Split(List<PendingFragment> sealedFragments, List<PendingFragment> ready)
    {
        _held.Clear();
        _blocked.Clear();
        _blockedTenants.Clear();
        foreach (var pending in sealedFragments)
            foreach (var checkpoint in pending.Checkpoints) HeldOf(checkpoint)++;

        // Repeat until nothing changes: a waiting fragment holds back its checkpoints, which can make others wait.
        var waiting = new bool[sealedFragments.Count];
        while (MarkWaiting(sealedFragments, waiting)) { }
        _held.Clear(); // release the checkpoints, so that they can be garbage collected after the commit

        var kept = 0;
        for (var i = 0; i < waiting.Length; i++)
        {
            if (waiting[i]) sealedFragments[kept++] = sealedFragments[i];
            else ready.Add(sealedFragments[i]);
        }

        sealedFragments.RemoveRange(kept, sealedFragments.Count - kept);
    }

    private bool MarkWaiting(List<PendingFragment> fragments, bool[] waiting)
    {
        _completeUpTo.Clear();
        _last = default;
        var changed = false;
        for (var i = 0; i < waiting.Length; i++)
        {
            if (waiting[i] || (!IsBlocked(fragments[i].Fragment.Key) && IsReady(fragments[i]))) continue;
            waiting[i] = changed = true;
            _blocked.Add(fragments[i].Fragment.Key);
            _blockedTenants.Add(fragments[i].Fragment.Key with { Partition = 0 });
            foreach (var checkpoint in fragments[i].Checkpoints) HeldOf(checkpoint)--;
        }

        return changed;
    }

    private bool IsBlocked(FragmentKey key) => PartitionNumber.HasBarrier(key.Partition)
        ? _blockedTenants.Contains(key with { Partition = 0 }) : _blocked.Contains(key);

    private bool IsReady(PendingFragment pending)
    {
        foreach (var checkpoint in pending.Checkpoints)
        {
            if (checkpoint.Source != _last.Source)
            {
                ref var upTo = ref CollectionsMarshal.GetValueRefOrAddDefault(
                    _completeUpTo, checkpoint.Source, out var isKnown);
                if (!isKnown) upTo = ledger.CompleteUpTo(checkpoint.Source, _held);
                _last = (checkpoint.Source, upTo);
            }

            if (checkpoint.Sequence > _last.CompleteUpTo) return false;
        }

        return true;
    }

    private ref int HeldOf(Checkpoint checkpoint) =>
        ref CollectionsMarshal.GetValueRefOrAddDefault(_held, checkpoint, out _);
}
