namespace Weir.Routing.Foundation.Faults;

/// <summary>Faults of <c>prometheus.scrape</c> and the <c>prometheus.operator</c> components.</summary>
internal static class ScrapeFaults
{
    public static readonly FaultKind Unreachable = new("scrape.unreachable", FaultLevel.Warning)
    {
        Meaning = "The connection to a target fails. Its `up` series is 0.",
        Cause = "a target cannot be scraped: {subject}: {error}",
        Remedy = "check that the target is running and reachable; `weir nodes NODE` lists all targets",
    };

    public static readonly FaultKind Timeout = new("scrape.timeout", FaultLevel.Warning)
    {
        Meaning = "A target sends no complete response within scrape_timeout.",
        Cause = "a target cannot be scraped: {subject}: {error}",
        Remedy = "check the target's load and the network, or raise {own_scrape_timeout}",
    };

    public static readonly FaultKind Rejected = new("scrape.rejected", FaultLevel.Warning)
    {
        Meaning = "A target responds with a status other than 200.",
        Cause = "a target cannot be scraped: {subject}: {error}",
        Remedy = "[[{redirected:unless}check {own_metrics_path}, the credentials and the target's log]]"
            + "[[{redirected:if}scrape the address of the redirect directly, or let the target answer by itself]]",
    };

    public static readonly FaultKind InvalidResponse = new("scrape.invalid_response", FaultLevel.Warning)
    {
        Meaning = "A target responds with status 200, but not with valid metrics.",
        Cause = "a target cannot be scraped: {subject}: {error}",
        Remedy = "check that this URL serves valid metrics within the label limits",
    };

    public static readonly FaultKind TooLarge = new("scrape.too_large", FaultLevel.Warning)
    {
        Meaning = "A response exceeds body_size_limit, sample_limit, or what fits into Weir's memory.",
        Cause = "a target cannot be scraped: {subject}: {error}",
        Remedy = "raise the limit, or expose fewer series",
    };

    public static readonly FaultKind TooManyTargets = new("scrape.too_many_targets", FaultLevel.Warning)
    {
        Meaning = "A job has more targets than target_limit, so none is scraped.",
        Cause = "a target cannot be scraped: {subject}: {error}",
        Remedy = "raise {own_target_limit}, or drop targets with {own_target_rules}",
    };

    public static readonly FaultKind ExporterFailed = new("scrape.exporter_failed", FaultLevel.Warning)
    {
        Meaning = "A built-in exporter fails with an unexpected error. Its `up` series is 0, and the other targets "
            + "are still scraped.",
        Cause = "a built-in exporter fails: {subject}: {error}",
        Remedy = "if this lasts, report it as a bug, with the archive that `weir support` writes",
    };

    public static readonly FaultKind Hung = new("scrape.hung", FaultLevel.Error)
    {
        Meaning = "A scrape continues long after its timeout, because a built-in exporter is stuck in a system call.",
        Cause = "the scrape of {subject} does not end",
        Remedy = "check for a hung mount or device (`sudo dmesg`), or disable the collector that reads it",
        Effect = HealthEffect.Degraded,
    };

    public static readonly FaultKind TargetInvalid = new("scrape.target_invalid", FaultLevel.Warning)
    {
        Meaning = "The labels of a target do not describe a valid scrape.",
        Cause = "{targets:target} cannot be used: {error}",
        Remedy = "correct the target's labels, or the relabeling rules that set them",
    };

    public static readonly FaultKind SamplesDropped = new("scrape.samples_dropped", FaultLevel.Warning)
    {
        Meaning = "A response has duplicate series, or timestamps that are out of range.",
        Cause = "{subject}: {error}",
        Remedy = "correct the target's metrics; for wrong timestamps, set {own_scrape_time}",
    };

    public static readonly FaultKind Blocked = new("scrape.blocked", FaultLevel.Error)
    {
        Meaning = "Scrapes are skipped, because the pipeline has not accepted the previous samples yet.",
        Cause = "skipping scrapes: downstream components accept no more samples",
        Remedy = "fix the spool or lane problem first; scraping then resumes automatically",
        Effect = HealthEffect.Blocked,
    };

    public static readonly FaultKind ResourceInvalid = new("scrape.resource_invalid", FaultLevel.Warning)
    {
        Meaning = "A ServiceMonitor, PodMonitor, Probe or ScrapeConfig is invalid, or refers to a key that is "
            + "missing.",
        Cause = "[[{subject}: ]]{error}",
        Remedy = "correct the resource with `kubectl -n NAMESPACE edit KIND NAME`",
    };
}
