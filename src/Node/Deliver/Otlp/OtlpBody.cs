using System.Buffers;
using System.IO.Compression;
using Weir.Protocol.Collections;
using Weir.Protocol.Otlp;
using Weir.Protocol.Snappy;
using Weir.Routing.Delivery.Destinations;

namespace Weir.Node.Deliver.Otlp;

/// <summary>Builds the body of an OTLP request with the endpoint's compression, from plain bytes or from the spool's
/// Snappy block.</summary>
internal static class OtlpBody
{
    /// <summary>The room for the header and trailer of gzip or zlib.</summary>
    private const int HeaderBytesMax = 64;

    private static readonly byte[] EmptyGzip = Convert.FromHexString("1f8b08000000000000ff03000000000000000000");
    private static readonly byte[] EmptyZlib = Convert.FromHexString("789c030000000001");

    /// <summary>Returns the <c>Content-Encoding</c> for a compression, or "" if it is uncompressed.</summary>
    public static string EncodingOf(OtlpCompression compression) => compression switch
    {
        OtlpCompression.None or OtlpCompression.Empty => "",
        OtlpCompression.Zlib or OtlpCompression.Deflate => "deflate",
        _ => "gzip",
    };

    /// <param name="pieces">The pieces of a Snappy block from the spool.</param>
    /// <param name="isFramed">Whether to prepend a gRPC message header.</param>
    /// <returns>The body in an array from the shared pool, which the caller must return. Null if the block is
    /// corrupt.</returns>
    public static ArraySegment<byte>? Unpack(
        IReadOnlyList<ReadOnlyMemory<byte>> pieces, OtlpCompression compression, bool isFramed)
    {
        var block = pieces.Count == 1 ? pieces[0] : Join(pieces);
        if (!SnappyDecoder.TryGetUncompressedLength(block.Span, out var length)) return null;
        var head = isFramed ? GrpcFrame.HeaderBytes : 0;
        var request = BufferPool.Rent(head + length);
        if (SnappyDecoder.TryDecompress(block.Span, request.AsSpan(head), out _))
            return Pack(new ArraySegment<byte>(request, 0, head + length), compression, isFramed);

        BufferPool.Return(request);
        return null;
    }

    /// <summary>Joins the pieces of a request, and applies the compression.</summary>
    /// <param name="request">The pieces of the uncompressed request.</param>
    /// <param name="isFramed">Whether to prepend a gRPC message header.</param>
    /// <returns>The body in an array from the shared pool, which the caller must return.</returns>
    public static ArraySegment<byte> Pack(
        IReadOnlyList<ReadOnlyMemory<byte>> request, OtlpCompression compression, bool isFramed)
    {
        var at = isFramed ? GrpcFrame.HeaderBytes : 0;
        var length = at + request.Sum(piece => piece.Length);
        var joined = BufferPool.Rent(length);
        foreach (var piece in request)
        {
            piece.Span.CopyTo(joined.AsSpan(at));
            at += piece.Length;
        }

        return Pack(new ArraySegment<byte>(joined, 0, length), compression, isFramed);
    }

    /// <param name="request">The request in an array from the shared pool, after the room for its gRPC header if it is
    /// framed.</param>
    private static ArraySegment<byte> Pack(ArraySegment<byte> request, OtlpCompression compression, bool isFramed)
    {
        var head = isFramed ? GrpcFrame.HeaderBytes : 0;
        var encoding = EncodingOf(compression);
        var packed = request;
        if (encoding.Length > 0)
        {
            packed = Compress(request[head..], encoding, head);
            BufferPool.Return(request.Array!);
        }

        if (isFramed) new GrpcFrame(encoding.Length > 0, (uint)(packed.Count - head)).Write(packed);
        return packed;
    }

    private static ArraySegment<byte> Compress(ArraySegment<byte> request, string encoding, int head)
    {
        // Incompressible data grows by at most an eighth, when each byte takes nine bits.
        var packed = BufferPool.Rent(head + request.Count + request.Count / 8 + HeaderBytesMax);
        var target = new MemoryStream(packed) { Position = head };
        using (var stream = Open(target, encoding)) stream.Write(request);
        // For empty input, .NET's compressor writes no bytes, which Go servers cannot decompress. Write a valid empty
        // stream instead.
        if (target.Position == head) target.Write(encoding == "gzip" ? EmptyGzip : EmptyZlib);
        return new ArraySegment<byte>(packed, 0, (int)target.Position);
    }

    // The fastest level is used, because the next one takes twice as long to save a tenth of the bytes.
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
