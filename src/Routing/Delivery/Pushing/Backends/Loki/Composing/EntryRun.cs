using Weir.Protocol.Loki;
using Weir.Protocol.Protobuf;
using Weir.Routing.Foundation.Ports;

namespace Weir.Routing.Delivery.Pushing.Backends.Loki.Composing;

/// <summary>Consecutive entries of one element of a push's <c>streams</c> field, in ascending time, that come from the
/// same queued fragment. Requests are composed of such runs, so that nothing is allocated per line.</summary>
/// <param name="request">The decoded fragment, which a <see cref="FragmentCutter"/> owns.</param>
/// <param name="start">The offset of the first entry's content, after its tag and length.</param>
internal sealed class EntryRun(byte[] request, int start, int firstLength)
{
    private int _end = start + firstLength;

    public required ReadOnlyMemory<byte> Labels { get; set; }

    /// <summary>The hash of the stream's original labels.</summary>
    public required int Stream { get; init; }

    public required Fragment Origin { get; init; }

    /// <summary>The index of the run's first entry in <see cref="Origin"/>.</summary>
    public required int First { get; init; }

    public required long Oldest { get; init; }

    public required long Newest { get; set; }

    public required int LineBytes { get; set; }

    public int Entries { get; private set; } = 1;

    public int Bytes => FieldWriter.Bytes(firstLength) + Rest.Length;

    private ReadOnlySpan<byte> Rest => request.AsSpan((start + firstLength).._end);

    /// <summary>Adds the reader's current entry if it directly follows the run. Any other protobuf field between the
    /// two ends the run. Runs are copied as bytes into stream elements that several hosts can share, so one host's
    /// field could otherwise change the labels of another host's lines.</summary>
    public bool TryAdd(in PushRequestReader reader, int contentStart, int bytesMax)
    {
        var length = reader.EntryContent.Length;
        var end = contentStart + length;
        if (end - _end != FieldWriter.Bytes(length) || end - start > bytesMax) return false;
        if (reader.Timestamp < Newest) return false;
        _end = end;
        Newest = reader.Timestamp;
        LineBytes += reader.Line.Length;
        Entries++;
        return true;
    }

    /// <returns>The number of bytes written, which is <see cref="Bytes"/>.</returns>
    public int Write(Span<byte> destination)
    {
        var first = FieldWriter.Write(destination, PushRequestWriter.EntriesField, request.AsSpan(start, firstLength));
        Rest.CopyTo(destination[first..]);
        return first + Rest.Length;
    }
}
