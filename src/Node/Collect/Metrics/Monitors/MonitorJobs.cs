using Weir.Node.Collect.Kubernetes.Api;
using Weir.Node.Collect.Metrics.Exporters;
using Weir.Node.Collect.Metrics.Scraping;
using Weir.Routing.Configuration.Binding;
using Weir.Routing.Foundation.Faults;
using Weir.Routing.Foundation.Ports;
using Weir.Routing.Pipeline.Components;

namespace Weir.Node.Collect.Metrics.Monitors;

/// <summary>A resource, with the jobs that are scraped for it.</summary>
/// <param name="Reading">The parsed resource. Null while its namespace is being listed again, during which its jobs
/// keep running.</param>
internal sealed record KnownMonitor(
    MonitorObject Resource, MonitorReading? Reading, IReadOnlyList<ScrapeJob> Jobs, IReadOnlyList<Fault> Faults)
{
    /// <summary>The plans that produced the jobs.</summary>
    public IReadOnlyList<JobPlan> Plans { get; init; } = [];
}

/// <summary>Keeps the jobs of a scrape loop in sync with the cluster's resources.</summary>
/// <remarks>While a response from the API is pending, the affected jobs keep running unchanged.</remarks>
internal sealed class MonitorJobs(IComponentHost host, ScrapeLoop loop)
{
    // This registry of in-process exporters stays empty on purpose, so that the author of a ServiceMonitor or another
    // resource cannot scrape Weir's own exporters.
    private readonly ExporterPages _exporters = new();
    private volatile IReadOnlyList<KnownMonitor> _monitors = [];

    public IReadOnlyList<KnownMonitor> Monitors => _monitors;

    /// <summary>Makes the jobs of these resources, and hands them to the loop. Calls must not overlap.</summary>
    /// <param name="keeps">Returns whether a namespace's resources are unknown, so that its current jobs must keep
    /// running.</param>
    public void Follow(
        IEnumerable<MonitorObject> resources, Func<string, bool> keeps, MonitorOptions options, WatchPool pool)
    {
        var before = _monitors.ToDictionary(monitor => monitor.Resource.Key);
        var monitors = new List<KnownMonitor>();
        foreach (var resource in resources)
        {
            before.Remove(resource.Key, out var known);
            var reading = known?.Reading?.HoldsFor(resource, options, pool) == true
                ? known.Reading : Read(resource, options, pool);
            monitors.Add(Make(resource, reading, known ?? new KnownMonitor(resource, reading, [], [])));
        }

        monitors.AddRange(before.Values.Where(monitor => keeps(monitor.Resource.Metadata.Namespace))
            .Select(monitor => monitor with { Reading = null }));
        _monitors = monitors;
        List<ScrapeJob> jobs = [.. monitors.SelectMany(monitor => monitor.Jobs)];
        if (!jobs.SequenceEqual(loop.Jobs, ReferenceEqualityComparer.Instance)) loop.Replace(jobs);
    }

    private MonitorReading Read(MonitorObject resource, MonitorOptions options, WatchPool pool)
    {
        var reading = new MonitorReading(resource, options, pool);
        foreach (var place in reading.IsWaiting ? [] : reading.Files)
        {
            host.Events.Log.Write(LogSeverity.Warn, host.Id, "a ServiceMonitor references a file on this node",
                new LogField("resource", resource.Key), new LogField("field", place));
        }

        return reading;
    }

    private KnownMonitor Make(MonitorObject resource, MonitorReading reading, KnownMonitor before)
    {
        var faults = reading.Faults.ToList();
        if (reading.IsWaiting) return before with { Resource = resource, Reading = reading, Faults = faults };
        var jobs = new List<ScrapeJob>();
        var plans = new List<JobPlan>();
        foreach (var plan in reading.Plans)
        {
            var known = before.Jobs.FirstOrDefault(job => job.Name == plan.Options.JobName);
            var former = before.Plans.FirstOrDefault(other => other.Options.JobName == plan.Options.JobName);
            if (plan.Sources.Any(source => source.IsListed))
            {
                if (ClientOf(plan.Options, known?.Client, faults) is not { } client) continue;
                jobs.Add(plan.MakeJob(client, host.Labels, loop.Started, former));
                plans.Add(plan);
            }
            else if (known is not null && former is not null)
            {
                jobs.Add(known);
                plans.Add(former);
            }
        }

        return new KnownMonitor(resource, reading, jobs, faults) { Plans = plans };
    }

    /// <returns>Null if a certificate cannot be read.</returns>
    private PageClient? ClientOf(ScrapeOptions options, PageClient? known, List<Fault> faults)
    {
        try
        {
            return known is not null && OptionEquality.AreEqual(known.Http, options.Http)
                ? known : new PageClient(options.Http, _exporters, host.Time);
        }
        catch (ComponentException unreadable)
        {
            faults.Add(MonitorHealth.CreateInvalid($"{options.JobName}: {unreadable.Message}"));
            return null;
        }
    }
}
