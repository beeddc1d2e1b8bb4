using System.IO.Compression;
using Weir.Protocol.Snappy;
using ZstdSharp;

namespace Weir.Node.Collect.OpenTelemetry.Receiving;

/// <summary>Decompresses request bodies in the supported content encodings.</summary>
internal static class BodyEncoding
{
    /// <summary>The supported encodings, as they are listed in response headers.</summary>
    public const string Supported = "gzip, deflate, snappy, zstd";

    public const string Zstd = "zstd";

    private const string Snappy = "snappy";

    /// <summary>Whether the whole body is read first and then decompressed as one block, instead of as a stream. That
    /// needs no memory besides the input and the output. A streaming decoder also needs a history buffer, whose size
    /// the sender chooses and could make arbitrarily large.</summary>
    public static bool IsBlock(string encoding) => encoding is Snappy or "x-snappy-framed" or Zstd;

    /// <summary>Returns the canonical name of an encoding, or "" for uncompressed.</summary>
    public static string NameOf(string encoding) => encoding switch
    {
        "identity" or "none" => "",
        "zlib" => "deflate",
        "x-snappy-framed" => Snappy,
        _ => encoding,
    };

    /// <summary>Wraps the body in a decompressing stream. For a block encoding, it returns the source
    /// unchanged.</summary>
    /// <param name="encoding">The encoding that the request declares, or "" for none.</param>
    /// <exception cref="UnknownEncodingException">The encoding is not supported.</exception>
    public static Stream Open(Stream source, string encoding) => encoding switch
    {
        "" or "identity" or "none" => source,
        "gzip" => new GZipStream(source, CompressionMode.Decompress, leaveOpen: true),
        "deflate" or "zlib" => new ZLibStream(source, CompressionMode.Decompress, leaveOpen: true),
        _ => IsBlock(encoding) ? source : throw new UnknownEncodingException(encoding),
    };

    /// <summary>Returns an upper bound for the decompressed size of a block.</summary>
    /// <exception cref="InvalidDataException">The block is malformed.</exception>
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

    /// <returns>False if the output of a zstd block does not fit into <paramref name="room"/>.</returns>
    /// <exception cref="InvalidDataException">The block is malformed.</exception>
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

/// <summary>A request has a content encoding that the listener does not support.</summary>
internal sealed class UnknownEncodingException(string encoding)
    : Exception($"the encoding {encoding} is not supported: use one of {BodyEncoding.Supported}, or none");
