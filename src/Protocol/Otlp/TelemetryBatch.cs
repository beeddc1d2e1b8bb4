using System.Buffers;
using System.Diagnostics;
using System.Net;
using Weir.Protocol.Batches;

namespace Weir.Protocol.Otlp;

/// <summary>An OTLP export request on its way through a node: bytes as long as it is only passed on, messages once
/// somebody reads or changes them.</summary>
/// <remarks>One owner: posting hands it over, the last owner disposes. Not for use from two threads at once.</remarks>
public sealed class TelemetryBatch : IBatch<TelemetryBatch>
{
    private byte[] _bytes;
    private int _length;
    private ExportFacts _facts;
    private OtlpMessage? _opened;

    /// <param name="bytes">Rented from the shared pool; given back when this is disposed.</param>
    /// <param name="length">Bytes of the request, which <see cref="ExportRequest.TryInspect"/> has checked.</param>
    /// <param name="facts">What it found.</param>
    public TelemetryBatch(OtlpSignal signal, byte[] bytes, int length, in ExportFacts facts)
    {
        Signal = signal;
        (_bytes, _length, _facts) = (bytes, length, facts);
    }

    /// <summary>A request that was built here.</summary>
    public TelemetryBatch(OtlpSignal signal, OtlpMessage request)
    {
        Signal = signal;
        _bytes = [];
        _opened = request;
    }

    public OtlpSignal Signal { get; }

    public ExportFacts Facts
    {
        get
        {
            Close();
            return _facts;
        }
    }

    /// <summary>The request as it is sent.</summary>
    public ReadOnlySpan<byte> Request
    {
        get
        {
            Close();
            return _bytes.AsSpan(0, _length);
        }
    }

    /// <inheritdoc/>
    public int Count => Facts.Items;

    /// <inheritdoc/>
    public int BytesHeld => _bytes.Length;

    /// <inheritdoc/>
    public Checkpoint? Checkpoint { get; set; }

    /// <inheritdoc/>
    public ILossCounter? Losses { get; set; }

    /// <inheritdoc/>
    public string Arrival { get; set; } = LedgerOutcome.Read;

    /// <summary>Where the request came from; null where it was made here. Only processors see it: what is stored keeps
    /// none.</summary>
    public IPAddress? Sender { get; init; }

    /// <summary>Headers and user of its request; null where the receiver keeps none.</summary>
    internal RequestMetadata? Metadata { get; set; }

    /// <summary>The names of the metrics whose totals this node has summed from deltas; null for none.</summary>
    internal IReadOnlySet<string>? SummedMetrics { get; set; }

    /// <summary>The lowest <see cref="Entry.Resume"/> of the lines that it was made of; null where it was made of
    /// none.</summary>
    internal long? Resume { get; set; }

    /// <summary>The request as messages, to read and to change. Valid until its bytes are asked for.</summary>
    public OtlpMessage Open() => _opened ??= new OtlpMessage(_bytes.AsMemory(0, _length));

    /// <summary>Hands over the memory with the request, which is of the shared pool. Only the facts stay.</summary>
    public byte[] Detach()
    {
        Close();
        var bytes = _bytes;
        (_bytes, _length) = ([], 0);
        return bytes;
    }

    /// <inheritdoc/>
    public TelemetryBatch Copy()
    {
        var request = Request;
        var bytes = ArrayPool<byte>.Shared.Rent(Math.Max(request.Length, 1));
        request.CopyTo(bytes);
        Checkpoint?.Retain();
        return new TelemetryBatch(Signal, bytes, request.Length, _facts)
        {
            Checkpoint = Checkpoint,
            Losses = Losses,
            Sender = Sender,
            Metadata = Metadata,
            Resume = Resume,
            SummedMetrics = SummedMetrics,
            Arrival = Arrival == LedgerOutcome.Read ? LedgerOutcome.Again : Arrival,
        };
    }

    public void Dispose()
    {
        _opened = null;
        if (_bytes.Length > 0) ArrayPool<byte>.Shared.Return(_bytes);
        (_bytes, _length, _facts) = ([], 0, default);
        Checkpoint?.Release();
        Checkpoint = null;
    }

    /// <summary>Makes bytes of messages that were changed.</summary>
    private void Close()
    {
        if (_opened is not { } request) return;
        _opened = null;
        var length = request.Settle(out var isChanged);
        if (!isChanged) return;
        var bytes = ArrayPool<byte>.Shared.Rent(Math.Max(length, 1));
        var written = request.Write(bytes);
        Debug.Assert(written == length, "a message is not as long as it said");
        if (_bytes.Length > 0) ArrayPool<byte>.Shared.Return(_bytes);
        (_bytes, _length) = (bytes, length);
        var isWhole = ExportRequest.TryInspect(Signal, bytes.AsSpan(0, length), out _facts, out var fault);
        Debug.Assert(isWhole, fault);
    }
}
