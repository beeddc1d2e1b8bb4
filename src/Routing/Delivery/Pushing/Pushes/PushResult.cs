using Weir.Routing.Delivery.Pushing.Bodies;
using Weir.Routing.Foundation.Ports;

namespace Weir.Routing.Delivery.Pushing.Pushes;

/// <summary>The settled entries of a push that are not proven stored.</summary>
internal sealed class PushResult
{
    public List<RejectedEntries> Rejected { get; } = [];

    public List<EntryOrigin> Unverified { get; } = [];

    /// <summary>Fragments that were older than the endpoint's age limit when they were about to be sent.</summary>
    public HashSet<Fragment> Expired { get; } = [];

    public void Add(Conclusion conclusion)
    {
        Rejected.AddRange(conclusion.Rejected);
        Unverified.AddRange(conclusion.Unverified);
    }
}
