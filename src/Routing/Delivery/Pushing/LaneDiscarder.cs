using Weir.Protocol.Batches;
using Weir.Protocol.Fragments;
using Weir.Routing.Delivery.Builders;
using Weir.Routing.Delivery.Lanes;
using Weir.Routing.Delivery.Pushing.Bodies;
using Weir.Routing.Delivery.Pushing.Sending;
using Weir.Routing.Foundation.Ports;

namespace Weir.Routing.Delivery.Pushing;

/// <summary>Discards the backlog of a lane at an operator's request.</summary>
internal sealed class LaneDiscarder(Lane lane, PushingContext context)
    : LaneRunner("discarder", lane, endpoint: null, LineBytesMax, context)
{
    private const int LineBytesMax = 1024 * 1024;

    private readonly Lane _lane = lane;
    private readonly PushingContext _context = context;
    private long _entries;

    /// <summary>The number of entries discarded so far.</summary>
    public long Entries => Volatile.Read(ref _entries);

    protected override ValueTask DeliverAsync(CancellationToken cancel)
    {
        _lane.Settle(InFlight, InFlight.ConvertAll(Discard));
        InFlight.Clear();
        return ValueTask.CompletedTask;
    }

    /// <summary>Creates the acknowledgement that discards a fragment. Entries that an interrupted push has delivered
    /// still count as delivered.</summary>
    private Acknowledgement Discard(Fragment fragment)
    {
        var key = _lane.Key;
        var done = new Acknowledgement(fragment.Id, key.Endpoint);
        var progress = _lane.GetProgress(fragment);
        var entries = progress is null ? null
            : PushEntries.Read(FragmentKinds.Of(key.Destination), [fragment], _context.Encoders);
        if (progress is null || entries is null)
        {
            Count(fragment.Facts);
            return done with { Outcome = LedgerOutcome.Discarded };
        }

        var byState = entries.All.ToLookup(place => progress.Find(place).State);
        int[] gone = [.. entries.All.Except(byState[EntryState.Stored]).Except(byState[EntryState.Unverified])];
        var facts = gone.Length == 0 ? default : entries.Slice(gone).Facts;
        Count(facts);
        return done with
        {
            Discarded = facts.Entries, DiscardedBytes = facts.LineBytes,
            Unverified = byState[EntryState.Unverified].Count(),
        };
    }

    private void Count(in FragmentFacts facts)
    {
        var key = _lane.Key;
        Interlocked.Add(ref _entries, facts.Entries);
        _context.LaneEvents.EntriesDropped(
            key.Destination, key.Endpoint, key.Tenant, DropReason.Discarded, facts.Entries, facts.LineBytes);
    }
}
