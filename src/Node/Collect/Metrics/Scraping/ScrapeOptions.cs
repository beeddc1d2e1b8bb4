using Weir.Routing.Configuration.Binding;
using Weir.Routing.Configuration.Http;
using Weir.Routing.Configuration.Values;
using Weir.Routing.Expressions.Time;
using Weir.Routing.Pipeline.Components;
using Weir.Routing.Pipeline.Scraping;

namespace Weir.Node.Collect.Metrics.Scraping;

/// <summary>A format that targets are asked for.</summary>
public enum ScrapeProtocol
{
    [Spelling("PrometheusProto")]
    PrometheusProto,

    [Spelling("OpenMetricsText1.0.0")]
    OpenMetricsText100,

    [Spelling("OpenMetricsText0.0.1")]
    OpenMetricsText001,

    [Spelling("PrometheusText1.0.0")]
    PrometheusText100,

    [Spelling("PrometheusText0.0.4")]
    PrometheusText004,
}

/// <summary>Which metric and label names are valid.</summary>
public enum NameValidation
{
    /// <summary>Letters, digits and underscores, and in metric names also colons. A name must not start with a
    /// digit.</summary>
    Legacy,

    /// <summary>Any character.</summary>
    Utf8,
}

/// <summary>How targets are asked to escape names with non-legacy characters.</summary>
public enum NameEscaping
{
    [Spelling("underscores")]
    Underscores,

    [Spelling("dots")]
    Dots,

    [Spelling("values")]
    Values,

    [Spelling("allow-utf-8")]
    AllowUtf8,
}

/// <summary><c>prometheus.scrape</c> scrapes metrics from targets at a regular interval. A limit of 0 disables that
/// limit, except for <c>body_size_limit</c>.</summary>
[Component("prometheus.scrape")]
public sealed record ScrapeOptions : IValidated, IClusteredOptions
{
    private static readonly ScrapeProtocol[] TextFirst =
    [
        ScrapeProtocol.OpenMetricsText100, ScrapeProtocol.OpenMetricsText001, ScrapeProtocol.PrometheusText100,
        ScrapeProtocol.PrometheusText004,
    ];

    /// <summary>Targets with their address in <c>__address__</c>, and the labels of their series.</summary>
    [Argument("targets", Required = true)]
    public IReadOnlyList<IReadOnlyDictionary<string, string>> Targets { get; init; } = [];

    /// <summary>Receivers of the samples.</summary>
    [Argument("forward_to", Required = true)]
    public IReadOnlyList<ISamplesReceiver> ForwardTo { get; init; } = [];

    /// <summary>Value of the label <c>job</c> for targets that do not have it. Defaults to the component ID.</summary>
    [Argument("job_name")]
    public string JobName { get; init; } = "";

    /// <summary>How often each target is scraped.</summary>
    [Argument("scrape_interval")]
    [Range(Min = "10ms")]
    public TimeSpan ScrapeInterval { get; init; } = TimeSpan.FromMinutes(1);

    /// <summary>Scrape timeout. Must not exceed the interval. Defaults to 10 seconds, or the interval if that is
    /// shorter.</summary>
    [Argument("scrape_timeout")]
    [Range(Min = "1ms"), Clamped]
    [Wait]
    public TimeSpan? ScrapeTimeout { get; init; }

    /// <summary>HTTP path of the metrics endpoint.</summary>
    [Argument("metrics_path")]
    public string MetricsPath { get; init; } = "/metrics";

    /// <summary><c>http</c> or <c>https</c>.</summary>
    [Argument("scheme")]
    public string Scheme { get; init; } = "http";

    /// <summary>Query parameters.</summary>
    [Argument("params")]
    public IReadOnlyDictionary<string, IReadOnlyList<string>> Parameters { get; init; } =
        new Dictionary<string, IReadOnlyList<string>>();

    /// <summary>Whether scraped labels override conflicting target labels. Otherwise they get the prefix
    /// <c>exported_</c>.</summary>
    [Argument("honor_labels")]
    public bool HonorLabels { get; init; }

    /// <summary>Whether samples keep the timestamps that the target exposes.</summary>
    [Argument("honor_timestamps")]
    public bool HonorTimestamps { get; init; } = true;

    /// <summary>Whether types, help texts and units are sent with the samples.</summary>
    [Argument("honor_metadata")]
    public bool HonorMetadata
    {
        get;
        init
        {
            field = value;
            PassesDiscovery = value;
        }
    } = true;

