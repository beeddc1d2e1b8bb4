using Weir.Protocol.Fragments;
using Weir.Routing.Foundation.Faults;
using Weir.Routing.Foundation.Metrics;
using Weir.Routing.Foundation.Ports;

namespace Weir.Routing.Delivery.Lanes;

/// <summary>The log messages and metrics for lanes, and for entries that are not delivered.</summary>
internal sealed class LaneEvents(NodeEvents node)
{
    private readonly PushFamilies _lines = PushFamilies.OfLines(node.Metrics);

    // Created on first use, so that a node does not export metrics for signals that it never sends.
    private readonly Lazy<PushFamilies> _samples = new(() => PushFamilies.OfSamples(node.Metrics));
    private readonly Lazy<PushFamilies> _records = new(() => PushFamilies.OfTelemetry(node.Metrics, "log_records"));
    private readonly Lazy<PushFamilies> _points = new(() => PushFamilies.OfTelemetry(node.Metrics, "metric_points"));
    private readonly Lazy<PushFamilies> _spans = new(() => PushFamilies.OfTelemetry(node.Metrics, "spans"));

    private readonly MetricFamily _tenantsRefused = node.Metrics.Counter(
        "weir_write_refused_tenant_entries_total",
        "Entries of tenants beyond max_tenants, which became dead letters.", "component_id");

    public void EntriesDropped(string component, string host, string tenant, string reason, int entries, long bytes)
    {
        var families = FamiliesOf(component);
        var family = DropReason.IsOnPurpose(reason) ? families.DroppedEntries
            : families.FailedEntries ?? families.DroppedEntries;
        var counted = family.With(component, host, tenant, reason);
        // Log only the first drop for each reason. The counter shows the rest.
        if (counted.Value == 0)
        {
            var content = FragmentKinds.ContentOf(component);
            node.Log.Write(LogSeverity.Warn, component, $"{content} are not delivered",
                new("reason", reason), new("host", host), new("tenant", tenant), new(content, entries));
        }

        counted.Add((long)entries);
        families.DroppedBytes.With(component, host, tenant, reason).Add(bytes);
    }

    internal LaneMetrics MetricsOf(LaneKey lane, string host, string tenant)
    {
        var component = lane.Destination;
        // This lane only feeds tail sampling, so its spans are counted in a registry that is not exported. The exporter
        // counts the spans that the sampling keeps.
        var families = lane.Endpoint == LaneKey.Decision
            ? PushFamilies.OfTelemetry(new MetricRegistry(), "spans") : FamiliesOf(component);
        // Create the failure series with an empty reason label. Alloy's alerts add the failed records to the sent ones,
        // which requires two series with the same labels.
        if (families.IsTelemetry) families.FailedEntries!.With(component, host, tenant, "");
        // Export 0 before anything is rejected, because a dashboard panel without data looks broken.
        (families.FailedEntries ?? families.DroppedEntries).With(component, host, tenant, DropReason.IngesterError);
        families.DroppedBytes.With(component, host, tenant, DropReason.IngesterError);
        families.Shards?.With(component, host, tenant).Set(1);
        families.MetadataBytes?.With(component, host, tenant);
        string[] place = families.Size.LabelNames.Contains("tenant") ? [host, tenant] : [host];
        return new LaneMetrics(
            families.SentBytes.With(component, host, tenant), families.SentEntries.With(component, host, tenant),
            families.Retries.With(component, host, tenant), families.Size.With([component, .. place]),
            families.Propagation.With([component, .. place]),
            status => families.Duration.With([component, status, .. place]))
        {
            RetriedEntries = families.RetriedEntries?.With(component, host, tenant),
            NewestSent = families.NewestSent?.With(component, host, tenant) is { } sent ? new SentProgress(sent) : null,
        };
    }

    public void LaneTroubled(LaneKey lane, LaneState state, Fault fault, TimeSpan nextAttempt)
    {
        var severity = state == LaneState.Misconfigured ? LogSeverity.Error : LogSeverity.Warn;
        var message = state switch
        {
            LaneState.Misconfigured => "the endpoint rejects this node; nothing is lost",
            LaneState.Throttled => "the endpoint is rate limiting this lane",
            _ when Carrier.Of(lane) is { } carrier => $"{carrier.Refusal}; they stay in the spool",
            _ => $"the endpoint is not accepting {FragmentKinds.ContentOf(lane.Destination)}; they stay in the spool",
        };
        node.Log.Write(severity, lane.Destination, message, new("endpoint", lane.Endpoint), new("tenant", lane.Tenant),
            new("error", LaneErrors.GetText(fault)),
            new("next_attempt_seconds", Math.Round(nextAttempt.TotalSeconds, 1)), new("code", fault.Code));
    }

    public void LaneRecovered(LaneKey lane, TimeSpan trouble) =>
        node.Log.Write(LogSeverity.Info, lane.Destination,
            $"the endpoint accepts {FragmentKinds.ContentOf(lane.Destination)} again",
            new("endpoint", lane.Endpoint), new("tenant", lane.Tenant),
            new("after_seconds", Math.Round(trouble.TotalSeconds, 1)));

    public void LaneOrphaned(LaneKey lane, long fragments, long bytes) =>
        node.Log.Write(LogSeverity.Warn, lane.Destination,
            "fragments are kept for an endpoint that is not configured; they are sent if it returns",
            new("endpoint", lane.Endpoint), new("tenant", lane.Tenant),
            new("fragments", fragments), new("bytes", bytes));

    public void EntriesRefused(LaneKey lane, string reason, int status, string detail, int entries) =>
        node.Log.Write(LogSeverity.Warn, lane.Destination,
            $"the endpoint rejected {FragmentKinds.ContentOf(lane.Destination)}; they are kept as dead letters: weir "
            + "deadletters lists them",
            new("endpoint", lane.Endpoint), new("tenant", lane.Tenant), new("reason", reason), new("status", status),
            new(FragmentKinds.ContentOf(lane.Destination), entries),
            new("detail", detail.Length > 300 ? detail[..300] : detail));

    public void TenantsRefused(string destination, int tenantsMax, int entries)
    {
        var counted = _tenantsRefused.With(destination);
        // Log only the first time. The component's health and the counter show the rest.
        if (counted.Value == 0)
        {
            node.Log.Write(LogSeverity.Warn, destination,
                "max_tenants is exceeded: entries of additional tenants become dead letters",
                new LogField("max_tenants", tenantsMax));
        }

        counted.Add((long)entries);
    }

    public void StoppedUnstored(string destination, TimeSpan waited) =>
        node.Log.Write(LogSeverity.Warn, "spool",
            "stopped before all data was in the spool; sources read the rest again after the next start",
            new("component", destination), new("waited", $"{waited.TotalSeconds:0.#}s"));

    private PushFamilies FamiliesOf(string component) => FragmentKinds.Of(component) switch
    {
        FragmentKind.RemoteWrite => _samples.Value,
        FragmentKind.OtlpLogs => _records.Value,
        FragmentKind.OtlpMetrics => _points.Value,
        FragmentKind.OtlpTraces => _spans.Value,
        _ => _lines,
    };
}

/// <summary>The metric series that one lane updates, looked up once.</summary>
internal sealed record LaneMetrics(
    Metric SentBytes, Metric SentEntries, Metric Retries, Metric RequestSize, Metric Propagation,
    Func<string, Metric> RequestDuration)
{
    /// <summary>Null, like <see cref="NewestSent"/>, unless the lane pushes samples.</summary>
    public Metric? RetriedEntries { get; init; }

    public SentProgress? NewestSent { get; init; }
}
