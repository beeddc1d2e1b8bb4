using Weir.Node.Collect.Metrics.Exporters.Blackbox;
using Weir.Node.Watch.HostChecks.Model;
using Weir.Protocol.Cluster;
using Weir.Routing.Foundation.Text;
using Weir.Routing.Pipeline.Components;

namespace Weir.Node.Watch.HostChecks;

/// <summary>Reads the latest results of <c>prometheus.exporter.blackbox</c>. It probes nothing itself.</summary>
internal static class ProbeCheck
{
    /// <summary>A probe result is ignored once it is older than this many of its intervals, and older than
    /// <see cref="AgeMin"/>. Its target is then taken to be no longer scraped.</summary>
    private const int IntervalsMax = 3;

    private static readonly TimeSpan AgeMin = TimeSpan.FromMinutes(5), FirstAgeMax = TimeSpan.FromDays(1);

    /// <summary>For this long after a start, a target without a result is still expected to get one.</summary>
    private static readonly TimeSpan FirstProbeWithin = TimeSpan.FromHours(1);

    public static HostReport Look(IReadOnlyList<ComponentState> components, DateTimeOffset now, TimeSpan uptime)
    {
        var report = new HostReport();
        var results = components.Select(one => one.Status).OfType<IReadOnlyList<ProbeStatus>>().SelectMany(all => all)
            .Where(result => IsCurrent(result, now)).ToLookup(result => result.Label);
        foreach (var target in results)
        {
            var failed = target.Where(result => result.Problem is not null).MinBy(result => result.FailingSince);
            if (failed is not null)
            {
                report.Readings.Add(new HostReading
                {
                    Check = HostCheck.Probe, Subject = target.Key,
                    Value = (long)(failed.At - failed.FailingSince).TotalSeconds,
                    Detail = failed.Problem!.Replace(failed.Target, target.Key, StringComparison.Ordinal),
                });
            }

            var expiry = target.Min(result => result.ExpiresAt);
            if (expiry is null && failed is not null) report.Readings.Add(Unknown(HostCheck.Certificate, target.Key));
            if (expiry is null || (expiry.Value - now).TotalDays > HostCheckLimits.CertificateDaysMax) continue;
            report.Readings.Add(new HostReading
            {
                Check = HostCheck.Certificate, Subject = target.Key, Value = expiry.Value.ToUnixTimeSeconds(),
                Lifetime = (long)target.First(result => result.ExpiresAt == expiry).Lifetime.TotalSeconds,
            });
        }

        if (uptime >= FirstProbeWithin) return report;
        var awaited = components.Select(one => one.Options).OfType<BlackboxOptions>()
            .SelectMany(options => options.AllTargets()).Select(target => new DisplayUrl(target.Address).Bare)
            .Where(target => !results.Contains(target)).Distinct();
        foreach (var target in awaited)
            report.Readings.Add([Unknown(HostCheck.Probe, target), Unknown(HostCheck.Certificate, target)]);
        return report;
    }

    private static HostReading Unknown(HostCheck check, string target) =>
        new() { Check = check, Subject = target, IsUnknown = true };

    private static bool IsCurrent(ProbeStatus result, DateTimeOffset now) => now - result.At < AgeMin
        || now - result.At < (result.Interval > TimeSpan.Zero ? IntervalsMax * result.Interval : FirstAgeMax);
}