    /// <summary>Whether a target's discovery labels are passed to <c>otelcol.receiver.prometheus</c>. As in Alloy, this
    /// requires an explicit <c>honor_metadata = true</c>.</summary>
    internal bool PassesDiscovery { get; private init; }

    /// <summary>Whether series with their own timestamps are marked stale when they end.</summary>
    [Argument("track_timestamps_staleness")]
    public bool TrackTimestampsStaleness { get; init; }

    /// <summary>Protocols to negotiate, in order of preference. When native histograms are on, protobuf comes first by
    /// default.</summary>
    [Argument("scrape_protocols")]
    public IReadOnlyList<ScrapeProtocol> ScrapeProtocols { get; init; } = TextFirst;

    /// <summary>Legacy setting that prefers protobuf and enables native histograms.</summary>
    [Argument("enable_protobuf_negotiation")]
    public bool EnableProtobufNegotiation { get; init; }

    /// <summary>Protocol to assume for responses whose content type is missing or unknown.</summary>
    [EmptyIsDefault]
    [Argument("scrape_fallback_protocol")]
    public ScrapeProtocol ScrapeFallbackProtocol { get; init; } = ScrapeProtocol.PrometheusText004;

    /// <summary>Whether native histograms are read.</summary>
    [Argument("scrape_native_histograms")]
    public bool ScrapeNativeHistograms { get; init; }

    /// <summary>Whether to also scrape the classic form of a native histogram.</summary>
    [Argument("scrape_classic_histograms")]
    public bool ScrapeClassicHistograms { get; init; }

    /// <summary>Whether to convert classic histograms to native histograms with custom buckets.</summary>
    [Argument("convert_classic_histograms_to_nhcb")]
    public bool ConvertClassicHistogramsToNhcb { get; init; }

    /// <summary>Maximum number of buckets in a native histogram. When there are more, buckets are merged. If that is
    /// not enough, the scrape fails.</summary>
    [Argument("native_histogram_bucket_limit")]
    public uint NativeHistogramBucketLimit { get; init; }

    /// <summary>Minimum ratio between the upper and the lower bound of a bucket in a native histogram, such as 1.1.
    /// Narrower buckets are merged. 0 means no minimum.</summary>
    [Argument("native_histogram_min_bucket_factor")]
    public double NativeHistogramMinBucketFactor { get; init; }

    /// <summary>Whether counters that started since the last scrape get a zero sample at their start time. Requires the
    /// OpenMetrics format, and has no effect when clustering is enabled.</summary>
    [Argument("start_timestamp_zero_ingestion")]
    public bool StartTimestampZeroIngestion { get; init; }

    /// <summary>Whether series get the labels <c>__type__</c> and <c>__unit__</c>.</summary>
    [Argument("enable_type_and_unit_labels")]
    public bool EnableTypeAndUnitLabels { get; init; }

    /// <summary>Which names of metrics and labels are valid.</summary>
    [Argument("metric_name_validation_scheme")]
    public NameValidation MetricNameValidationScheme { get; init; }

    /// <summary>Escaping scheme to request for names with non-legacy characters. Defaults to <c>underscores</c>, or
    /// <c>allow-utf-8</c> with UTF-8 name validation.</summary>
    [EmptyIsDefault]
    [Argument("metric_name_escaping_scheme")]
    public NameEscaping? MetricNameEscapingScheme { get; init; }

    /// <summary>Whether targets may compress their responses.</summary>
    [Argument("enable_compression")]
    public bool EnableCompression { get; init; } = true;

    /// <summary>Adds the timeout, the sample limit and the response size of each scrape as metrics.</summary>
    [Argument("extra_metrics")]
    public bool ExtraMetrics { get; init; }

    /// <summary>File that gets a line of JSON for each failed scrape.</summary>
    [Argument("scrape_failure_log_file")]
    public string ScrapeFailureLogFile { get; init; } = "";

    /// <summary>Maximum uncompressed response size. 0 means 128 MiB.</summary>
    [Argument("body_size_limit")]
    public ByteSize BodySizeLimit { get; init; }

    /// <summary>Maximum number of samples per scrape. When there are more, the scrape fails.</summary>
    [Argument("sample_limit")]
    public uint SampleLimit { get; init; }

    /// <summary>Maximum number of targets. When there are more, all scrapes fail.</summary>
    [Argument("target_limit")]
    public uint TargetLimit { get; init; }

