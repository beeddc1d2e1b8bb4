using System.Runtime.InteropServices;
using Weir.Protocol.Protobuf;

namespace Weir.Routing.Pipeline.Connectors;

/// <summary>The value of a data point, aggregated from the spans of its series.</summary>
internal abstract class PointValue
{
    /// <param name="duration">The duration of one span, in the unit of the metric.</param>
    public abstract void Add(double duration);

    /// <summary>Writes the fields of the value into a data point.</summary>
    public abstract void Write(FieldBuffer point);
}

/// <summary>Counts spans.</summary>
internal sealed class CountValue : PointValue
{
    private long _count;

    public override void Add(double duration) => _count++;

    public override void Write(FieldBuffer point) => point.Fixed64(6, (ulong)_count);
}

/// <summary>A histogram of durations with explicit bucket bounds.</summary>
/// <param name="bounds">The upper bounds in ascending order. Each bound is inclusive.</param>
internal sealed class HistogramValue(double[] bounds) : PointValue
{
    private readonly ulong[] _counts = new ulong[bounds.Length + 1];
    private ulong _count;
    private double _sum;

    /// <param name="unit">The unit in which the bounds are returned.</param>
    public static double[] BoundsOf(IEnumerable<TimeSpan> buckets, TimeSpan unit) =>
        [.. buckets.Select(bucket => bucket / unit).Order().Distinct()];

    public override void Add(double duration)
    {
        var at = Array.BinarySearch(bounds, duration);
        _counts[at < 0 ? ~at : at]++;
        _count++;
        _sum += duration;
    }

    public override void Write(FieldBuffer point)
    {
        point.Fixed64(4, _count);
        point.Double(5, _sum);
        point.Bytes(6, MemoryMarshal.AsBytes<ulong>(_counts));
        point.Bytes(7, MemoryMarshal.AsBytes<double>(bounds));
    }
}
