using System.Text;
using Weir.Node.Collect.Metrics.Scraping;
using Weir.Protocol.Batches;
using Weir.Protocol.Prometheus;
using Weir.Routing.Expressions.Time;
using Weir.Routing.Pipeline.Relabeling;
using Weir.Routing.Pipeline.Scraping;

namespace Weir.Node.Collect.Metrics.Monitors;

/// <summary>One job as a resource defines it. Combined with the current targets, it produces a
/// <see cref="ScrapeJob"/>.</summary>
/// <param name="metricRules">The <c>metricRelabelings</c> rules, or null if there are none.</param>
internal sealed class JobPlan(
    ScrapeOptions options, IReadOnlyList<ITargetSource> sources, RelabelRules targetRules, RelabelRules? metricRules)
{
    /// <summary>The shortest allowed scrape interval, the same as for <c>prometheus.scrape</c>. One loop starts the
    /// scrapes of all resources, so a shorter interval could delay the others.</summary>
    public static readonly TimeSpan IntervalMin = TimeSpan.FromMilliseconds(10);

    private IReadOnlyList<ITargetSource> _listed = [];
    private ScrapeJob? _made;
    private long _madeAt;

    public ScrapeOptions Options => options;

    public IReadOnlyList<ITargetSource> Sources => sources;

    /// <param name="before">The job's previous plan. Its targets are used for sources whose first listing has not
    /// completed, so that a reload does not mark live series stale.</param>
    /// <returns>The job, which is the same instance as before if nothing has changed.</returns>
    public ScrapeJob MakeJob(PageClient client, LabelSets sets, DateTimeOffset started, JobPlan? before)
    {
        var changes = sources.Sum(source => source.Changes);
        if (_made?.Client == client && _madeAt == changes) return _made;
        _listed = [.. sources.SelectMany(source => source.IsListed ? [source] : FindFormer(source, before))];
        var found = _listed.SelectMany(source => source.Targets).Select(target => targetRules.Apply(WithJob(target)));
        var job = ScrapeJob.Create(
            options.JobName, options with { Targets = [.. found.OfType<IReadOnlyDictionary<string, string>>()] },
            client, sets, started);
        var byProblem = job.Targets.ToLookup(ProblemOf);
        var problems = byProblem.Select(same => same.Key).Where(problem => problem.Length > 0);
        _madeAt = changes;
        return _made = job with
        {
            Rules = job.Rules with { MetricRules = metricRules },
            Targets = [.. byProblem[""]],
            Unusable = [.. job.Unusable.Concat(problems).Select(problem => $"{job.Name}: {problem}")],
        };
    }

    private static IEnumerable<ITargetSource> FindFormer(ITargetSource source, JobPlan? before) =>
        before?._listed.Where(former => former.Scope == source.Scope) ?? [];

    /// <summary>Returns why a target is rejected because it could harm the scrapes of other resources, or "" if it is
    /// valid.</summary>
    private static string ProblemOf(ScrapeTarget target)
    {
        if (target.Interval < IntervalMin)
            return $"{target.Address}: its interval is shorter than {GoDuration.Format(IntervalMin)}";
        // A metrics backend may reject a whole request because of one invalid name.
        foreach (var (name, _) in target.Labels.Labels)
        {
            if (!MetricNames.IsLegacyLabel(Encoding.UTF8.GetBytes(name)))
                return $"{target.Address}: \"{name}\" is not a valid label name: use letters, digits and underscores";
        }

        return "";
    }

    /// <summary>Adds the job's name, scheme, path and other settings to a target's labels, so that relabeling rules can
    /// read them, as in Prometheus. Labels that the target already has are kept.</summary>
    private Dictionary<string, string> WithJob(IReadOnlyDictionary<string, string> target)
    {
        var labels = new Dictionary<string, string>(target, StringComparer.Ordinal);
        Add("job", options.JobName);
        Add("__scheme__", options.Scheme);
        Add("__metrics_path__", options.MetricsPath);
        Add("__scrape_interval__", Shortest(options.ScrapeInterval));
        Add("__scrape_timeout__", Shortest(options.Timeout));
        foreach (var (name, values) in options.Parameters)
            if (values.Count > 0) Add($"__param_{name}", values[0]);
        return labels;

        void Add(string name, string value)
        {
            if (labels.GetValueOrDefault(name, "").Length == 0) labels[name] = value;
        }
    }

    /// <summary>Formats a duration as Prometheus does, without trailing zero units: <c>1m</c> instead of Go's
    /// <c>1m0s</c>.</summary>
    private static string Shortest(TimeSpan time) => GoDuration.Format(time)
        .Replace("m0s", "m", StringComparison.Ordinal).Replace("h0m", "h", StringComparison.Ordinal);
}
