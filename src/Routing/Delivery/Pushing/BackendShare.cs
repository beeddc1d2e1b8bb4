using Weir.Routing.Delivery.Lanes;
using Weir.Routing.Foundation.Ports;

namespace Weir.Routing.Delivery.Pushing;

/// <summary>The part of a backlog that a <see cref="LaneMover"/> sends to one load balancing backend. To that backend's
/// lane writer, it looks like a queue that holds a single push.</summary>
/// <param name="parts">The fragments. This class does not release them: they were created for this push, or the mover
/// holds them.</param>
internal sealed class BackendShare(LaneKey key, List<Fragment> parts, LaneRefusals refusals) : ILaneQueue
{
    private volatile bool _isSettled;

    public LaneKey Key => key;

    public bool IsEmpty => _isSettled;

    public LaneRefusals Refusals => refusals;

    /// <summary>The fragments that the backend has neither accepted nor rejected yet.</summary>
    public IReadOnlyList<Fragment> Waiting => _isSettled ? [] : parts;

    /// <summary>The dead letters for the entries that the backend has rejected.</summary>
    public IReadOnlyList<DeadLetter> Letters { get; private set; } = [];

    public ValueTask<SendHistory> TakeAsync(List<Fragment> taken, TakeLimit limit, CancellationToken cancel)
    {
        taken.AddRange(parts);
        return ValueTask.FromResult(SendHistory.Unsent);
    }

    public void Acknowledge(
        List<Fragment> fragments, IReadOnlyList<DeadLetter> letters, Func<Fragment, string?>? outcomeOf = null,
        IReadOnlyList<UnverifiedLines>? unverified = null)
    {
        Letters = letters;
        _isSettled = true;
    }

    public void Rewind(List<Fragment> fragments)
    {
        // Nothing to do: the fragments count as waiting until they are acknowledged.
    }

    public void Unload()
    {
        // Nothing to release: the writer has taken all fragments.
    }

    public (long Fragments, long Bytes, TimeSpan OldestAge) Backlog() => (Waiting.Count, 0, TimeSpan.Zero);
}
