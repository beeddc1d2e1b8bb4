using Weir.Routing.Delivery.Pushing.Bodies;
using Weir.Routing.Foundation.Ports;

namespace Weir.Routing.Delivery.Pushing.Backends.Loki;

/// <summary>The last small pushes that Loki accepted. The last line of a stream can be sent again to test whether Loki
/// still accepts that stream. A large push usually has enough lines of its own to test with.</summary>
internal sealed class LastAccepted(EntryDecoder decode)
{
    /// <summary>The most compressed bytes that each active lane keeps.</summary>
    private const int BytesMax = 4096;

    private readonly Queue<(int Bytes, FragmentFacts Facts)> _pushes = new();

    // The bodies, oldest first. An array for each push would live long enough to be promoted, and fill the old
    // generations of a node with many tenants.
    private readonly List<byte> _bodies = [];

    public void Keep(PushBody push)
    {
        var bytes = push.Bytes;
        if (bytes > BytesMax) return;
        while (_bodies.Count + bytes > BytesMax) _bodies.RemoveRange(0, _pushes.Dequeue().Bytes);
        var needed = _bodies.Count + bytes;
        if (needed > _bodies.Capacity) _bodies.Capacity = Math.Min(2 * needed, BytesMax);
        foreach (var piece in push.Pieces) _bodies.AddRange(piece.Span);
        _pushes.Enqueue((bytes, push.Facts));
    }

    /// <summary>Decodes the lines of these pushes, in the order in which they were accepted.</summary>
    public PushEntries? Decode()
    {
        var bodies = _bodies.ToArray(); // a copy, because the entries can outlive the next push
        var fragments = new List<Fragment>(_pushes.Count);
        var start = 0;
        foreach (var (bytes, facts) in _pushes)
        {
            fragments.Add(new Fragment(default, [], facts, bodies.AsMemory(start, bytes)));
            start += bytes;
        }

        return decode(fragments);
    }
}
