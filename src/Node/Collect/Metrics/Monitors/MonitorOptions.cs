using Weir.Node.Collect.Kubernetes.Api;
using Weir.Node.Collect.Kubernetes.Logs;
using Weir.Node.Collect.Metrics.Scraping;
using Weir.Routing.Configuration.Binding;
using Weir.Routing.Pipeline.Components;
using Weir.Routing.Pipeline.Relabeling;

namespace Weir.Node.Collect.Metrics.Monitors;

/// <summary><c>prometheus.operator.servicemonitors</c> scrapes the targets selected by Kubernetes ServiceMonitor
/// resources.</summary>
[Component("prometheus.operator.servicemonitors")]
public sealed record ServiceMonitorsOptions : MonitorOptions
{
    /// <summary>Whether a ServiceMonitor may reference files on this node: <c>bearerTokenFile</c>, and <c>caFile</c>,
    /// <c>certFile</c> and <c>keyFile</c> of <c>tlsConfig</c>. Anyone who can write a ServiceMonitor can then have any
    /// file sent to their own server.</summary>
    [Argument("allow_arbitrary_file_access")]
    public bool AllowsFiles { get; init; }

    internal override MonitorKind Kind => new("ServiceMonitor", "v1", "servicemonitors", EndpointJobs.OfServices);
}

/// <summary><c>prometheus.operator.podmonitors</c> scrapes the targets selected by Kubernetes PodMonitor
/// resources.</summary>
[Component("prometheus.operator.podmonitors")]
public sealed record PodMonitorsOptions : MonitorOptions
{
    internal override MonitorKind Kind => new("PodMonitor", "v1", "podmonitors", EndpointJobs.OfPods);
}

/// <summary><c>prometheus.operator.probes</c> scrapes probers for the targets defined by Kubernetes Probe
/// resources.</summary>
[Component("prometheus.operator.probes")]
public sealed record ProbesOptions : MonitorOptions
{
    internal override MonitorKind Kind => new("Probe", "v1", "probes", ProbeJobs.Of);
}

/// <summary><c>prometheus.operator.scrapeconfigs</c> scrapes the targets defined by Kubernetes ScrapeConfig
/// resources.</summary>
[Component("prometheus.operator.scrapeconfigs", Stability = Stability.Experimental)]
public sealed record ScrapeConfigsOptions : MonitorOptions
{
    internal override MonitorKind Kind => new("ScrapeConfig", "v1alpha1", "scrapeconfigs", ScrapeConfigJobs.Of);
}

/// <summary>The kind of Kubernetes object from which the addresses of a service are discovered.</summary>
public enum ServiceRole : byte
{
    Endpoints,

    [Spelling("endpointslice")]
    EndpointSlice,
}

/// <summary>The options that all <c>prometheus.operator.…</c> components share: which resources to use, and how to
/// scrape their targets.</summary>
public abstract record MonitorOptions : IValidated, IClusteredOptions
{
    /// <summary>Receivers of the samples.</summary>
    [Argument("forward_to", Required = true)]
    public IReadOnlyList<ISamplesReceiver> ForwardTo { get; init; } = [];

    /// <summary>Namespaces to search for resources. Defaults to all. A resource can select targets in other
    /// namespaces.</summary>
    [Argument("namespaces")]
    public IReadOnlyList<string> Namespaces { get; init; } = [];

    /// <summary>Kubernetes role used to discover the endpoints of a service. Applies only to ServiceMonitors.</summary>
    [Argument("kubernetes_role")]
    public ServiceRole Role { get; init; }

    /// <summary>Timeout for the initial sync of resources. After it, the component reports unhealthy, scrapes the
    /// targets found so far, and keeps retrying.</summary>
    [Argument("informer_sync_timeout")]
    [Range(Min = "1ms"), Clamped]
    [Wait]
    public TimeSpan SyncTimeout { get; init; } = TimeSpan.FromMinutes(1);

    /// <summary>How to reach the cluster.</summary>
    [Block("client")]
    public KubernetesClientOptions Client { get; init; } = new();

    /// <summary>Selects the resources to use.</summary>
    [Block("selector")]
    public LabelSelectorOptions Selector { get; init; } = new();

