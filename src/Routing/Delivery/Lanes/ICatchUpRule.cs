using Weir.Routing.Foundation.Ports;

namespace Weir.Routing.Delivery.Lanes;

/// <summary>A runner's rule for the fragments that it takes in larger amounts than usual.</summary>
internal interface ICatchUpRule
{
    bool AppliesTo(in FragmentFacts fragment);

    /// <summary>Called before a take that begins with such a fragment. It may wait for more of them to
    /// arrive.</summary>
    ValueTask GatherAsync(FragmentFacts first, CancellationToken cancel);
}
