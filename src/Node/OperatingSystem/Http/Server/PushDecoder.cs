using System.Buffers;
using System.Text;
using Weir.Protocol.Batches;
using Weir.Protocol.Collections;
using Weir.Protocol.Loki;
using Weir.Protocol.Snappy;
using Weir.Routing.Foundation.Memory;

namespace Weir.Node.OperatingSystem.Http.Server;

/// <summary>A push that has been checked to be well-formed.</summary>
/// <param name="Body">A Snappy block of a <c>PushRequest</c>.</param>
/// <param name="Unpacked">Bytes of the request before compression.</param>
/// <param name="Streams">The distinct streams of the push.</param>
internal sealed record DecodedPush(
    ReadOnlyMemory<byte> Body, int Unpacked, IReadOnlyCollection<LabelSet> Streams, int Entries, long Oldest,
    long Newest)
{
    /// <summary>Why a stream was rejected; "" if none was.</summary>
    public string Refusal { get; init; } = "";
}

/// <summary>Decodes and validates a push in Loki's formats: Snappy-compressed protobuf, or JSON.</summary>
/// <param name="share">Grows with the streams. Null for pushes that the node has made itself.</param>
internal sealed class PushDecoder(LabelSets labelSets, PushShare? share = null)
{
    /// <summary>Largest request after decompression.</summary>
    public const int UncompressedMax = 256 * 1024 * 1024;

    /// <summary>Snappy's maximum expansion factor: a copy of 64 bytes takes 3. It limits the allocation to what a body
    /// can really contain, whatever length it claims.</summary>
    private const int ExpansionMax = 22;

    /// <summary>How much of a stream's labels is quoted in the response that rejects it.</summary>
    private const int ShownBytesMax = 200;

    /// <exception cref="PushException">The push is malformed; the message says how.</exception>
    public DecodedPush DecodeProtobuf(ReadOnlyMemory<byte> body)
    {
        var request = BufferPool.Rent(UnpackedLength(body.Span));
        try
        {
            return Inspect(Unpack(body.Span, request), body);
        }
        finally
        {
            BufferPool.Return(request);
        }
    }

    /// <summary>Returns the decompressed length that a Snappy block declares.</summary>
    /// <exception cref="PushException">The body is not a Snappy block, or declares an impossible or excessive
    /// length.</exception>
    public static int UnpackedLength(ReadOnlySpan<byte> body)
    {
        if (!SnappyDecoder.TryGetUncompressedLength(body, out var length))
            throw new PushException("the body is not a Snappy block");
        if (length > UncompressedMax) throw new PushException($"the body unpacks to more than {UncompressedMax} bytes");
        return length <= (long)body.Length * ExpansionMax
            ? length : throw new PushException("the body is not a valid Snappy block");
    }

    /// <param name="request">At least <see cref="UnpackedLength"/> bytes.</param>
    /// <returns>The part of the buffer that holds the request.</returns>
    /// <exception cref="PushException">The block is malformed.</exception>
    public static Span<byte> Unpack(ReadOnlySpan<byte> body, Span<byte> request) =>
        SnappyDecoder.TryDecompress(body, request, out var written)
            ? request[..written] : throw new PushException("the body is not a valid Snappy block");

    /// <exception cref="PushException">The push is malformed; the message says how.</exception>
    public DecodedPush DecodeJson(ReadOnlySpan<byte> json) => Inspect(RequestOf(json, out _));

    /// <summary>Converts a JSON body to a protobuf <c>PushRequest</c>. Its labels are not validated.</summary>
    /// <exception cref="PushException">The JSON is malformed; the message says how.</exception>
    public static ReadOnlySpan<byte> RequestOf(ReadOnlySpan<byte> json, out bool hasUnknownFields)
    {
        var request = new ArrayBufferWriter<byte>(json.Length + 256);
        var converter = new JsonPush { PassesBadLabels = true };
        if (!converter.TryConvert(json, request, out var fault)) throw new PushException(fault);
        hasUnknownFields = converter.HasUnknownFields;
        return request.WrittenSpan;
    }

