using Weir.Protocol.Fragments;
using Weir.Protocol.Snappy;
using Weir.Routing.Foundation.Ports;

namespace Weir.Routing.Delivery.Lanes;

/// <summary>Finds the streams of a dead letter or a fragment, without reading its entries.</summary>
internal static class LetterStreams
{
    /// <inheritdoc cref="List(string, FragmentFacts, ReadOnlySpan{byte})"/>
    public static int[] List(DeadLetter letter) => List(letter.Lane.Destination, letter.Facts, letter.Body.Span);

    /// <returns>The <see cref="StreamElement.Hash"/> of each stream, the largest first. Samples, OTLP requests and
    /// malformed bodies count as the one stream 0.</returns>
    public static int[] List(string destination, FragmentFacts facts, ReadOnlySpan<byte> body)
    {
        if (FragmentKinds.Of(destination) != FragmentKind.LokiPush) return [0];
        var request = new byte[facts.UncompressedLength];
        if (!SnappyDecoder.TryDecompress(body, request, out var length)) return [0];

        int[] streams =
        [
            .. StreamElement.List(request.AsSpan(0, length)).GroupBy(element => element.Stream)
                .OrderByDescending(stream => stream.Sum(element => element.Bytes)).Select(stream => stream.Key),
        ];
        return streams.Length > 0 ? streams : [0];
    }
}
