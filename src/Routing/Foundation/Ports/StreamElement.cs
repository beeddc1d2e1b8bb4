using Weir.Protocol.Batches;
using Weir.Protocol.Checksums;
using Weir.Protocol.Loki;

namespace Weir.Routing.Foundation.Ports;

/// <summary>One element of the <c>streams</c> field of a Loki push. A stream can have several.</summary>
/// <param name="Stream">The <see cref="Hash"/> of its labels.</param>
/// <param name="Bytes">The size of its encoded entries, which is a little more than Loki counts against its rate
/// limits.</param>
internal readonly record struct StreamElement(int Stream, int Bytes)
{
    /// <summary>Whether Loki cannot parse the labels, and rejects any request with this element as a whole.</summary>
    public bool IsUnparsable { get; private init; }

    public static StreamElement Create(ReadOnlySpan<byte> labels, int bytes) =>
        new(Hash(labels), bytes) { IsUnparsable = !LabelText.IsParsableByLoki(labels) };

    public static int Hash(ReadOnlySpan<byte> labels) => (int)Crc32C.Of(labels);

    /// <summary>Lists the elements of an uncompressed request, without reading their entries.</summary>
    public static StreamElement[] List(ReadOnlySpan<byte> request)
    {
        var elements = new List<StreamElement>();
        for (var streams = new PushRequestStreams(request); streams.Read();)
            elements.Add(Create(streams.Labels, streams.Whole.Length - streams.Labels.Length));
        return [.. elements];
    }
}
