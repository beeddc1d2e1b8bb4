using System.IO.Compression;
using Weir.Protocol.Snappy;
using ZstdSharp;

namespace Weir.Node.OpenTelemetry.Receiving;

/// <summary>What the body of a request may be packed in.</summary>
internal static class BodyEncoding
{
    /// <summary>As HTTP and gRPC list them for a sender.</summary>
    public const string Supported = "gzip, deflate, snappy, zstd";

    public const string Zstd = "zstd";

    private const string Snappy = "snappy";

    /// <summary>Whether a body has to be there as a whole before it is unpacked. So it needs no window beside what it
    /// unpacks to, which a sender could make as large as it likes.</summary>
    public static bool IsBlock(string encoding) => encoding is Snappy or "x-snappy-framed" or Zstd;

    /// <summary>The same for all names of an encoding.</summary>
    public static string NameOf(string encoding) => encoding switch
    {
        "identity" or "none" => "",
        "zlib" => "deflate",
        "x-snappy-framed" => Snappy,
        _ => encoding,
    };

    /// <summary>Unpacks while it reads, except for blocks.</summary>
    /// <param name="encoding">As the request names it; "" for none.</param>
    /// <exception cref="UnknownEncodingException">It is none of these.</exception>
    public static Stream Open(Stream source, string encoding) => encoding switch
    {
        "" or "identity" or "none" => source,
        "gzip" => new GZipStream(source, CompressionMode.Decompress, leaveOpen: true),
        "deflate" or "zlib" => new ZLibStream(source, CompressionMode.Decompress, leaveOpen: true),
        _ => IsBlock(encoding) ? source : throw new UnknownEncodingException(encoding),
    };

    /// <summary>Room that a block needs at the most.</summary>
    /// <exception cref="InvalidDataException">It is malformed.</exception>
    public static long RoomFor(string encoding, ReadOnlySpan<byte> block)
    {
        if (encoding == Zstd)
        {
            try
            {
                return (long)Math.Min(Decompressor.GetDecompressedSize(block), long.MaxValue);
            }
            catch (ZstdException malformed)
            {
                throw new InvalidDataException(malformed.Message);
            }
        }

        if (SnappyFrames.IsStream(block))
            return SnappyFrames.TryGetUncompressedLength(block, out var all) ? all : throw Malformed();
        return SnappyDecoder.TryGetUncompressedLength(block, out var length) ? length : throw Malformed();
    }

    /// <returns>False: there is too little room for what a block of zstd holds.</returns>
    /// <exception cref="InvalidDataException">It is malformed.</exception>
    public static bool TryUnpack(string encoding, ReadOnlySpan<byte> block, Span<byte> room, out int written)
    {
        if (encoding != Zstd)
        {
            return (SnappyFrames.IsStream(block) ? SnappyFrames.TryDecompress(block, room, out written)
                : SnappyDecoder.TryDecompress(block, room, out written)) ? true : throw Malformed();
        }

        using var zstd = new Decompressor();
        try
        {
            return zstd.TryUnwrap(block, room, out written);
        }
        catch (ZstdException malformed)
        {
            throw new InvalidDataException(malformed.Message);
        }
    }

    private static InvalidDataException Malformed() => new("invalid block or checksum");
}

/// <summary>A request is packed in what the listener does not read.</summary>
internal sealed class UnknownEncodingException(string encoding)
    : Exception($"the encoding {encoding} is not supported: use one of {BodyEncoding.Supported}, or none");