    /// <summary>A relabeling rule for all targets. These rules run before a resource's own rules.</summary>
    [Block("rule")]
    public IReadOnlyList<RuleOptions> Rules { get; init; } = [];

    /// <summary>How targets are scraped.</summary>
    [Block("scrape")]
    public MonitorScrapeOptions Scrape { get; init; } = new();

    /// <summary>Divides the targets among the nodes of a cluster.</summary>
    [Block("clustering")]
    public ScrapeClusteringOptions Clustering { get; init; } = new();

    /// <inheritdoc/>
    public bool IsClustered => Clustering.Enabled;

    internal abstract MonitorKind Kind { get; }

    /// <inheritdoc/>
    public void Validate(OptionProblems problems)
    {
        foreach (var name in Namespaces.Where(name => name.Length > 0 && !MonitorKind.IsNamespace(name)))
            problems.Add("namespaces", $"\"{name}\" is not a valid namespace name");
    }
}

/// <summary><c>scrape</c> configures how the targets of all resources are scraped.</summary>
public sealed record MonitorScrapeOptions
{
    /// <summary>Scrape interval for resources that do not set one. 0 means 1 minute.</summary>
    [Argument("default_scrape_interval")]
    [Range(Min = "0s")]
    public TimeSpan Interval { get; init; }

    /// <summary>Scrape timeout for resources that do not set one, capped at the interval. 0 means 10 seconds.</summary>
    [Argument("default_scrape_timeout")]
    [Range(Min = "0s")]
    [Wait]
    public TimeSpan Timeout { get; init; }

    /// <summary>Maximum number of samples per scrape for resources without a <c>sampleLimit</c>. 0 means no
    /// limit.</summary>
    [Argument("default_sample_limit")]
    public uint SampleLimit { get; init; }

    /// <summary>Whether native histograms are read.</summary>
    [Argument("scrape_native_histograms")]
    public bool NativeHistograms { get; init; }

    /// <summary>Whether to also scrape the classic form of a native histogram.</summary>
    [Argument("scrape_classic_histograms")]
    public bool ClassicHistograms { get; init; }

    /// <summary>Whether to convert classic histograms to native histograms with custom buckets.</summary>
    [Argument("convert_classic_histograms_to_nhcb")]
    public bool ConvertsClassicHistograms { get; init; }

    /// <summary>Maximum number of buckets in a native histogram. When there are more, buckets are merged.</summary>
    [Argument("native_histogram_bucket_limit")]
    public uint BucketLimit { get; init; }

    /// <summary>Minimum ratio between the upper and the lower bound of a bucket in a native histogram, such as 1.1.
    /// Narrower buckets are merged. 0 means no minimum.</summary>
    [Argument("native_histogram_min_bucket_factor")]
    public double BucketFactorMin { get; init; }

    /// <summary>Whether types, help texts and units are sent with the samples.</summary>
    [Argument("honor_metadata")]
    public bool HonorMetadata { get; init; }

    /// <summary>Whether series get the labels <c>__type__</c> and <c>__unit__</c>.</summary>
    [Argument("enable_type_and_unit_labels")]
    public bool AddsTypeAndUnit { get; init; }

    /// <summary>Whether counters that started since the last scrape get a zero sample at their start time. Requires the
    /// OpenMetrics format, and has no effect when clustering is enabled.</summary>
    [Argument("start_timestamp_zero_ingestion")]
    public bool AddsStartSamples { get; init; }

    /// <summary>Returns the default options for a job whose resource sets none.</summary>
    internal ScrapeOptions ToScrapeOptions() => new()
    {
        ScrapeInterval = Interval > TimeSpan.Zero ? Interval : TimeSpan.FromMinutes(1),
        ScrapeTimeout = Timeout > TimeSpan.Zero ? Timeout : null,
        SampleLimit = SampleLimit,
        ScrapeNativeHistograms = NativeHistograms,
        ScrapeClassicHistograms = ClassicHistograms,
        ConvertClassicHistogramsToNhcb = ConvertsClassicHistograms,
        NativeHistogramBucketLimit = BucketLimit,
        NativeHistogramMinBucketFactor = BucketFactorMin,
        HonorMetadata = HonorMetadata,
        EnableTypeAndUnitLabels = AddsTypeAndUnit,
        StartTimestampZeroIngestion = AddsStartSamples,
    };
}
