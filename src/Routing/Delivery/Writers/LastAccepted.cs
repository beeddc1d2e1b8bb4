using Weir.Protocol.Fragments;
using Weir.Routing.Delivery.Fragments;
using Weir.Routing.Foundation.Ports;

namespace Weir.Routing.Delivery.Writers;

/// <summary>The last small push that an endpoint accepted. Its last entry can be sent again to see whether the endpoint
/// still takes anything. A lane with large pushes has enough other entries to try.</summary>
internal sealed class LastAccepted(FragmentKind kind, SnappyEncoders encoders)
{
    /// <summary>Compressed. Each lane that is in use holds up to this much.</summary>
    private const int BytesMax = 4096;

    private byte[] _body = [];
    private int _length;
    private FragmentFacts _facts;

    public void Keep(PushBody push)
    {
        var bytes = push.Bytes;
        if (bytes > BytesMax) return;
        if (_body.Length < bytes) _body = new byte[bytes];
        (_length, _facts) = (0, push.Facts);
        foreach (var piece in push.Pieces)
        {
            piece.CopyTo(_body.AsMemory(_length));
            _length += piece.Length;
        }
    }

    /// <returns>A push of its last entry; null when there is none.</returns>
    public PushBody? GetLastEntry() => _length > 0
        && PushEntries.Read(kind, [new Fragment(default, [], _facts, _body.AsMemory(0, _length))], encoders)
            is { All: [.., var last] } entries
        ? entries.Slice([last]) : null;
}
