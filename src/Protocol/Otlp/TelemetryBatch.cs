using System.Diagnostics;
using System.Net;
using Weir.Protocol.Batches;
using Weir.Protocol.Collections;

namespace Weir.Protocol.Otlp;

/// <summary>An OTLP export request that moves through a node. It stays encoded while it is only passed on, and is
/// parsed when a component reads or changes it.</summary>
/// <remarks>A batch has one owner at a time. Passing it on transfers ownership, and the last owner disposes it. Not
/// thread-safe.</remarks>
public sealed class TelemetryBatch : IBatch<TelemetryBatch>
{
    private byte[] _bytes;
    private int _length;
    private ExportFacts _facts;
    private OtlpMessage? _opened;

    /// <param name="bytes">A rented array, which the batch returns when it is disposed.</param>
    /// <param name="length">Bytes of the request, which <see cref="ExportRequest.TryInspect"/> has checked.</param>
    /// <param name="facts">The result of <see cref="ExportRequest.TryInspect"/>.</param>
    public TelemetryBatch(OtlpSignal signal, byte[] bytes, int length, in ExportFacts facts)
    {
        Signal = signal;
        (_bytes, _length, _facts) = (bytes, length, facts);
    }

    /// <summary>Creates a batch from a request that was built on this node.</summary>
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

    /// <summary>The encoded request, including any changes.</summary>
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

    /// <summary>The address of the sender. Null if the request was created on this node. Only processors see it,
    /// because it is not stored.</summary>
    public IPAddress? Sender { get; init; }

    /// <summary>The headers and the user of the request. Null if the receiver does not keep them.</summary>
    internal RequestMetadata? Metadata { get; set; }

    /// <summary>The names of the metrics whose totals this node has summed from deltas; null for none.</summary>
    internal IReadOnlySet<string>? SummedMetrics { get; set; }

    /// <summary>The lowest <see cref="Entry.Resume"/> of the lines that this batch was converted from. Null if it was
    /// not converted from lines.</summary>
    internal long? Resume { get; set; }

    /// <summary>Returns the request as a message that can be read and changed. The message is valid until the encoded
    /// request or its facts are accessed.</summary>
    public OtlpMessage Open() => _opened ??= new OtlpMessage(_bytes.AsMemory(0, _length));

    /// <summary>Transfers ownership of the pooled array with the encoded request to the caller. The batch keeps only
    /// its <see cref="Facts"/>.</summary>
    public byte[] Detach()
    {
        Close();
        var bytes = _bytes;
        if (!BufferPool.IsPooled(bytes))
        {
            bytes = BufferPool.Rent(_length);
            _bytes.AsSpan(0, _length).CopyTo(bytes);
        }

        (_bytes, _length) = ([], 0);
        return bytes;
    }

    /// <inheritdoc/>
    public TelemetryBatch Copy()
    {
        var request = Request;
        var bytes = BufferPool.Rent(Math.Max(request.Length, 1));
        request.CopyTo(bytes);
        var copy = CreateSibling(bytes, request.Length, _facts);
        Checkpoint?.Retain();
        copy.Checkpoint = Checkpoint;
        if (Arrival == LedgerOutcome.Read) copy.Arrival = LedgerOutcome.Again;
        return copy;
    }

    /// <summary>Creates a batch with another request and the same origin. It has no checkpoint.</summary>
    internal TelemetryBatch CreateSibling(byte[] bytes, int length, in ExportFacts facts) =>
        new(Signal, bytes, length, facts)
        {
            Losses = Losses,
            Sender = Sender,
            Metadata = Metadata,
            Resume = Resume,
            SummedMetrics = SummedMetrics,
            Arrival = Arrival,
        };

    public void Dispose()
    {
        _opened = null;
        BufferPool.Return(_bytes);
        (_bytes, _length, _facts) = ([], 0, default);
        Checkpoint?.Release();
        Checkpoint = null;
    }

    /// <summary>Encodes the opened message again if it was changed.</summary>
    private void Close()
    {
        if (_opened is not { } request) return;
        _opened = null;
        var length = request.Settle(out var isChanged);
        if (!isChanged) return;
        var bytes = BufferPool.Rent(Math.Max(length, 1));
        var written = request.Write(bytes);
        Debug.Assert(written == length, "a message is not as long as it said");
        BufferPool.Return(_bytes);
        (_bytes, _length) = (bytes, length);
        var isWhole = ExportRequest.TryInspect(Signal, bytes.AsSpan(0, length), out _facts, out var fault);
        Debug.Assert(isWhole, fault);
    }
}