    /// <summary>Maximum number of labels per series. When one has more, the scrape fails.</summary>
    [Argument("label_limit")]
    public uint LabelLimit { get; init; }

    /// <summary>Maximum length of a label name, in bytes. When one is longer, the scrape fails.</summary>
    [Argument("label_name_length_limit")]
    public uint LabelNameLengthLimit { get; init; }

    /// <summary>Maximum length of a label value, in bytes. When one is longer, the scrape fails.</summary>
    [Argument("label_value_length_limit")]
    public uint LabelValueLengthLimit { get; init; }

    /// <summary>Divides the targets among the nodes of a cluster.</summary>
    [Block("clustering")]
    public ScrapeClusteringOptions Clustering { get; init; } = new();

    [Inline]
    public HttpClientOptions Http { get; init; } = new();

    /// <inheritdoc/>
    public bool IsClustered => Clustering.Enabled;

    internal TimeSpan Timeout => ScrapeTimeout
        ?? (ScrapeInterval < TargetDefaults.TimeoutMax ? ScrapeInterval : TargetDefaults.TimeoutMax);

    internal bool ReadsNativeHistograms => ScrapeNativeHistograms || EnableProtobufNegotiation;

    /// <summary>The protocols to negotiate, in order of preference.</summary>
    internal IReadOnlyList<ScrapeProtocol> Protocols => !IsTextFirst ? ScrapeProtocols
        : ReadsNativeHistograms ? [ScrapeProtocol.PrometheusProto, .. TextFirst] : TextFirst;

    private bool IsTextFirst => ScrapeProtocols.Count == 0 || ScrapeProtocols.SequenceEqual(TextFirst);

    internal NameEscaping Escaping => MetricNameEscapingScheme
        ?? (MetricNameValidationScheme == NameValidation.Utf8 ? NameEscaping.AllowUtf8 : NameEscaping.Underscores);

    internal ScrapeRules Rules => new()
    {
        HonorsLabels = HonorLabels,
        HonorsMetadata = HonorMetadata,
        TracksTimestampsStaleness = TrackTimestampsStaleness,
        TakesUtf8Names = MetricNameValidationScheme == NameValidation.Utf8,
        AddsTypeAndUnit = EnableTypeAndUnitLabels,
        SampleLimit = SampleLimit,
        LabelLimit = LabelLimit,
        LabelNameLengthLimit = LabelNameLengthLimit,
        LabelValueLengthLimit = LabelValueLengthLimit,
    };

    /// <inheritdoc/>
    public void Validate(OptionProblems problems)
    {
        if (Timeout > ScrapeInterval)
        {
            problems.Add("scrape_timeout", $"it is {GoDuration.Format(Timeout)}, longer than scrape_interval, "
                + GoDuration.Format(ScrapeInterval), "shorten it, or scrape less often");
        }

        var isSchemeUsed = Targets.Count == 0 || !Targets.All(target => target.ContainsKey("__scheme__"));
        if (isSchemeUsed && Scheme.ToLowerInvariant() is not ("http" or "https"))
            problems.AddUnusable("scheme", "only targets with their own __scheme__ are scraped", "use http or https");
        if (EnableProtobufNegotiation && !IsTextFirst)
            problems.Add("enable_protobuf_negotiation", "cannot be combined with custom scrape_protocols");
        if (ScrapeProtocols.Count == 0) problems.Warn("scrape_protocols", "is empty, so the default is used");
        if (ScrapeProtocols.Distinct().Count() < ScrapeProtocols.Count)
            problems.Add("scrape_protocols", "contains a duplicate protocol");
        if (ReadsNativeHistograms && !Protocols.Contains(ScrapeProtocol.PrometheusProto))
            problems.Add("scrape_native_histograms", "native histograms require protobuf",
                "add \"PrometheusProto\" to scrape_protocols");
        if (MetricNameEscapingScheme == NameEscaping.AllowUtf8 && MetricNameValidationScheme == NameValidation.Legacy)
            problems.Add("metric_name_escaping_scheme", "allow-utf-8 cannot be used with legacy name validation",
                "set metric_name_validation_scheme = \"utf8\"");
    }
}

/// <summary><c>clustering</c> divides the targets among the nodes of a cluster.</summary>
public sealed record ScrapeClusteringOptions
{
    /// <summary>Whether each target is scraped by only one of the nodes that have this component.</summary>
    [Argument("enabled", Required = true)]
    public bool Enabled { get; init; }
}
