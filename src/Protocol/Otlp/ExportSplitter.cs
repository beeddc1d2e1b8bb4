using Weir.Protocol.Collections;
using Weir.Protocol.Protobuf;

namespace Weir.Protocol.Otlp;

/// <summary>The limits for the parts of an export request. A part has at least one record, whatever its size.</summary>
/// <param name="BytesMax">The size of a part, without its first resource and scope.</param>
internal readonly record struct PartLimits(int BytesMax)
{
    /// <summary>The size that a part would have if each record had its own copy of its resource and scope, as a line
    /// of <c>otelcol.exporter.loki</c> has.</summary>
    public long ExpandedBytesMax { get; init; } = long.MaxValue;

    /// <summary>A larger metric is split between its data points. A smaller one stays whole, because processors may
    /// aggregate its points.</summary>
    public long MetricBytesMax { get; init; } = long.MaxValue;
}

/// <summary>Splits an export request into parts, one at a time. The time for all parts is linear in the size of the
/// request, and only one part is in memory beside it.</summary>
/// <param name="whole">A valid request. The caller keeps it unchanged until the last part is taken.</param>
internal sealed class ExportSplitter(TelemetryBatch whole, PartLimits limits)
{
    // The depths of the messages that contain records: the request is 0, a resource's records 1, and so on.
    private const int ScopeDepth = 2;
    private const int MetricDepth = 3;
    private const int PointsDepth = 4;

    private const int PointsField = 1;

    /// <summary>The memory of a parsed record without any content.</summary>
    private const int RecordBytes = 512;

    private readonly Container[] _open = [new(), new(), new(), new(), new()];
    private readonly List<Piece> _pieces = [];
    private int _openCount = -1; // -1 before the first part
    private int _records;
    private long _bytes;
    private long _expandedBytes;
    private bool _isFull;
    private bool _hasTaken;

    public bool HasRest => _openCount != 0;

    /// <summary>Takes the next part, which the caller owns. It has no checkpoint.</summary>
    /// <returns>The request itself if it fits into one part.</returns>
    public TelemetryBatch Take()
    {
        var request = whole.Request;
        if (_openCount < 0) Open(request, depth: 0, new Piece(0, request.Length));
        _pieces.Clear();
        _records = 0;
        _bytes = 0;
        _expandedBytes = 0;
        _isFull = false;
        var length = Plan(request, depth: 0, ownerBytes: 0);
        if (!_hasTaken && !HasRest) return whole;

        _hasTaken = true;
        var part = BufferPool.Rent(length);
        var written = 0;
        foreach (var piece in _pieces)
        {
            if (piece.HeaderOf > 0)
            {
                written += FieldWriter.WriteTag(part.AsSpan(written), piece.HeaderOf, piece.Length);
                continue;
            }

            request.Slice(piece.Start, piece.Length).CopyTo(part.AsSpan(written));
            written += piece.Length;
        }

        _ = ExportRequest.TryInspect(whole.Signal, part.AsSpan(0, length), out var facts, out _);
        return whole.CreateSibling(part, length, facts);
    }

    /// <summary>Estimates the memory that the heaviest record needs when it is parsed, together with its resource and
    /// scope. No split can go below that.</summary>
    /// <param name="request">A valid request.</param>
    public static long MeasureHeaviestRecord(OtlpSignal signal, ReadOnlySpan<byte> request) =>
        MeasureHeaviest(request, OtlpShapes.Of(signal), depth: 0,
            lastDepth: signal == OtlpSignal.Metrics ? PointsDepth : ScopeDepth);

    private static long MeasureHeaviest(ReadOnlySpan<byte> message, MessageShape shape, int depth, int lastDepth)
    {
        // A field takes a slot and usually an object. Its text is decoded to UTF-16, changed and encoded again.
        const int FieldBytes = 120, Copies = 4;
        long own = 0;
        long heaviest = 0;
        var fields = new FieldReader(message);
        while (fields.TryRead())
        {
            var isChild = depth <= lastDepth && IsChild(depth, fields);
            long bytes = FieldBytes;
            if (fields.Type == WireType.Bytes)
            {
                bytes += shape.Find(fields.Field)?.Shape is { } inner
                    ? MeasureHeaviest(fields.Bytes, inner, depth + 1, isChild ? lastDepth : -1)
                    : Copies * (long)fields.Bytes.Length;
            }

            if (isChild) heaviest = Math.Max(heaviest, bytes);
            else own += bytes;
        }

        return own + heaviest;
    }

