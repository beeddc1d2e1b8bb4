using Weir.Routing.Delivery.Writers.Answers;
using Weir.Routing.Delivery.Writers.Backends.Loki.Composing;
using Weir.Routing.Delivery.Writers.Bodies;

namespace Weir.Routing.Delivery.Writers.Backends.Loki;

/// <summary>Whether an earlier attempt may have stored the entries of a request.</summary>
internal enum Doubt : byte
{
    None,

    /// <summary>A query has not found them, which proves nothing about entries that are too old to be visible.
    /// </summary>
    NotFound,

    /// <summary>Loki has not been asked yet.</summary>
    Open,

    /// <summary>Loki was asked, and did not tell.</summary>
    Unresolved,
}

/// <summary>A request of the current push about which Loki has not decided yet.</summary>
internal sealed class PendingRequest(ComposedRequest composed)
{
    public ComposedRequest Composed => composed;

    public required Doubt Doubt { get; set; }

    /// <summary>Failed attempts with its entries, before they were composed again.</summary>
    public required int Failures { get; init; }

    /// <summary>When its entries that were fresh at its composition become late; null if that does not matter.
    /// </summary>
    public required DateTimeOffset? LateAt { get; init; }

    /// <summary><see cref="EndpointKnowledge.RateLimits"/> at its composition; null if it is paced already.</summary>
    public required int? RateLimits { get; init; }

    /// <summary>Null until it is counted against the limits of its streams.</summary>
    public Departure? Departure { get; set; }

    /// <summary>It, or an earlier request of its streams, keeps getting this 500. It waits for the search.</summary>
    public Settlement? Stuck { get; set; }

    public PushBody CreateBody() => PushBody.Join(composed.Fragments, isInDoubt: Doubt == Doubt.Open);

    /// <summary>The doubt after the attempts that ended with a settlement.</summary>
    public static Doubt Combine(Doubt before, in Settlement settled)
    {
        if (settled.IsInDoubt) return Doubt.Open;
        return settled.WasInDoubt ? Doubt.NotFound : before;
    }
}
