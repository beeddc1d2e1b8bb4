using System.Text.Json;
using Weir.Node.Collect.Kubernetes.Api;
using Weir.Node.Collect.Kubernetes.Targets;
using Weir.Node.Collect.Metrics.Scraping;
using Weir.Routing.Configuration.Binding;
using Weir.Routing.Expressions.Time;
using Weir.Routing.Foundation.Faults;
using Weir.Routing.Pipeline.Relabeling;

namespace Weir.Node.Collect.Metrics.Monitors;

/// <summary>Reads the fields of one resource that all kinds of resources have in common.</summary>
/// <remarks>An invalid field throws a <see cref="Routing.Pipeline.Components.ComponentException"/> with the field's
/// path.</remarks>
internal sealed class MonitorReader(MonitorObject resource, MonitorOptions options, WatchPool pool)
{
    /// <summary>Maximum number of endpoints, target lists or namespaces in one resource. The limit exists because each
    /// of them needs an HTTP client or Kubernetes watches.</summary>
    public const int PartsMax = 500;

    public SpecField Spec => new(resource.Spec, "spec");

    public ObjectMetadata About => resource.Metadata;

    /// <summary>The resource's namespace and name, as used in job names.</summary>
    public string Key => resource.Key;

    public MonitorOptions Options => options;

    public WatchPool Pool => pool;

    public CredentialReader Credentials { get; } = new(pool, resource.Metadata.Namespace, options);

    /// <summary>Faults for unsupported parts of the resource, which are ignored. The rest still applies.</summary>
    public List<Fault> Ignored { get; } = [];

    /// <summary>Reads a job's scrape options.</summary>
    /// <param name="owner">The endpoint or spec that has the timeout, credentials and parameters.</param>
    /// <param name="server">The object that has the scheme and proxy: the owner, or a prober.</param>
    public ScrapeOptions ReadScrape(SpecField owner, SpecField server, SpecField interval)
    {
        var usual = options.Scrape.ToScrapeOptions();
        var (every, timeout) = (interval.Duration ?? usual.ScrapeInterval, owner["scrapeTimeout"].Duration);
        if (timeout > every)
            throw owner["scrapeTimeout"].Wrong($"it is longer than the interval, {GoDuration.Format(every)}");
        timeout ??= usual.ScrapeTimeout > every ? every : usual.ScrapeTimeout;
        var scheme = server["scheme"].TextOr("http").ToLowerInvariant();
        if (scheme is not ("http" or "https")) throw server["scheme"].Wrong("it must be http or https");
        return usual with
        {
            ScrapeInterval = every,
            ScrapeTimeout = timeout > WaitAttribute.Max ? WaitAttribute.Max : timeout,
            Scheme = scheme,
            Parameters = ReadParameters(owner["params"]),
            HonorLabels = owner["honorLabels"].Flag ?? false,
            HonorTimestamps = owner["honorTimestamps"].Flag ?? true,
            EnableCompression = owner["enableCompression"].Flag ?? true,
            Http = Credentials.Read(owner, server),
            ScrapeProtocols = Spec["scrapeProtocols"].Items() is { Count: > 0 } wanted
                ? [.. wanted.Select(ProtocolOf).Distinct()] : usual.ScrapeProtocols,
            BodySizeLimit = Spec["bodySizeLimit"].Size,
            SampleLimit = Spec["sampleLimit"].Limit is > 0 and var limit ? limit : usual.SampleLimit,
            TargetLimit = Spec["targetLimit"].Limit,
            LabelLimit = Spec["labelLimit"].Limit,
            LabelNameLengthLimit = Spec["labelNameLengthLimit"].Limit,
            LabelValueLengthLimit = Spec["labelValueLengthLimit"].Limit,
            Clustering = options.Clustering,
        };
    }

    /// <summary>Creates the target sources for the Kubernetes objects that a resource's selectors match.</summary>
    /// <param name="owner">The object that has <c>selector</c> and <c>namespaceSelector</c>.</param>
    /// <returns>One source for each namespace, so that an unreadable namespace does not affect the others.</returns>
    public IReadOnlyList<ITargetSource> ReadSelection(SpecField owner, KubernetesRole role)
    {
        var (labels, spaces) = (owner["selector"], owner["namespaceSelector"]);
        var selector = new LabelSelector(
            labels["matchLabels"].ToMap(value => value.Text),
            [.. labels["matchExpressions"].Items().Select(ConditionOf)]);
        var attached = new AttachMetadataOptions { Node = owner["attachMetadata"]["node"].Flag ?? false };
        IEnumerable<string> names = spaces["any"].Flag == true ? [""]
            : spaces["matchNames"].Items(PartsMax) is { Count: > 0 } given ? given.Select(NamespaceOf)
            : [About.Namespace];
        return
        [
            .. names.Distinct().Select(name => new SelectedObjects(pool, selector, new KubernetesTargetsOptions
            {
                Role = role, AttachMetadata = attached, Namespaces = new() { Names = name.Length > 0 ? [name] : [] },
            })),
        ];
    }

    /// <param name="owner">The object that has <c>metricRelabelings</c>.</param>
    /// <param name="rules">The target relabeling rules. They run after the component's rules.</param>
    public JobPlan CreateJob(
        ScrapeOptions scrape, SpecField owner, IReadOnlyList<ITargetSource> sources, IEnumerable<RuleOptions> rules) =>
        new(scrape, sources,
            new RelabelRules(
                [.. options.Rules.Select(Rule.WithDefaults), Rule.Copy("job", "__tmp_prometheus_job_name"), .. rules]),
            Rule.Read(owner["metricRelabelings"]) is { Count: > 0 } ofSeries ? new RelabelRules(ofSeries) : null);

    /// <summary>Reads the URL query parameters in <c>params</c>. A Probe has a list of names with values, and the other
    /// kinds have a map.</summary>
    private static Dictionary<string, IReadOnlyList<string>> ReadParameters(SpecField given)
    {
        if (given.Value.ValueKind != JsonValueKind.Array) return given.ToMap(values => values.Texts());
        var parameters = new Dictionary<string, IReadOnlyList<string>>(StringComparer.Ordinal);
        foreach (var one in given.Items()) parameters[one["name"].RequiredText()] = one["values"].Texts();
        return parameters;
    }

    private static string NamespaceOf(SpecField name) =>
        MonitorKind.IsNamespace(name.Text) ? name.Text : throw name.Wrong("it is not a valid namespace name");

    private static LabelCondition ConditionOf(SpecField one) =>
        one["operator"].Text is "In" or "NotIn" or "Exists" or "DoesNotExist"
            ? new LabelCondition(one["key"].RequiredText(), one["operator"].Text, one["values"].Texts())
            : throw one["operator"].Wrong("it must be In, NotIn, Exists or DoesNotExist");

    private static ScrapeProtocol ProtocolOf(SpecField name) => name.Text switch
    {
        "PrometheusProto" => ScrapeProtocol.PrometheusProto,
        "OpenMetricsText1.0.0" => ScrapeProtocol.OpenMetricsText100,
        "OpenMetricsText0.0.1" => ScrapeProtocol.OpenMetricsText001,
        "PrometheusText1.0.0" => ScrapeProtocol.PrometheusText100,
        "PrometheusText0.0.4" => ScrapeProtocol.PrometheusText004,
        _ => throw name.Wrong($"\"{name.Text}\" is not a scrape protocol such as PrometheusText0.0.4"),
    };
}