    /// <summary>Formats the error for a stream whose labels cannot be parsed.</summary>
    public static string RefusalOf(ReadOnlySpan<byte> labels, string fault) =>
        $"couldn't parse labels: {fault} in "
        + Encoding.UTF8.GetString(labels[..Math.Min(labels.Length, ShownBytesMax)]);

    /// <returns>Null if the text is not a valid label set.</returns>
    public static LabelSet? ParseLabels(string text, LabelSets labelSets)
    {
        var labels = new List<Label>();
        return LabelText.TryParse(Encoding.UTF8.GetBytes(text), labels, out _) ? labelSets.Of([.. labels]) : null;
    }

    /// <summary>Parses the labels of a stream. Returns null if they are invalid or empty.</summary>
    /// <param name="refusal">Set to the error message if the labels are rejected.</param>
    private LabelSet? LabelsOf(ReadOnlySpan<byte> text, ref string refusal)
    {
        var labels = new List<Label>();
        if (!LabelText.TryParse(text, labels, out var fault)) refusal = RefusalOf(text, fault);
        else if (labels.Count == 0) refusal = "error at least one label pair is required per stream";
        else return labelSets.Of([.. labels]);
        return null;
    }

    /// <returns>The request, compressed as a Snappy block.</returns>
    public static ReadOnlyMemory<byte> Pack(ReadOnlySpan<byte> request)
    {
        var body = new byte[SnappyEncoder.MaxCompressedLength(request.Length)];
        return body.AsMemory(0, new SnappyEncoder().Compress(request, body));
    }

    private DecodedPush Inspect(ReadOnlySpan<byte> request) => Inspect(request, Pack(request));

    private DecodedPush Inspect(ReadOnlySpan<byte> request, ReadOnlyMemory<byte> body)
    {
        var streams = new HashSet<LabelSet>();
        var (entries, oldest, newest, refusal) = (0, long.MaxValue, long.MinValue, "");
        var reader = new PushRequestReader(request);
        while (true)
        {
            switch (reader.Read())
            {
                case PushToken.Stream:
                    if (LabelsOf(reader.Labels, ref refusal) is { } labels && streams.Add(labels))
                        share?.Add(labels.EstimateBytes() + MemoryCosts.StoredStream);
                    break;
                case PushToken.Entry:
                    entries++;
                    oldest = Math.Min(oldest, reader.Timestamp);
                    newest = Math.Max(newest, reader.Timestamp);
                    break;
                case PushToken.Fault:
                    throw new PushException($"{reader.Fault} at byte {reader.Offset} of the push request");
                default:
                    if (refusal.Length > 0) return Inspect(WithoutRefused(request, entries)) with { Refusal = refusal };
                    if (entries == 0) (oldest, newest) = (0, 0);
                    return new DecodedPush(body, request.Length, streams, entries, oldest, newest);
            }
        }
    }

    /// <summary>Returns the request without its invalid streams. As in Loki, the other streams are accepted.</summary>
    private ReadOnlySpan<byte> WithoutRefused(ReadOnlySpan<byte> request, int entries)
    {
        var (wanted, next, isWanted, ignored) = (new bool[entries], 0, false, "");
        var reader = new PushRequestReader(request);
        while (next < entries)
        {
            if (reader.Read() == PushToken.Stream) isWanted = LabelsOf(reader.Labels, ref ignored) is not null;
            else wanted[next++] = isWanted;
        }

        var kept = new byte[request.Length];
        return kept.AsSpan(0, wanted.Contains(true) ? PushRequestSlice.Write(request, wanted, kept) : 0);
    }
}

/// <summary>A push that is not well-formed; the message goes to the client.</summary>
internal sealed class PushException(string message) : Exception(message)
{
    /// <summary>Whether the push is rejected only because of its size.</summary>
    public bool IsTooLarge { get; init; }
}
