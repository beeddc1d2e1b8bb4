using Weir.Routing.Delivery.Writers.Pushes;
using Weir.Routing.Foundation.Ports;

namespace Weir.Routing.Delivery.Writers.Backends.Loki.Composing;

/// <summary>One request of a push to Loki: shared by several streams, or the own request of a stream at risk.</summary>
internal sealed class ComposedRequest(List<Fragment> fragments, IReadOnlyList<PushedStream> streams)
    : PushRequest(fragments)
{
    public IReadOnlyList<PushedStream> Streams => streams;

    public override IEnumerable<int> OrderKeys => streams.Select(stream => stream.Hash);

    public override bool IsRepeatHarmful => Own?.IsLate == true;

    /// <summary>The late or fast stream that is the request's only element; null for a shared request.</summary>
    public PushedStream? Own { get; init; }

    /// <summary>The bytes of <see cref="Own"/> that this request carries.</summary>
    public int OwnBytes { get; init; }

    /// <summary>When the entries that were fresh when the request was composed become late; null if that does not
    /// matter.</summary>
    public DateTimeOffset? LateAt { get; set; }

    /// <summary>The value of <see cref="EndpointKnowledge.RateLimits"/> when the request was composed; null if a new
    /// rate limit would not change the request.</summary>
    public int? RateLimits { get; set; }

    /// <summary>When the request may be sent. Null until it is counted against the limits of its streams.</summary>
    public Departure? Departure { get; set; }

    public int GetBytes(PushedStream stream) => Own is null ? stream.Bytes : OwnBytes;
}
