using Weir.Protocol.Collections;
using Weir.Protocol.Fragments;
using Weir.Protocol.Snappy;
using Weir.Routing.Delivery.Pushing.Bodies;
using Weir.Routing.Foundation.Ports;

namespace Weir.Routing.Cluster.Writers;

/// <summary>Checks that a fragment is self-contained, because fragments of many hosts are concatenated without being
/// encoded again. A Snappy back-reference beyond the block's start would read another host's lines, and an overlong
/// protobuf field would swallow them.</summary>
internal static class FragmentCheck
{
    /// <returns>The defect; null if the fragment can safely be concatenated with others.</returns>
    public static string? FindFault(Fragment fragment)
    {
        var facts = fragment.Facts;
        if (!PushBody.IsWhole(fragment)) return "its length does not match the declared length";
        var buffer = BufferPool.Rent(facts.UncompressedLength + SnappyProbe.Bytes);
        try
        {
            var request = buffer.AsSpan(0, facts.UncompressedLength);
            if (!SnappyProbe.TryDecompress(fragment.Body, buffer.AsSpan(0, request.Length + SnappyProbe.Bytes)))
                return "it is not a self-contained Snappy block";
            var kind = FragmentKinds.Of(fragment.Key.Destination);
            if (!RequestParts.TryCount(kind, request, out _)) return "it is not a complete request";
            // Keep the stream elements, so that the push does not decode the fragment again.
            if (kind == FragmentKind.LokiPush) fragment.Elements = StreamElement.List(request);
            return null;
        }
        finally
        {
            BufferPool.Return(buffer);
        }
    }
}
