using Weir.Protocol.Batches;
using Weir.Routing.Pipeline.Discovery;
using Weir.Routing.Pipeline.Scraping;

namespace Weir.Node.Collect.Metrics.Scraping;

/// <summary>A set of targets, with the settings that their scrapes share.</summary>
/// <param name="Name">Distinguishes the jobs of a component. It is "" for <c>prometheus.scrape</c>.</param>
/// <param name="Unusable">The reasons why further targets cannot be scraped at all.</param>
/// <param name="Refusal">Why all scrapes of the job fail, such as an exceeded <c>target_limit</c>, or "" if they can
/// run.</param>
internal sealed record ScrapeJob(
    string Name, ScrapeOptions Options, ScrapeRules Rules, PageClient Client, IReadOnlyList<ScrapeTarget> Targets,
    IReadOnlyList<string> Unusable, string Refusal)
{
    /// <summary>The OpenTelemetry resource attributes of each target. They are not part of the target itself, so that
    /// targets that differ only in these attributes are scraped once.</summary>
    private Dictionary<ScrapeTarget, LabelSet> ResourceAttributes { get; init; } = [];

    /// <param name="started">When this node began to scrape.</param>
    public static ScrapeJob Create(
        string name, ScrapeOptions options, PageClient client, LabelSets sets, DateTimeOffset started)
    {
        var defaults = new TargetDefaults
        {
            JobName = options.JobName,
            Scheme = options.Scheme,
            MetricsPath = options.MetricsPath,
            Parameters = options.Parameters,
            Interval = options.ScrapeInterval,
            Timeout = options.Timeout,
        };
        var (targets, unusable) = (new HashSet<ScrapeTarget>(), new List<string>());
        var attributes = new Dictionary<ScrapeTarget, LabelSet>();
        foreach (var labels in options.Targets)
        {
            if (StoppedTargets.IsMarked(labels)) continue;
            if (ScrapeTarget.Create(labels, defaults, sets, out var problem) is not { } target) unusable.Add(problem);
            else if (targets.Add(target) && options.PassesDiscovery)
                attributes.Add(target, DiscoveredAttributes.Create(labels, sets));
        }

        var refusal = options.TargetLimit > 0 && targets.Count > options.TargetLimit
            ? $"target_limit exceeded: {targets.Count} targets, the limit is {options.TargetLimit}" : "";
        var rules = options.Rules;
        // Add zero samples only for counters that started after this node began to scrape, and never in a cluster.
        // Otherwise newer samples of the series may already have been sent.
        if (options is { StartTimestampZeroIngestion: true, IsClustered: false })
            rules = rules with { StartsAfter = started.ToUnixTimeMilliseconds() };
        return new ScrapeJob(name, options with { Targets = [] }, rules, client, [.. targets], unusable, refusal)
        {
            ResourceAttributes = attributes,
        };
    }

    public ScrapeOrigin CreateOrigin(ScrapeTarget target) =>
        new(target.Labels, target.Url.Scheme, ResourceAttributes.GetValueOrDefault(target));
}
