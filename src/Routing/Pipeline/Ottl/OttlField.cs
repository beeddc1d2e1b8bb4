using Weir.Protocol.Otlp;

namespace Weir.Routing.Pipeline.Ottl;

/// <summary>A field that paths name.</summary>
/// <param name="Number">On the wire.</param>
/// <param name="Within">The message that has it, inside that of the context; 0: the context's own.</param>
internal sealed record OttlField(OttlForm Form, int Number, int Within = 0)
{
    public const int Gauge = 5; // of a metric
    public const int Sum = 7; // likewise

    /// <summary>For <see cref="Within"/>: the message that holds a metric's points.</summary>
    public const int OfPoints = -1;

    /// <summary>Likewise: the message that holds the resource or scope, and its records.</summary>
    public const int OfRecords = -2;

    private const int Histogram = 9;
    private const int ExponentialHistogram = 10;
    private const int Summary = 11;

    private static readonly int[] PointsFields = [Gauge, Sum, Histogram, ExponentialHistogram, Summary];

    /// <summary>In place of <see cref="Number"/>, where it depends on the kind of metric.</summary>
    public int[]? NumbersByKind { get; init; }

    /// <summary>The field that goes when this one is written: a point has one value.</summary>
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

    /// <returns>Null where this kind of metric has no such field.</returns>
    public object? Get(OttlRecord record, OttlContext context)
    {
        if (Form == OttlForm.MetricType) return (long)Array.IndexOf(PointsFields, record.PointsField) + 1;
        var number = NumberIn(record);
        return number == 0 ? null : OttlForms.Read(Form, OwnerIn(record, context) ?? new OtlpMessage(), number);
    }

    /// <returns>Why nothing was written; null where it was.</returns>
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

    /// <summary>To statements an id that is not set has its full length, of zeros.</summary>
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
