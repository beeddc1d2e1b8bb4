using System.Buffers;
using System.IO.Compression;
using Weir.Protocol.Otlp;
using Weir.Protocol.Snappy;
using Weir.Routing.Delivery.Destinations;

namespace Weir.Node.OpenTelemetry.Exporting;

/// <summary>Packs what waits in the spool as an endpoint of OTLP takes it: what is stored is a Snappy block.</summary>
internal static class OtlpBody
{
    /// <summary>Of gzip or deflate, with what stands behind the data.</summary>
    private const int HeaderBytesMax = 64;

    private static readonly byte[] EmptyGzip = Convert.FromHexString("1f8b08000000000000ff03000000000000000000");
    private static readonly byte[] EmptyZlib = Convert.FromHexString("789c030000000001");

    /// <summary>The header that names it; "" for none.</summary>
    public static string EncodingOf(OtlpCompression compression) => compression switch
    {
        OtlpCompression.None or OtlpCompression.Empty => "",
        OtlpCompression.Zlib or OtlpCompression.Deflate => "deflate",
        _ => "gzip",
    };

    /// <param name="pieces">A Snappy block, as the spool has it.</param>
    /// <param name="isFramed">With the head that gRPC has before a message.</param>
    /// <returns>In memory of the shared pool, which the caller gives back. Null: the block is damaged.</returns>
    public static ArraySegment<byte>? Unpack(
        IReadOnlyList<ReadOnlyMemory<byte>> pieces, OtlpCompression compression, bool isFramed)
    {
        var block = pieces.Count == 1 ? pieces[0] : Join(pieces);
        if (!SnappyDecoder.TryGetUncompressedLength(block.Span, out var length)) return null;
        var head = isFramed ? GrpcFrame.HeaderBytes : 0;
        var request = ArrayPool<byte>.Shared.Rent(head + length);
        if (SnappyDecoder.TryDecompress(block.Span, request.AsSpan(head), out _))
            return Pack(new ArraySegment<byte>(request, 0, head + length), compression, isFramed);

        ArrayPool<byte>.Shared.Return(request);
        return null;
    }

    /// <param name="request">Uncompressed.</param>
    /// <inheritdoc cref="Unpack"/>
    public static ArraySegment<byte> Pack(
        IReadOnlyList<ReadOnlyMemory<byte>> request, OtlpCompression compression, bool isFramed)
    {
        var at = isFramed ? GrpcFrame.HeaderBytes : 0;
        var length = at + request.Sum(piece => piece.Length);
        var joined = ArrayPool<byte>.Shared.Rent(length);
        foreach (var piece in request)
        {
            piece.Span.CopyTo(joined.AsSpan(at));
            at += piece.Length;
        }

        return Pack(new ArraySegment<byte>(joined, 0, length), compression, isFramed);
    }

    /// <param name="request">In memory of the shared pool, behind room for its head.</param>
    private static ArraySegment<byte> Pack(ArraySegment<byte> request, OtlpCompression compression, bool isFramed)
    {
        var head = isFramed ? GrpcFrame.HeaderBytes : 0;
        var encoding = EncodingOf(compression);
        var packed = request;
        if (encoding.Length > 0)
        {
            packed = Compress(request[head..], encoding, head);
            ArrayPool<byte>.Shared.Return(request.Array!);
        }

        if (isFramed) new GrpcFrame(encoding.Length > 0, (uint)(packed.Count - head)).Write(packed);
        return packed;
    }

    private static ArraySegment<byte> Compress(ArraySegment<byte> request, string encoding, int head)
    {
        // What does not compress grows by an eighth at the most, where each byte takes nine bits.
        var packed = ArrayPool<byte>.Shared.Rent(head + request.Count + request.Count / 8 + HeaderBytesMax);
        var target = new MemoryStream(packed) { Position = head };
        using (var stream = Open(target, encoding)) stream.Write(request);
        // The runtime writes nothing for no input, which Go's servers cannot decompress.
        if (target.Position == head) target.Write(encoding == "gzip" ? EmptyGzip : EmptyZlib);
        return new ArraySegment<byte>(packed, 0, (int)target.Position);
    }

    // The fastest level: the next one takes twice the time for a tenth of the bytes.
    private static Stream Open(Stream packed, string encoding) => encoding == "gzip"
        ? new GZipStream(packed, CompressionLevel.Fastest, leaveOpen: true)
        : new ZLibStream(packed, CompressionLevel.Fastest, leaveOpen: true);

    private static ReadOnlyMemory<byte> Join(IReadOnlyList<ReadOnlyMemory<byte>> pieces)
    {
        var joined = new ArrayBufferWriter<byte>(pieces.Sum(piece => piece.Length));
        foreach (var piece in pieces) joined.Write(piece.Span);
        return joined.WrittenMemory;
    }
}
