using Weir.Routing.Delivery.Pushing.Answers;
using Weir.Routing.Delivery.Pushing.Bodies;
using Weir.Routing.Foundation.Ports;

namespace Weir.Routing.Delivery.Pushing.Pushes;

/// <summary>How a backend's 500 is handled if it may be about single entries or streams.</summary>
internal enum ServerErrorRule : byte
{
    /// <summary>The request is retried as in any outage.</summary>
    Retry,

    /// <summary>The request is retried whole, because storing some of its newer entries would put the older ones out of
    /// order. Failing streams are set aside.</summary>
    RetryInOrder,

    /// <summary>The retries end with <see cref="Verdict.Stuck"/>, and the backend searches the request for the entries
    /// that cause the 500.</summary>
    Search,
}

/// <summary>The rules of one kind of server: how requests are composed, and what their answers mean. Each lane has its
/// own instance, and calls it from one task at a time.</summary>
internal interface IBackend
{
    /// <summary>Queries the endpoint for stored entries; null if the backend does not support that.</summary>
    ILookup? Lookup => null;

    ServerErrorRule ServerErrors => ServerErrorRule.Retry;

    /// <summary>The age from which the endpoint may reject entries as too far behind, so that each stream with such
    /// entries needs its own request; null if age does not matter.</summary>
    TimeSpan? LateAfter => null;

    /// <param name="fragments">The fragments of the push. They are valid until the push ends.</param>
    void BeginPush(List<Fragment> fragments)
    {
    }

    /// <returns>Requests with the same entries. Those with a common stream are sent in this order.</returns>
    List<PushRequest> Compose(List<Fragment> fragments, Doubt doubt);

    Decision Decide(in PushAnswer answer);

    /// <summary>Finds out what became of each entry of an answered part, with further requests if necessary.</summary>
    ValueTask<Conclusion> ConcludeAsync(PushPart part, Settlement settled, CancellationToken cancel);

    /// <summary>Whether the request would be composed differently now.</summary>
    bool IsStale(PushRequest request) => false;

    /// <summary>Counts requests that will be sent together against the backend's limits.</summary>
    /// <returns>The time to wait before the requests may be sent.</returns>
    TimeSpan Reserve(IReadOnlyList<PushPart> parts) => TimeSpan.Zero;

    /// <summary>Whether <see cref="SendApartAsync"/> should get the part instead of a plain attempt.</summary>
    bool ExpectsRejection(PushPart part) => false;

    /// <summary>Sends the entries that are likely to be rejected apart from the others.</summary>
    /// <returns>Null, with nothing sent, if no entry is likely to be rejected.</returns>
    ValueTask<Conclusion?> SendApartAsync(PushPart part, CancellationToken cancel) => default;

    /// <summary>Joins requests that keep getting a 500, so that one search for the cause covers them all.</summary>
    PushRequest Join(IReadOnlyList<PushRequest> requests) =>
        new([.. requests.SelectMany(request => request.Fragments)]);

    /// <summary>Inspects each response before it is classified. The backend can update its state and amend the
    /// response.</summary>
    PushAnswer Review(PushBody body, PushAnswer answer) => answer;

    void NoteAccepted(PushBody body, in Settlement settled)
    {
    }

    /// <summary>Whether a rejection shows that the endpoint has stored a later entry of the stream.</summary>
    bool IsOvertaken(in Settlement settled) => false;

    /// <summary>Adds the outcomes that depend on the whole push to the result. It is also called when the push is
    /// stopped.</summary>
    void ConcludePush(PushResult result)
    {
    }

    /// <returns>The wait before the next push.</returns>
    TimeSpan EndPush(PushResult result) => TimeSpan.Zero;
}
