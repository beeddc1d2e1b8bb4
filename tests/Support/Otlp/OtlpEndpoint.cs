using Google.Protobuf;
using Weir.Protocol.Otlp;
using Weir.Protocol.Snappy;
using Weir.Routing.Foundation.Ports;

namespace Weir.Support.Otlp;

/// <summary>Takes what a lane sends as OTLP's receivers do: all of a request or nothing.</summary>
/// <param name="answers">Statuses of the first requests; then 200. 0: it stores, and the answer is lost.</param>
public sealed class OtlpEndpoint(OtlpSignal signal, params int[] answers) : IPlainPushClient
{
    private readonly Lock _gate = new();
    private readonly List<IMessage> _stored = [];
    private int _next;

    public IReadOnlyList<IMessage> Stored
    {
        get
        {
            lock (_gate) return [.. _stored];
        }
    }

    /// <summary>Names of the spans that were stored.</summary>
    public IReadOnlyList<string> Spans =>
    [
        .. Stored.Cast<TracesRequest>().SelectMany(request => request.ResourceSpans).SelectMany(one => one.ScopeSpans)
            .SelectMany(scope => scope.Spans).Select(span => span.Name),
    ];

    /// <summary>Requests that came uncompressed.</summary>
    public int PlainRequests { get; private set; }

    /// <summary>Stands before it, is told the bytes of the request, and may answer without it.</summary>
    public Func<int, Func<PushAnswer>, PushAnswer> Gateway { get; init; } = (_, forward) => forward();

    public ValueTask<PushAnswer> PushAsync(
        IReadOnlyList<ReadOnlyMemory<byte>> body, string tenant, CancellationToken cancel,
        Func<bool>? mayLeave = null) =>
        ValueTask.FromResult(Answer(Decode([.. body.SelectMany(piece => piece.ToArray())])));

    public ValueTask<PushAnswer> PushPlainAsync(
        IReadOnlyList<ReadOnlyMemory<byte>> request, string tenant, CancellationToken cancel,
        Func<bool>? mayLeave = null)
    {
        PlainRequests++;
        return ValueTask.FromResult(Answer([.. request.SelectMany(piece => piece.ToArray())]));
    }

    private PushAnswer Answer(byte[] request) => Gateway(request.Length, () => Take(request));

    private PushAnswer Take(byte[] request)
    {
        lock (_gate)
        {
            var status = _next < answers.Length ? answers[_next++] : 200;
            if (status is 200 or 0) _stored.Add(CollectingTelemetry.Parse(signal, request));
            return status == 0
                ? new PushAnswer(PushOutcome.Unknown, 0, default, "the connection broke")
                : new PushAnswer(PushOutcome.Answered, status, default, status == 200 ? "" : "refused");
        }
    }

    /// <param name="block">A Snappy block, as fragments and dead letters have it.</param>
    public static byte[] Decode(ReadOnlySpan<byte> block)
    {
        if (!SnappyDecoder.TryGetUncompressedLength(block, out var length))
            throw new InvalidDataException("no Snappy block");
        var request = new byte[length];
        return SnappyDecoder.TryDecompress(block, request, out _)
            ? request : throw new InvalidDataException("a broken Snappy block");
    }

    public void Dispose()
    {
        // Nothing is held.
    }
}
