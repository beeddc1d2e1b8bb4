using System.IO.Compression;
using System.IO.Pipelines;

namespace Weir.Node.OperatingSystem.Http.Server;

/// <summary>Reads the body of a push, and decompresses gzip or deflate.</summary>
internal static class PushReader
{
    /// <summary>The initial buffer size. It does not follow <c>Content-Length</c>, because a client can claim any
    /// length at no cost.</summary>
    private const int BufferMin = 16 * 1024;

    /// <summary>The factor by which a body's size is reserved. It briefly exists twice in memory: when its buffer
    /// grows, and when it is decoded.</summary>
    private const int Copies = 2;

    /// <param name="bytesMax">The size limit of the body, after gzip or deflate is decompressed.</param>
    /// <param name="share">The share in which the body's memory is reserved before it is allocated.</param>
    /// <exception cref="PushException">The body is too large, or its compression is unsupported or invalid.</exception>
    /// <exception cref="PushesBusyException">Other pushes hold too much.</exception>
    /// <exception cref="PushTooLargeException">The heap cannot hold the body.</exception>
    public static async Task<ReadOnlyMemory<byte>> ReadAsync(
        HttpContext context, long bytesMax, PushShare share, CancellationToken cancel)
    {
        var encoding = context.Request.Headers.ContentEncoding.ToString();
        await using var source = encoding switch
        {
            "" or "snappy" => context.Request.Body,
            "gzip" => new GZipStream(context.Request.Body, CompressionMode.Decompress, leaveOpen: true),
            "deflate" => await OpenDeflateAsync(context.Request.BodyReader, cancel),
            _ => throw new PushException($"Content-Encoding {encoding} is not supported: use gzip, deflate or none"),
        };
        var expected = source == context.Request.Body ? context.Request.ContentLength ?? bytesMax : bytesMax;
        if (context.Request.ContentLength is { } declared && declared <= bytesMax) share.Expect(declared * Copies);
        byte[] body = [];
        var used = 0;
        try
        {
            while (true)
            {
                if (used > bytesMax)
                    throw new PushException($"the push is larger than {bytesMax} bytes") { IsTooLarge = true };
                if (used == body.Length) Grow(ref body, Math.Min(expected, bytesMax), share);
                var read = await source.ReadAsync(body.AsMemory(used), cancel);
                if (read == 0) break;
                used += read;
            }

            share.Hold(body.Length);
            return body.AsMemory(0, used);
        }
        catch (InvalidDataException malformed)
        {
            throw new PushException($"the body is not valid {encoding}: {malformed.Message}");
        }
    }

    /// <summary>HTTP defines <c>deflate</c> as the zlib format, but Loki and Alloy read raw DEFLATE, so clients send
    /// both.</summary>
    private static async Task<Stream> OpenDeflateAsync(PipeReader body, CancellationToken cancel)
    {
        var head = (await body.ReadAtLeastAsync(1, cancel)).Buffer;
        // A zlib header starts with the method 8 in its low bits. In raw DEFLATE, those would be a stored block with a
        // padding bit set, which no compressor writes.
        var isZlib = !head.IsEmpty && (head.FirstSpan[0] & 0x0f) == 8;
        body.AdvanceTo(head.Start);
        var packed = body.AsStream(leaveOpen: true);
        return isZlib
            ? new ZLibStream(packed, CompressionMode.Decompress)
            : new DeflateStream(packed, CompressionMode.Decompress);
    }

    /// <summary>Doubles the buffer, up to one byte more than the limit, so that an oversized body is
    /// detected.</summary>
    private static void Grow(ref byte[] body, long bytesMax, PushShare share)
    {
        var bytes = (int)Math.Min(Math.Max(body.Length * 2L, BufferMin), bytesMax + 1);
        // The last step takes what the heap has, so that doubling does not reject a body that fits.
        var bytesLeft = share.BytesMax / Copies;
        if (body.Length < bytesLeft) bytes = (int)Math.Min(bytes, bytesLeft);
        share.Hold((long)bytes * Copies);
        Array.Resize(ref body, bytes);
    }
}
