namespace Weir.Protocol.Prometheus;

/// <summary>The formats in which targets answer.</summary>
public enum ExpositionFormat : byte
{
    /// <summary>Prometheus' text formats 0.0.4 and 1.0.0.</summary>
    Text,

    /// <summary>OpenMetrics 0.0.1 and 1.0.0.</summary>
    OpenMetrics,

    /// <summary><c>io.prometheus.client.MetricFamily</c>, each with its length before it.</summary>
    Protobuf,
}

/// <summary>What a page says that a metric is.</summary>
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

/// <summary>How pages are read.</summary>
/// <param name="Now">Time of samples without one: milliseconds since the Unix epoch.</param>
public readonly record struct PageOptions(long Now)
{
    /// <summary>Whether samples keep the times that the page gives them.</summary>
    public bool HonorsTimestamps { get; init; } = true;

    /// <summary>Whether native histograms are read where a histogram has both forms.</summary>
    public bool ReadsNativeHistograms { get; init; }

    /// <summary>Buckets of a native histogram at the most: more are merged; 0: any number.</summary>
    public uint HistogramBucketsMax { get; init; }

    /// <summary>The least factor from one bucket's bound to the next: narrower ones are merged; 0: any.</summary>
    public double HistogramFactorMin { get; init; }

    /// <summary>Whether the classic form is read as well where the native one is.</summary>
    public bool ReadsClassicBesideNative { get; init; }
}

/// <summary>One sample of a page. All of it is valid until the next is read.</summary>
public readonly ref struct ExposedSample
{
    /// <summary>Name and labels in the text format, the same bytes at each scrape: <c>up{job="x"}</c>.</summary>
    public ReadOnlySpan<byte> Series { get; init; }

    public double Value { get; init; }

    /// <summary>Milliseconds since the Unix epoch.</summary>
    public long Timestamp { get; init; }

    /// <summary>The page gave the time, it is not that of the scrape.</summary>
    public bool HasTimestamp { get; init; }

    /// <summary>When the counter began, in milliseconds since the Unix epoch; 0: unknown.</summary>
    public long Start { get; init; }

    /// <summary>Exemplars and a native histogram as TimeSeries' fields 3 and 4 of remote write.</summary>
    public ReadOnlySpan<byte> Wire { get; init; }

    /// <summary>There is no value: <see cref="Wire"/> has a histogram.</summary>
    public bool IsHistogram { get; init; }

    public MetricType Type { get; init; }

    /// <summary>What the last <c># TYPE</c> before it says, of whatever metric.</summary>
    public MetricType TypeAbove { get; init; }

    /// <summary>"" where the page names none.</summary>
    public ReadOnlySpan<byte> Unit { get; init; }
}

/// <summary>Takes the samples of a page in its order.</summary>
public interface ISampleSink
{
    /// <summary>The series that probably comes next, as <see cref="ExposedSample.Series"/> had it before; may be empty.
    /// Where it does come, its end need not be searched for.</summary>
    ReadOnlySpan<byte> Expected => default;

    /// <returns>False: the rest of the page is not wanted.</returns>
    bool Add(in ExposedSample sample);

    /// <summary>Takes what the page says of a metric; its samples follow.</summary>
    /// <param name="metadata">A field 3 of remote write's <c>WriteRequest</c>; valid until the next call.</param>
    void Describe(ReadOnlySpan<byte> metadata)
    {
    }
}
