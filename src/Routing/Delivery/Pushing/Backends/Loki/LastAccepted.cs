using Weir.Routing.Delivery.Pushing.Bodies;
using Weir.Routing.Foundation.Ports;

namespace Weir.Routing.Delivery.Pushing.Backends.Loki;

/// <summary>The last small pushes that Loki accepted. The last line of a stream can be sent again to test whether Loki
/// still accepts that stream. A large push usually has enough lines of its own to test with.</summary>
internal sealed class LastAccepted(EntryDecoder decode)
{
    /// <summary>The most compressed bytes that each active lane keeps.</summary>
    private const int BytesMax = 4096;

    private readonly Queue<(byte[] Body, FragmentFacts Facts)> _pushes = new();
    private int _bytes;

    public void Keep(PushBody push)
    {
        var bytes = push.Bytes;
        if (bytes > BytesMax) return;
        while (_bytes + bytes > BytesMax) _bytes -= _pushes.Dequeue().Body.Length;
        var (body, length) = (new byte[bytes], 0);
        foreach (var piece in push.Pieces)
        {
            piece.CopyTo(body.AsMemory(length));
            length += piece.Length;
        }

        _pushes.Enqueue((body, push.Facts));
        _bytes += bytes;
    }

    /// <summary>Decodes the lines of these pushes, in the order in which they were accepted.</summary>
    public PushEntries? Decode() =>
        decode([.. _pushes.Select(push => new Fragment(default, [], push.Facts, push.Body))]);
}
