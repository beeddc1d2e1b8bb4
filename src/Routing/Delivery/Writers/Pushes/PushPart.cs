using Weir.Routing.Delivery.Writers.Answers;
using Weir.Routing.Delivery.Writers.Bodies;
using Weir.Routing.Foundation.Ports;

namespace Weir.Routing.Delivery.Writers.Pushes;

/// <summary>Whether an earlier attempt may have stored the entries of a part.</summary>
internal enum Doubt : byte
{
    None,

    /// <summary>A query has not found them, which proves nothing about entries that are not visible yet.</summary>
    NotFound,

    /// <summary>The endpoint has not been asked yet.</summary>
    Open,

    /// <summary>The endpoint was asked, and did not tell.</summary>
    Unresolved,
}

/// <summary>A settled part leaves its push, and its entries are stored, unverified or rejected.</summary>
internal enum PartState : byte
{
    /// <summary>It waits for its turn, or for its next attempt.</summary>
    Queued,

    /// <summary>A request with it has left, and its answer is not evaluated yet.</summary>
    Sent,

    /// <summary>The backend finds out what became of each entry.</summary>
    Searching,

    /// <summary>It, or an earlier part with one of its streams, keeps getting a 500. The others go first.</summary>
    Postponed,
}

/// <summary>One request, as a backend has composed it.</summary>
/// <param name="fragments">Joined, they are the body.</param>
internal class PushRequest(List<Fragment> fragments)
{
    public List<Fragment> Fragments => fragments;

    /// <summary>Uncompressed.</summary>
    public int Bytes { get; } = fragments.Sum(fragment => fragment.Facts.UncompressedLength);

    /// <summary>Hashes of its streams. Requests without a common one can be sent at the same time. A request without
    /// any is sent alone.</summary>
    public virtual IEnumerable<int> OrderKeys => [];

    /// <summary>The endpoint may reject a repeat of it although it has the entries, so its push saves its progress.
    /// </summary>
    public virtual bool IsRepeatHarmful => false;

    /// <summary>Doubt about it is costly, so an empty request tests an endpoint that may be down first.</summary>
    public bool AvoidsDoubt { get; set; }
}

/// <summary>A request of a push about which the endpoint has not decided yet.</summary>
internal sealed class PushPart(PushRequest request, Doubt doubt)
{
    public PushRequest Request => request;

    public PartState State { get; set; }

    public Doubt Doubt { get; set; } = doubt;

    public RetryPolicy Retry { get; set; } = RetryPolicy.Usual;

    /// <summary>An earlier push may have sent its entries, and later ones too.</summary>
    public bool IsRetaken { get; init; }

    public PushBody CreateBody() => PushBody.Join(request.Fragments, isInDoubt: Doubt == Doubt.Open);

    /// <summary>The doubt after the attempts that ended with a settlement.</summary>
    public static Doubt Combine(Doubt before, in Settlement settled)
    {
        if (settled.IsInDoubt) return Doubt.Open;
        return settled.WasInDoubt ? Doubt.NotFound : before;
    }
}
