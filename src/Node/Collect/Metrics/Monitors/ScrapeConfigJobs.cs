using Weir.Node.Collect.Discovery;
using Weir.Routing.Configuration.Binding;
using Weir.Routing.Pipeline.Relabeling;

namespace Weir.Node.Collect.Metrics.Monitors;

/// <summary>Builds the jobs of a ScrapeConfig: one for each static target list, and one for each HTTP
/// discovery.</summary>
internal static class ScrapeConfigJobs
{
    private const string Served = "httpSDConfigs";

    public static IEnumerable<JobPlan> Of(MonitorReader reader)
    {
        var spec = reader.Spec;
        var scrape = reader.ReadScrape(spec, spec, spec["scrapeInterval"])
            with { MetricsPath = spec["metricsPath"].TextOr("/metrics") };
        RuleOptions[] rules =
        [
            Rule.Set($"{Rule.Meta}scrapeconfig_namespace", reader.About.Namespace),
            Rule.Set($"{Rule.Meta}scrapeconfig_name", reader.About.Name),
            .. Rule.Read(spec["relabelings"]),
        ];
        reader.Ignored.AddRange(
            from field in spec.ToMap(field => field)
            where field.Key.EndsWith("SDConfigs", StringComparison.Ordinal) && field.Key != Served
                && field.Value.Items().Count > 0
            select MonitorHealth.CreateInvalid(
                $"{field.Value.Path} is not supported: use staticConfigs or {Served}"));

        foreach (var (at, listed) in spec["staticConfigs"].Items(MonitorReader.PartsMax).Index())
        {
            yield return reader.CreateJob(
                scrape with { JobName = $"scrapeConfig/{reader.Key}/static/{at}" }, spec,
                [new ListedTargets(listed["targets"].Texts(), listed["labels"].ToMap(value => value.Text))],
                [.. rules, Rule.Copy(Rule.Address, "instance")]);
        }

        foreach (var (at, server) in spec[Served].Items(MonitorReader.PartsMax).Index())
        {
            yield return reader.CreateJob(
                scrape with { JobName = $"scrapeConfig/{reader.Key}/http/{at}" }, spec,
                [new ServedTargets(ReadServer(reader, server), reader.Pool)], rules);
        }
    }

    private static HttpTargetsOptions ReadServer(MonitorReader reader, SpecField server)
    {
        var period = server["refreshInterval"].Duration ?? TimeSpan.FromSeconds(30);
        return server.Checked(new HttpTargetsOptions
        {
            Url = server["url"].RequiredText(),
            RefreshInterval = TimeSpan.FromTicks(
                Math.Clamp(period.Ticks, JobPlan.IntervalMin.Ticks, WaitAttribute.Max.Ticks)),
            Http = reader.Credentials.Read(server, server),
        });
    }
}
