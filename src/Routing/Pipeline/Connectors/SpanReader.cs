using Weir.Protocol.Otlp;
using Weir.Protocol.Protobuf;

namespace Weir.Routing.Pipeline.Connectors;

/// <summary>Iterates over the spans of an encoded request, without allocating.</summary>
/// <remarks>The request must have been validated by <see cref="Protocol.Otlp.ExportRequest.TryInspect"/>.</remarks>
internal ref struct SpanReader(ReadOnlySpan<byte> request)
{
    public const int AttributesField = 9;
    public const int EventsField = 11;
    public const int EventAttributesField = 3;
    public const int ResourceAttributesField = 1;

    private FieldReader _resources = new(request);
    private FieldReader _scopes;
    private FieldReader _spans;

    /// <summary>The encoded resource of the current span.</summary>
    public ReadOnlySpan<byte> Resource { get; private set; }

    /// <summary>The number of resources read so far. A change shows that the current span belongs to another
    /// resource.</summary>
    public int ResourcesRead { get; private set; }

    /// <summary>The encoded scope of the current span.</summary>
    public ReadOnlySpan<byte> Scope { get; private set; }

    /// <summary>The current span in protobuf encoding.</summary>
    public ReadOnlySpan<byte> Span { get; private set; }

    public ReadOnlySpan<byte> TraceId { get; private set; }

    public ReadOnlySpan<byte> SpanId { get; private set; }

    /// <summary>Empty for a root span.</summary>
    public ReadOnlySpan<byte> ParentId { get; private set; }

    public ReadOnlySpan<byte> Name { get; private set; }

    public SpanKind Kind { get; private set; }

    public SpanStatus Status { get; private set; }

    /// <summary>The duration of the span, or 0 if its end is before its start.</summary>
    public ulong Nanoseconds { get; private set; }

    /// <returns>False if there are no more spans.</returns>
    public bool TryRead()
    {
        while (true)
        {
            if (TryFind(ref _spans, 2))
            {
                ReadSpan(_spans.Bytes);
                return true;
            }

            if (TryFind(ref _scopes, 2))
            {
                Scope = WireAttributes.Content(_scopes.Bytes, 1);
                _spans = new FieldReader(_scopes.Bytes);
            }
            else if (TryFind(ref _resources, 1))
            {
                Resource = WireAttributes.Content(_resources.Bytes, 1);
                ResourcesRead++;
                _scopes = new FieldReader(_resources.Bytes);
            }
            else
            {
                return false;
            }
        }
    }

    private static bool TryFind(ref FieldReader fields, int field)
    {
        while (fields.TryRead())
            if (fields.Field == field) return true;
        return false;
    }

    private void ReadSpan(ReadOnlySpan<byte> span)
    {
        Span = span;
        TraceId = SpanId = ParentId = Name = default;
        (Kind, Status) = (default, default);
        var (start, end) = (0UL, 0UL);
        var fields = new FieldReader(span);
        while (fields.TryRead())
        {
            switch (fields.Field)
            {
                case 1: TraceId = fields.Bytes; break;
                case 2: SpanId = fields.Bytes; break;
                case 4: ParentId = fields.Bytes; break;
                case 5: Name = fields.Bytes; break;
                case 6: Kind = fields.Number <= (ulong)SpanKind.Consumer ? (SpanKind)fields.Number : default; break;
                case 7: start = fields.Number; break;
                case 8: end = fields.Number; break;
                case 15: Status = StatusOf(fields.Bytes); break;
                default: break;
            }
        }

        Nanoseconds = end > start ? end - start : 0;
    }

    private static SpanStatus StatusOf(ReadOnlySpan<byte> status)
    {
        var fields = new FieldReader(status);
        return TryFind(ref fields, 3) && fields.Number <= (ulong)SpanStatus.Error ? (SpanStatus)fields.Number : default;
    }
}
