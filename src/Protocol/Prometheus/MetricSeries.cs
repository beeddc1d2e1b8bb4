using Weir.Protocol.Protobuf;

namespace Weir.Protocol.Prometheus;

/// <summary>The role of a series within a metric that consists of several series.</summary>
internal enum MetricPart
{
    /// <summary>The value of a counter, a quantile, or a series without a special role in its metric's type.</summary>
    Whole,
    Bucket,
    Sum,
    Count,

    /// <summary>A <c>_created</c> series, whose value is the start time of the metric.</summary>
    Created,
}

/// <summary>Finds the identity that all series of one metric share: the series without its name suffix and without the
/// label <c>le</c> or <c>quantile</c>.</summary>
internal static class MetricSeries
{
    /// <summary>Writes the part of the sample's series that it shares with the other series of its metric.</summary>
    /// <param name="bound">The value of <c>le</c> or <c>quantile</c>, or NaN if there is no such label.</param>
    public static MetricPart Write(in ExposedSample sample, FieldBuffer destination, out double bound)
    {
        bound = double.NaN;
        destination.Clear();
        var name = SeriesReader.NameOf(sample.Series);
        var part = PartOf(name, sample.Type, out var suffix);
        name = name[..^suffix];
        var isPlain = MetricNames.IsLegacyMetric(name);
        if (isPlain) destination.Raw(name);
        else AddQuoted(destination, "{"u8, name);
        var separator = isPlain ? (byte)'{' : (byte)',';
        var bounds = sample.Type == MetricType.Histogram ? "le"u8
            : sample.Type == MetricType.Summary ? "quantile"u8 : default;
        var labels = new SeriesReader(sample.Series);
        while (labels.TryRead())
        {
            if (labels.Name.SequenceEqual(SeriesReader.MetricName)) continue;
            if (labels.Name.SequenceEqual(bounds) && SampleNumber.TryParse(labels.Value, out var number))
            {
                bound = number;
                continue;
            }

            destination.Raw(separator);
            separator = (byte)',';
            if (MetricNames.IsLegacyLabel(labels.Name)) destination.Raw(labels.Name);
            else AddQuoted(destination, default, labels.Name);
            AddQuoted(destination, "="u8, labels.Value);
        }

        if (!isPlain || separator == (byte)',') destination.Raw((byte)'}');
        // A malformed series is passed on unchanged, and is rejected later.
        return labels.Problem.Length > 0 || (part == MetricPart.Bucket && double.IsNaN(bound))
            ? MetricPart.Whole : part;
    }

    private static MetricPart PartOf(ReadOnlySpan<byte> name, MetricType type, out int suffix)
    {
        (var part, suffix) = name.EndsWith("_created"u8) ? (MetricPart.Created, 8)
            : type == MetricType.Counter ? (MetricPart.Whole, name.EndsWith("_total"u8) ? 6 : 0)
            : name.EndsWith("_bucket"u8) ? (MetricPart.Bucket, 7)
            : name.EndsWith("_sum"u8) ? (MetricPart.Sum, 4)
            : name.EndsWith("_count"u8) ? (MetricPart.Count, 6)
            : (MetricPart.Whole, 0);
        return part;
    }

    private static void AddQuoted(FieldBuffer destination, ReadOnlySpan<byte> before, ReadOnlySpan<byte> text)
    {
        destination.Raw(before);
        destination.Raw((byte)'"');
        destination.Raw(text);
        destination.Raw((byte)'"');
    }
}
