using Weir.Routing.Delivery.Pushing.Answers;
using Weir.Routing.Delivery.Pushing.Bodies;
using Weir.Routing.Foundation.Ports;

namespace Weir.Routing.Delivery.Pushing.Pushes;

/// <summary>Whether an earlier attempt may have stored the entries of a part.</summary>
internal enum Doubt : byte
{
    None,

    /// <summary>A query has not found the entries, which proves nothing about entries that are not visible
    /// yet.</summary>
    NotFound,

    /// <summary>The entries may be stored, and the endpoint has not been queried yet.</summary>
    Open,

    /// <summary>The endpoint was queried, but the lookup gave no result.</summary>
    Unresolved,
}

/// <summary>The state of a part until it is settled. It then leaves its push, and its entries are stored, unverified or
/// rejected.</summary>
internal enum PartState : byte
{
    /// <summary>The part is waiting for its turn, or for its next attempt.</summary>
    Queued,

    /// <summary>The part has been sent, and its response is not evaluated yet.</summary>
    Sent,

    /// <summary>The backend is finding out the outcome of each entry.</summary>
    Searching,

    /// <summary>This part, or an earlier one with one of its streams, keeps getting a 500. The other parts are sent
    /// first.</summary>
    Postponed,
}

/// <summary>One request, as a backend has composed it.</summary>
/// <param name="fragments">The fragments that are joined to form the body.</param>
internal class PushRequest(List<Fragment> fragments)
{
    public List<Fragment> Fragments => fragments;

    /// <summary>The uncompressed size of the request.</summary>
    public int Bytes { get; } = fragments.Sum(fragment => fragment.Facts.UncompressedLength);

    /// <summary>The hashes of the request's streams. Requests without a common hash can be sent at the same time. A
    /// request without any hash is sent alone.</summary>
    public virtual IEnumerable<int> OrderKeys => [];

    /// <summary>Whether the endpoint may reject a repeat of this request although it has the entries. Its push then
    /// saves its progress.</summary>
    public virtual bool IsRepeatHarmful => false;

    /// <summary>Whether an unknown outcome of this request would be costly, so that an endpoint that may be down is
    /// first tested with an empty request.</summary>
    public bool AvoidsDoubt { get; set; }
}

/// <summary>A request of a push about which the endpoint has not decided yet.</summary>
internal sealed class PushPart(PushRequest request, Doubt doubt)
{
    public PushRequest Request => request;

    public PartState State { get; set; }

    public Doubt Doubt { get; set; } = doubt;

    public RetryPolicy Retry { get; set; } = RetryPolicy.Usual;

    /// <summary>Whether an earlier push may have sent this part's entries, and later ones too.</summary>
    public bool IsRetaken { get; init; }

    public PushBody CreateBody() => PushBody.Join(request.Fragments, isInDoubt: Doubt == Doubt.Open);

    /// <summary>Returns whether a part's entries may be stored, from the doubt before its latest attempts and the
    /// result of those attempts.</summary>
    public static Doubt Combine(Doubt before, in Settlement settled)
    {
        if (settled.IsInDoubt) return Doubt.Open;
        return settled.WasInDoubt ? Doubt.NotFound : before;
    }
}
