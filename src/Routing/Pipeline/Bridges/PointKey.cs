using Weir.Protocol.Batches;
using Weir.Protocol.Prometheus;

namespace Weir.Routing.Pipeline.Bridges;

/// <summary>Identifies an OTLP data point. The keys of all samples of one histogram or summary are equal.</summary>
/// <param name="Labels">The labels of any one of the point's samples.</param>
/// <param name="Timestamp">Milliseconds since the Unix epoch.</param>
internal readonly record struct PointKey(SampleFamily Family, PointKind Kind, LabelSet Labels, long Timestamp)
{
    /// <summary>The label that distinguishes the point's buckets or quantiles. Null for other kinds of points, on which
    /// <c>le</c> and <c>quantile</c> are ordinary labels.</summary>
    public string? BoundLabel => Kind switch
    {
        PointKind.Histogram => "le",
        PointKind.Summary => "quantile",
        _ => null,
    };

    /// <summary>Whether all samples of the point have this label in common.</summary>
    public bool IsShared(string label) => label != SeriesLabels.Name && label != BoundLabel;

    public bool Equals(PointKey other)
    {
        if (Kind != other.Kind || Timestamp != other.Timestamp || Family.Name != other.Family.Name) return false;
        var left = Labels.Labels;
        var right = other.Labels.Labels;
        while (true)
        {
            left = SkipToShared(left);
            right = SkipToShared(right);
            if (left.IsEmpty || right.IsEmpty) return left.Length == right.Length;
            if (left[0] != right[0]) return false;
            left = left[1..];
            right = right[1..];
        }
    }

    public override int GetHashCode()
    {
        var hash = (Family.Name, Timestamp).GetHashCode();
        foreach (var label in Labels.Labels)
            if (IsShared(label.Name)) hash = (hash, label).GetHashCode();
        return hash;
    }

    private ReadOnlySpan<Label> SkipToShared(ReadOnlySpan<Label> labels)
    {
        while (!labels.IsEmpty && !IsShared(labels[0].Name)) labels = labels[1..];
        return labels;
    }
}
