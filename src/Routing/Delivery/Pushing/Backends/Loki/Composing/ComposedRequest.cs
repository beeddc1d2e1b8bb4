using Weir.Routing.Delivery.Pushing.Pushes;
using Weir.Routing.Foundation.Ports;

namespace Weir.Routing.Delivery.Pushing.Backends.Loki.Composing;

/// <summary>One request of a push to Loki. It has several streams, or a single stream that Loki may reject as too old
/// or too fast.</summary>
internal sealed class ComposedRequest(List<Fragment> fragments, IReadOnlyList<PushedStream> streams)
    : PushRequest(fragments)
{
    public IReadOnlyList<PushedStream> Streams => streams;

    public override IEnumerable<int> OrderKeys => streams.Select(stream => stream.Hash);

    public override bool IsRepeatHarmful => Own?.IsLate == true;

    /// <summary>The request's only stream, if that has old timestamps or a high rate and is sent alone; null for a
    /// shared request.</summary>
    public PushedStream? Own { get; init; }

    /// <summary>Whether the request has only streams whose labels Loki cannot parse.</summary>
    public bool IsUnparsable { get; init; }

    /// <summary>The bytes of <see cref="Own"/> that this request carries.</summary>
    public int OwnBytes { get; init; }

    /// <summary>When the request's entries will be old enough for Loki to reject them, so that it must be composed
    /// again; null if that does not matter.</summary>
    public DateTimeOffset? LateAt { get; set; }

    /// <summary>The value of <see cref="EndpointKnowledge.RateLimits"/> when the request was composed; null if a new
    /// rate limit would not change the request.</summary>
    public int? RateLimits { get; set; }

    /// <summary>Whether the request has old lines that Loki certainly lacks, so that it is composed again once its
    /// stream goes to time shards in advance.</summary>
    public bool MayBeSharded { get; set; }

    /// <summary>When the request may be sent. Null until it is counted against the limits of its streams.</summary>
    public Departure? Departure { get; set; }

    public int GetBytes(PushedStream stream) => Own is null ? stream.Bytes : OwnBytes;
}
