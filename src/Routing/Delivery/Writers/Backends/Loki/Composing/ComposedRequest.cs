using Weir.Routing.Foundation.Ports;

namespace Weir.Routing.Delivery.Writers.Backends.Loki.Composing;

/// <summary>One request of a push to Loki: shared by several streams, or the own request of a stream at risk.</summary>
/// <param name="Fragments">Joined, they are the body.</param>
internal sealed record ComposedRequest(List<Fragment> Fragments, IReadOnlyList<PushedStream> Streams)
{
    /// <summary>The late or fast stream that is its only element; null for a shared request.</summary>
    public PushedStream? Own { get; init; }

    /// <summary>The part of <see cref="Own"/> that it carries.</summary>
    public int OwnBytes { get; init; }

    /// <summary>The entries of late streams in a shared request. No answer proves them.</summary>
    public IReadOnlyList<EntryOrigin> Unproven { get; init; } = [];

    public int GetBytes(PushedStream stream) => Own is null ? stream.Bytes : OwnBytes;
}
