using Weir.Protocol.Otlp;

namespace Weir.Routing.Pipeline.Ottl;

/// <summary>An OTLP field that an OTTL path can refer to.</summary>
/// <param name="Number">The protobuf field number.</param>
/// <param name="Within">The number of the nested message that contains the field, or 0 if the field is directly in the
/// context's message.</param>
internal sealed record OttlField(OttlForm Form, int Number, int Within = 0)
{
    public const int Gauge = 5; // the field number of a metric's gauge
    public const int Sum = 7; // the field number of a metric's sum

    /// <summary>A special value of <see cref="Within"/>: the field is in the message that holds a metric's points, such
    /// as its <c>Sum</c> or <c>Histogram</c>.</summary>
    public const int OfPoints = -1;

    /// <summary>A special value of <see cref="Within"/>: the field is in the message that groups a resource or scope
    /// with its records, such as <c>ResourceLogs</c> or <c>ScopeLogs</c>.</summary>
    public const int OfRecords = -2;

    private const int Histogram = 9;
    private const int ExponentialHistogram = 10;
    private const int Summary = 11;

    private static readonly int[] PointsFields = [Gauge, Sum, Histogram, ExponentialHistogram, Summary];

    /// <summary>The field number for each kind of metric. It replaces <see cref="Number"/> if the number depends on the
    /// kind.</summary>
    public int[]? NumbersByKind { get; init; }

    /// <summary>The field that is cleared when this one is written, because a point has either an integer or a double
    /// value. 0 if there is none.</summary>
    public int Replaces { get; init; }

    public static OttlField? Find(OttlContext context, string name) =>
        OttlFields.Of(context).GetValueOrDefault(name);

    /// <summary>The field of a metric that holds its points; 0 where it has none.</summary>
    public static int PointsFieldOf(OtlpMessage metric) => Array.Find(PointsFields, metric.Has);

    /// <summary>The field with the attributes of a metric's points.</summary>
    public static int PointAttributesField(int pointsField) => pointsField switch
    {
        Histogram => 9,
        ExponentialHistogram => 1,
        _ => 7,
    };

    public OtlpAttributes AttributesOf(OttlRecord record, OttlContext context) =>
        new(record.Of(context), NumberIn(record));

    /// <returns>Null if this kind of metric has no such field.</returns>
    public object? Get(OttlRecord record, OttlContext context)
    {
        if (Form == OttlForm.MetricType) return (long)Array.IndexOf(PointsFields, record.PointsField) + 1;
        var number = NumberIn(record);
        return number == 0 ? null : OttlForms.Read(Form, OwnerIn(record, context) ?? new OtlpMessage(), number);
    }

    /// <returns>The reason why nothing was written, or null on success.</returns>
    public OttlFault? Set(OttlRecord record, OttlContext context, object? value)
    {
        var number = NumberIn(record);
        if (number == 0)
            return context == OttlContext.Metric ? null : new OttlFault("this kind of point has no such field");
        var owner = OwnerIn(record, context) ?? record.Of(context).Add(Within);
        var fault = OttlForms.Write(Form, owner, number, value);
        if (fault is null && Replaces != 0) owner.Clear(Replaces);
        return fault;
    }

    /// <summary>Replaces an unset id with zeros of its full length, which is how statements see it.</summary>
    public object? Filled(object? id) => id is byte[] { Length: 0 } ? new byte[OttlForms.IdBytes(Form)] : id;

    private int NumberIn(OttlRecord record) => NumbersByKind is null ? Number
        : Array.IndexOf(PointsFields, record.PointsField) is var kind and >= 0 ? NumbersByKind[kind] : 0;

    private OtlpMessage? OwnerIn(OttlRecord record, OttlContext context) => Within switch
    {
        0 => record.Of(context),
        OfRecords => context == OttlContext.Resource ? record.ResourceRecords : record.ScopeRecords,
        OfPoints => record.Item.Message(record.PointsField),
        _ => record.Of(context).Message(Within),
    };
}