    /// <summary>Whether a field leads to records or points, as opposed to describing all of them.</summary>
    private static bool IsChild(int depth, FieldReader field) => field.Type == WireType.Bytes && depth switch
    {
        0 => field.Field == ExportRequest.ResourcesField,
        MetricDepth => field.Field is 5 or 7 or 9 or 10 or 11, // gauge, sum, both histograms and summary
        PointsDepth => field.Field == PointsField,
        _ => field.Field == ExportRequest.ItemsField,
    };

    private void Open(ReadOnlySpan<byte> request, int depth, Piece content)
    {
        var container = _open[depth];
        container.Rest = content;
        container.Own.Clear();
        container.OwnBytes = 0;
        var fields = new FieldReader(request.Slice(content.Start, content.Length));
        for (var start = 0; fields.TryRead(); start = fields.Offset)
        {
            if (IsChild(depth, fields)) continue;
            Append(container.Own, new Piece(content.Start + start, fields.Offset - start));
            container.OwnBytes += fields.Offset - start;
        }

        _openCount = depth + 1;
    }

    private static void Append(List<Piece> pieces, Piece next)
    {
        var isAdjacent = pieces is [.., { HeaderOf: 0 } last] && last.Start + last.Length == next.Start;
        if (isAdjacent) pieces[^1] = pieces[^1] with { Length = pieces[^1].Length + next.Length };
        else pieces.Add(next);
    }

    /// <summary>Adds an open message to the part, with as many of its remaining records as fit.</summary>
    /// <param name="ownerBytes">The size of the resource and scope around the message.</param>
    /// <returns>The length of the message in this part.</returns>
    private int Plan(ReadOnlySpan<byte> request, int depth, long ownerBytes)
    {
        var container = _open[depth];
        _pieces.AddRange(container.Own);
        if (_records > 0) _bytes += container.OwnBytes;
        ownerBytes += container.OwnBytes;
        var length = container.OwnBytes;
        while (!_isFull && _openCount > depth)
        {
            var hasOpenChild = _openCount > depth + 1;
            length += hasOpenChild ? PlanChild(request, depth, ownerBytes) : PlanField(request, depth, ownerBytes);
        }

        return length;
    }

    /// <summary>Reads the next field of a message: takes a record, and opens a message that has records.</summary>
    private int PlanField(ReadOnlySpan<byte> request, int depth, long ownerBytes)
    {
        var container = _open[depth];
        var rest = container.Rest;
        var field = new FieldReader(request.Slice(rest.Start, rest.Length));
        if (!field.TryRead())
        {
            _openCount = depth;
            return 0;
        }

        var isChild = IsChild(depth, field);
        var isSplitMetric = whole.Signal == OtlpSignal.Metrics && field.Offset > limits.MetricBytesMax;
        var isRecord = isChild && (depth == PointsDepth || (depth == ScopeDepth && !isSplitMetric));
        if (isRecord && !TryAddRecord(new Piece(rest.Start, field.Offset), ownerBytes)) return 0;

        container.Rest = new Piece(rest.Start + field.Offset, rest.Length - field.Offset);
        if (isRecord) return field.Offset;
        if (!isChild) return 0;
        container.ChildField = field.Field;
        Open(request, depth + 1, new Piece(rest.Start + field.BytesOffset, field.Bytes.Length));
        return 0;
    }

    private bool TryAddRecord(Piece record, long ownerBytes)
    {
        _bytes += record.Length;
        _expandedBytes += record.Length + ownerBytes + RecordBytes;
        _isFull = _records > 0 && (_bytes > limits.BytesMax || _expandedBytes > limits.ExpandedBytesMax);
        if (_isFull) return false;
        _records++;
        Append(_pieces, record);
        return true;
    }

    private int PlanChild(ReadOnlySpan<byte> request, int depth, long ownerBytes)
    {
        var header = _pieces.Count;
        var recordsBefore = _records;
        _pieces.Add(new Piece(0, 0, _open[depth].ChildField));
        var length = Plan(request, depth + 1, ownerBytes);
        if (_records == recordsBefore)
        {
            _pieces.RemoveRange(header, _pieces.Count - header);
            return 0;
        }

        _pieces[header] = _pieces[header] with { Length = length };
        return FieldWriter.Bytes(length);
    }

    /// <summary>A range of the request, or the tag and length of a message whose content follows.</summary>
    /// <param name="HeaderOf">The field number of that message; 0 for a range.</param>
    private readonly record struct Piece(int Start, int Length, int HeaderOf = 0);

    /// <summary>A message whose records are being taken.</summary>
    private sealed class Container
    {
        /// <summary>The fields that every part repeats, such as a resource and its schema URL.</summary>
        public List<Piece> Own { get; } = [];

        public int OwnBytes { get; set; }

        /// <summary>The fields that have not been read yet.</summary>
        public Piece Rest { get; set; }

        /// <summary>The field number of the nested message that is open.</summary>
        public int ChildField { get; set; }
    }
}
