namespace Weir.Protocol.Prometheus;

/// <summary>The formats of a scrape response.</summary>
public enum ExpositionFormat : byte
{
    /// <summary>Prometheus' text formats 0.0.4 and 1.0.0.</summary>
    Text,

    /// <summary>OpenMetrics 0.0.1 and 1.0.0.</summary>
    OpenMetrics,

    /// <summary>A sequence of <c>io.prometheus.client.MetricFamily</c> messages, each prefixed with its
    /// length.</summary>
    Protobuf,
}

/// <summary>The type that a scrape response declares for a metric.</summary>
public enum MetricType : byte
{
    Unknown,
    Counter,
    Gauge,
    Histogram,
    GaugeHistogram,
    Summary,
    Info,
    StateSet,
}

/// <summary>Options for parsing a page, which is the body of a scrape response.</summary>
/// <param name="Now">The time for samples without a timestamp, in milliseconds since the Unix epoch.</param>
public readonly record struct PageOptions(long Now)
{
    /// <summary>Whether samples keep the timestamps that the target exposes.</summary>
    public bool HonorsTimestamps { get; init; } = true;

    /// <summary>Whether the native form is read if a histogram has both a native and a classic form.</summary>
    public bool ReadsNativeHistograms { get; init; }

    /// <summary>The maximum number of buckets of a native histogram, above which buckets are merged. 0 means no
    /// limit.</summary>
    public uint HistogramBucketsMax { get; init; }

    /// <summary>The minimum growth factor from one bucket's bound to the next. Narrower buckets are merged. 0 means no
    /// limit.</summary>
    public double HistogramFactorMin { get; init; }

    /// <summary>Whether the classic form of a histogram is read in addition to its native form.</summary>
    public bool ReadsClassicBesideNative { get; init; }
}

/// <summary>One sample of a scrape response. Its spans are valid until the next sample is read.</summary>
public readonly ref struct ExposedSample
{
    /// <summary>Name and labels in the text format, the same bytes at each scrape: <c>up{job="x"}</c>.</summary>
    public ReadOnlySpan<byte> Series { get; init; }

    public double Value { get; init; }

    /// <summary>Milliseconds since the Unix epoch.</summary>
    public long Timestamp { get; init; }

    /// <summary>Whether the target exposed the timestamp. Otherwise it is the time of the scrape.</summary>
    public bool HasTimestamp { get; init; }

    /// <summary>When the counter began, in milliseconds since the Unix epoch; 0: unknown.</summary>
    public long Start { get; init; }

    /// <summary>The sample's exemplars and native histogram, if it has any. They are already encoded as fields 3 and 4
    /// of a remote-write <c>TimeSeries</c>.</summary>
    public ReadOnlySpan<byte> Wire { get; init; }

    /// <summary>Whether the sample is a native histogram in <see cref="Wire"/>, and has no value.</summary>
    public bool IsHistogram { get; init; }

    public MetricType Type { get; init; }

    /// <summary>The type from the last <c># TYPE</c> line before the sample, even if that line is about another metric.
    /// <see cref="MetricType.Unknown"/> in the protobuf format, which has no such lines.</summary>
    public MetricType TypeAbove { get; init; }

    /// <summary>The unit of the metric. Empty if the target declares none.</summary>
    public ReadOnlySpan<byte> Unit { get; init; }
}

/// <summary>Receives the samples of a scrape response, in order.</summary>
public interface ISampleSink
{
    /// <summary>The series that probably comes next, as it appeared in <see cref="ExposedSample.Series"/> before. May
    /// be empty. If it matches, the parser need not search for the end of the series.</summary>
    ReadOnlySpan<byte> Expected => default;

    /// <returns>False to stop reading the rest of the response.</returns>
    bool Add(in ExposedSample sample);

    /// <summary>Receives the type, help and unit of a metric, before its samples.</summary>
    /// <param name="metadata">A <c>MetricMetadata</c> message, encoded as field 3 of a remote-write
    /// <c>WriteRequest</c>. It is valid only during this call.</param>
    void Describe(ReadOnlySpan<byte> metadata)
    {
    }
}
