using System.IO.Compression;
using Weir.Node.Deliver.Destinations;
using Weir.Protocol.Collections;
using Weir.Protocol.Otlp;
using Weir.Routing.Delivery.Pushing;
using Weir.Routing.Foundation.Ports;

namespace Weir.Node.Deliver.Otlp;

/// <summary>Parses the response message of an OTLP endpoint, over HTTP or gRPC.</summary>
internal static class OtlpAnswer
{
    /// <summary>The result for a success response that cannot be parsed. It counts as a partial success, because it may
    /// report rejected records.</summary>
    public static PushAnswer Unreadable { get; } = new(
        PushOutcome.Answered, OtlpAnswers.PartialSuccess, default, "invalid response: some data may be rejected");

    /// <summary>Extracts the rejected records or the warning from a success response.</summary>
    /// <returns>Null if all records were accepted without a warning.</returns>
    public static PushAnswer? FindRejected(ReadOnlySpan<byte> message)
    {
        // An unparsable response may be a partial success only if it begins with the tag of field 1 (0x0a). Some
        // receivers send plain text instead of a message.
        if (!ExportResponse.TryRead(message, out var answer)) return message[0] == 0x0a ? Unreadable : null;
        if (answer.Rejected > 0)
        {
            return new(PushOutcome.Answered, OtlpAnswers.PartialSuccess, default,
                LokiServer.Cut($"{answer.Rejected} were rejected: {answer.Message}"));
        }

        return string.IsNullOrWhiteSpace(answer.Message)
            ? null : new(PushOutcome.Answered, 200, default, LokiServer.Cut(answer.Message)) { IsWarning = true };
    }

    /// <returns>The start of the decompressed message, up to the size limit for responses. Null if the data is corrupt
    /// or the encoding is unknown.</returns>
    public static byte[]? Decompress(byte[] packed, string encoding)
    {
        if (encoding is not ("gzip" or "deflate")) return null;
        using Stream stream = encoding == "gzip"
            ? new GZipStream(new MemoryStream(packed), CompressionMode.Decompress)
            : new ZLibStream(new MemoryStream(packed), CompressionMode.Decompress);
        // pooled, because grpc-go compresses every response
        var message = BufferPool.Rent(PushExchange.AnswerBytesMax);
        try
        {
            return message[..stream.ReadAtLeast(message, message.Length, throwOnEndOfStream: false)];
        }
        catch (InvalidDataException)
        {
            return null;
        }
        finally
        {
            BufferPool.Return(message);
        }
    }
}
