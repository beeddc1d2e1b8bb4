using Weir.Protocol.Otlp;
using Weir.Protocol.Protobuf;

namespace Weir.Routing.Pipeline.Connectors;

/// <summary>The kinds of metrics, numbered as the field of an OTLP metric that holds their points.</summary>
internal enum PointField
{
    Sum = 7,
    Histogram = 9,
    ExponentialHistogram = 10,
}

/// <summary>Collects the encoded data points of one metric until they are moved into a request.</summary>
/// <param name="isDelta">Whether the points have delta temporality instead of cumulative.</param>
internal sealed class MetricPoints(string name, string unit, PointField kind, bool isDelta)
{
    private readonly FieldBuffer _points = new();
    private readonly FieldBuffer _point = new();
    private readonly FieldBuffer _exemplar = new();
    private readonly int _attributesField = kind switch { PointField.Sum => 7, PointField.Histogram => 9, _ => 1 };
    private readonly int _exemplarsField = kind switch { PointField.Sum => 5, PointField.Histogram => 8, _ => 11 };

    /// <summary>Size of the points so far.</summary>
    public int Bytes => _points.Written.Length;

    /// <param name="attributes">Encoded attributes from <see cref="PointAttributes"/>.</param>
    /// <param name="start">The start time of the point in nanoseconds since the Unix epoch, which is also the unit of
    /// <paramref name="time"/>.</param>
    /// <param name="exemplars">Encoded exemplars without a time. They get the time of the point.</param>
    public void Add(
        ReadOnlySpan<byte> attributes, PointValue value, long start, long time, IReadOnlyList<byte[]>? exemplars = null)
    {
        _point.Clear();
        _point.Fixed64(2, (ulong)start);
        _point.Fixed64(3, (ulong)time);
        value.Write(_point);
        var pairs = new FieldReader(attributes);
        while (pairs.TryRead()) _point.Bytes(_attributesField, pairs.Bytes);
        foreach (var exemplar in exemplars ?? [])
        {
            _exemplar.Clear();
            _exemplar.Fixed64(2, (ulong)time);
            _exemplar.Raw(exemplar);
            _point.Bytes(_exemplarsField, _exemplar.Written);
        }

        _points.Bytes(1, _point.Written);
    }

    /// <summary>Moves the collected points into a new metric of the scope, if there are any.</summary>
    /// <param name="scope">A <c>ScopeMetrics</c> message.</param>
    public void MoveTo(OtlpMessage scope)
    {
        if (Bytes == 0) return;
        _points.Number(2, isDelta ? 1UL : 2);
        if (kind == PointField.Sum) _points.Number(3, 1); // is_monotonic
        var metric = scope.Add(2);
        metric.SetText(1, name);
        if (unit.Length > 0) metric.SetText(3, unit);
        metric.SetBytes((int)kind, _points.Written.ToArray());
        _points.Clear();
    }
}

/// <summary>Builds OTLP export requests from the points of several metrics.</summary>
/// <param name="scope">Name of the scope.</param>
internal sealed class MetricRequests(string scope, params MetricPoints[] metrics)
{
    // The size at which a request is closed. It is half of the 1 MiB above which exporters split requests, and leaves
    // room for the conversion to samples.
    private const int BytesMax = 512 * 1024;

    private List<OtlpMessage> _requests = [];
    private int _room;

    /// <summary>Whether the collected points have reached the size of a request, so that the caller should call
    /// <see cref="Close"/>.</summary>
    public bool IsFull => Bytes >= BytesMax;

    private int Bytes
    {
        get
        {
            var bytes = 0;
            foreach (var metric in metrics) bytes += metric.Bytes;
            return bytes;
        }
    }

    /// <summary>Puts the points so far into a request.</summary>
    /// <param name="resource">The encoded <c>Resource</c> that the points belong to. May be empty.</param>
    public void Close(byte[] resource)
    {
        var bytes = Bytes;
        if (bytes == 0) return;
        if (bytes > _room)
        {
            _requests.Add(new OtlpMessage());
            _room = BytesMax;
        }

        _room -= bytes;
        var group = _requests[^1].Add(1);
        group.SetBytes(1, resource);
        var scoped = group.Add(2);
        scoped.Add(1).SetText(1, scope);
        foreach (var metric in metrics) metric.MoveTo(scoped);
    }

    /// <returns>All requests. The caller takes ownership of them.</returns>
    public IReadOnlyList<OtlpMessage> Take()
    {
        var requests = _requests;
        (_requests, _room) = ([], 0);
        return requests;
    }
}
