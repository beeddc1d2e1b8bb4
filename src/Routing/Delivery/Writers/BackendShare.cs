using Weir.Routing.Delivery.Lanes;
using Weir.Routing.Foundation.Ports;

namespace Weir.Routing.Delivery.Writers;

/// <summary>What one backend gets of the fragments that a <see cref="LaneMover"/> has taken. Its writer sees a queue
/// with one push.</summary>
/// <param name="parts">Not released here: they are made for this push, or the mover holds them.</param>
internal sealed class BackendShare(LaneKey key, List<Fragment> parts, LaneRefusals refusals) : ILaneQueue
{
    private volatile bool _isSettled;

    public LaneKey Key => key;

    public bool IsEmpty => _isSettled;

    public LaneRefusals Refusals => refusals;

    /// <summary>What the backend has not decided about.</summary>
    public IReadOnlyList<Fragment> Waiting => _isSettled ? [] : parts;

    /// <summary>What it has refused.</summary>
    public IReadOnlyList<DeadLetter> Letters { get; private set; } = [];

    public ValueTask<bool> TakeAsync(List<Fragment> taken, TakeLimit limit, CancellationToken cancel)
    {
        taken.AddRange(parts);
        return ValueTask.FromResult(false);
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
        // They wait until they are acknowledged.
    }

    public void Release()
    {
        // The writer holds all of it.
    }

    public (long Fragments, long Bytes, TimeSpan OldestAge) Backlog() => (Waiting.Count, 0, TimeSpan.Zero);
}
