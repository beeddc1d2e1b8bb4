using Weir.Routing.Delivery.Pushing.Answers;
using Weir.Routing.Delivery.Pushing.Bodies;

namespace Weir.Routing.Delivery.Pushing.Pushes;

/// <summary>The entries of a push that keep getting the same 500.</summary>
internal sealed record StuckPart(PushEntries Entries, int[] Places, Settlement Answer)
{
    /// <summary>Other entries of the push, which the endpoint has.</summary>
    public int[] Stored { get; init; } = [];

    /// <summary>Tests whether all entries of a stream fail, given that its oldest entry does.</summary>
    public Func<int[], ValueTask<bool>> FailsAsWholeAsync { get; init; } = _ => ValueTask.FromResult(true);

    /// <summary>Called with the entries of each test push that is accepted.</summary>
    public Action<int[]> Accepted { get; init; } = _ => { };
}
