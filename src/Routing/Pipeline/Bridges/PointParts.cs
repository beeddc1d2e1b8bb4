using Weir.Protocol.Batches;
using Weir.Protocol.Otlp;
using Weir.Protocol.Prometheus;

namespace Weir.Routing.Pipeline.Bridges;

/// <summary>The meaning of a sample in its data point.</summary>
internal enum SampleRole
{
    Value,

    /// <summary>A bucket or a quantile.</summary>
    Bound,
    Sum,
    Count,

    /// <summary>The start time in seconds, from a <c>_created</c> series.</summary>
    Created,

    /// <summary>A native histogram, or its stale marker.</summary>
    Native,
}

/// <summary>One sample of a data point.</summary>
/// <param name="Bound">The value of <c>le</c> or <c>quantile</c>; 0 for other roles.</param>
/// <param name="Wire">The sample's encoded histogram and exemplars, from <see cref="SampleBatch.Wire"/>.</param>
internal readonly record struct PointPart(SampleRole Role, double Bound, double Value, LabelSet Labels, byte[] Wire)
{
    public bool IsStale => SampleNumber.IsStale(Value);
}

/// <summary>The samples of one data point, which together give its values.</summary>
internal sealed class PointParts
{
    private const ulong NoRecordedValue = 1;
    private const double NanosecondsPerSecond = 1e9;

    /// <summary>Sorted by role and bound, without duplicates.</summary>
    private readonly List<PointPart> _parts;

    private readonly PointKind _kind;
    private readonly bool _isStale;

    public PointParts(PointKind kind, List<PointPart> parts)
    {
        _kind = kind;
        _parts = parts.Count == 1 ? parts : RemoveDuplicates(parts);
        _isStale = _parts.TrueForAll(part => part.IsStale || part.Role == SampleRole.Created);
    }

    public IReadOnlyList<PointPart> All => _parts;

    /// <summary>The number of samples that were replaced by a different value of the same series.</summary>
    public int Duplicates { get; private set; }

    /// <summary>Whether the point has the sample that OTLP requires for its kind.</summary>
    public bool IsComplete => FindRequired() is not null;

    /// <summary>The stale markers of buckets or quantiles that have ended while the rest of the point
    /// continues.</summary>
    public IEnumerable<PointPart> EndedBounds =>
        _parts.Where(part => part.Role == SampleRole.Bound && !IsUsed(part) && double.IsFinite(part.Bound));

    /// <summary>Sets all fields of a complete point except its time and attributes.</summary>
    public void WriteTo(OtlpMessage point)
    {
        var required = FindRequired()!.Value;
        var flagsField = _kind is PointKind.Histogram or PointKind.ExponentialHistogram ? 10 : 8;
        if (_isStale) point.SetVarint(flagsField, NoRecordedValue);
        var start = Find(SampleRole.Created)?.Value ?? 0;
        if (start > 0) point.SetFixed64(2, ToNanoseconds(start));
        if (required.Role == SampleRole.Native)
        {
            NativePoint.Read(required.Wire)?.WriteTo(point); // Read returns null for a stale marker without a histogram
            ExemplarConversion.AddTo(point, _kind, required.Wire);
            return;
        }

        if (_kind == PointKind.Histogram) WriteBuckets(point, required.Value);
        else if (_kind == PointKind.Summary) WriteQuantiles(point, required.Value);
        else if (!_isStale) point.SetDouble(4, required.Value);
        foreach (var part in _parts) ExemplarConversion.AddTo(point, _kind, part.Wire);
    }

    private static ulong ToNanoseconds(double seconds)
    {
        var whole = Math.Floor(seconds);
        return (ulong)whole * (ulong)NanosecondsPerSecond + (ulong)((seconds - whole) * NanosecondsPerSecond);
    }

    /// <summary>Keeps the last sample of each series, except that a stale marker never replaces a value: relabeling can
    /// give an ended series the labels of its successor.</summary>
    private List<PointPart> RemoveDuplicates(List<PointPart> parts)
    {
        var kept = new List<PointPart>(parts.Count);
        foreach (var part in parts.OrderBy(part => (part.Role, part.Bound)))
        {
            if (kept.Count == 0 || kept[^1].Role != part.Role || !kept[^1].Bound.Equals(part.Bound))
            {
                kept.Add(part);
            }
            else if (!part.IsStale)
            {
                if (!kept[^1].IsStale && !kept[^1].Value.Equals(part.Value)) Duplicates++;
                kept[^1] = part;
            }
        }

        return kept;
    }

    private bool IsUsed(PointPart part) => _isStale || !part.IsStale;

    private PointPart? Find(SampleRole role, double bound = 0)
    {
        foreach (var part in _parts)
            if (part.Role == role && part.Bound.Equals(bound) && IsUsed(part)) return part;
        return null;
    }

    private PointPart? FindRequired() => _kind switch
    {
        PointKind.Histogram =>
            Find(SampleRole.Native) ?? Find(SampleRole.Count) ?? Find(SampleRole.Bound, double.PositiveInfinity),
        PointKind.ExponentialHistogram => Find(SampleRole.Native),
        PointKind.Summary => Find(SampleRole.Count),
        _ => Find(SampleRole.Value),
    };

    private IEnumerable<PointPart> GetBounds() => _parts.Where(part => part.Role == SampleRole.Bound && IsUsed(part));

    private void WriteTotals(OtlpMessage point, double count)
    {
        if (_isStale) return;
        point.SetFixed64(4, (ulong)count);
        if (Find(SampleRole.Sum) is { } sum) point.SetDouble(5, sum.Value);
    }

    /// <summary>Converts the cumulative Prometheus buckets to OTLP's counts per bucket. A stale point keeps its bounds,
    /// so that the receiver can end the series of each bucket.</summary>
    private void WriteBuckets(OtlpMessage point, double count)
    {
        WriteTotals(point, count);
        var total = _isStale ? 0 : (ulong)count;
        var bounds = new List<double>();
        var counts = new List<ulong>();
        var below = 0UL;
        foreach (var bucket in GetBounds().Where(bucket => !double.IsPositiveInfinity(bucket.Bound)))
        {
            // Clamp the count, because a target that is scraped during an update can expose a bucket that is larger
            // than the next one.
            var cumulative = Math.Clamp((ulong)bucket.Value, below, total);
            bounds.Add(bucket.Bound);
            counts.Add(cumulative - below);
            below = cumulative;
        }

        counts.Add(total - below);
        NativePoint.WriteExplicitBuckets(point, [.. bounds], [.. counts]);
    }

    private void WriteQuantiles(OtlpMessage point, double count)
    {
        WriteTotals(point, count);
        foreach (var part in GetBounds())
        {
            var quantile = point.Add(6);
            quantile.SetDouble(1, part.Bound);
            if (!_isStale) quantile.SetDouble(2, part.Value);
        }
    }
}
