using Weir.Protocol.Batches;
using Weir.Routing.Delivery.Lanes;
using Weir.Routing.Delivery.Ledger;
using Weir.Routing.Delivery.Pushing.Pushes;
using Weir.Routing.Foundation.Metrics;
using Weir.Routing.Foundation.Ports;

namespace Weir.Routing.Delivery.Pushing.Sending;

/// <summary>The log messages and metrics for lookups and unverified entries.</summary>
internal sealed class LookupEvents(NodeEvents node)
{
    private readonly MetricFamily _lookups = node.Metrics.Counter(
        "weir_reconcile_lookups_total",
        "Pushes of unknown outcome that Weir looked up at the endpoint, by result.",
        "component_id", "host", "tenant", "outcome");

    private readonly MetricFamily _lookupEntries = node.Metrics.Counter(
        "weir_reconcile_entries_total", "Entries looked up, by result. Only missing entries are resent.",
        "component_id", "host", "tenant", "state");

    private readonly MetricFamily _lookupQueries = node.Metrics.Counter(
        "weir_reconcile_queries_total", "Queries sent for lookups.", "component_id", "host", "tenant");

    private readonly MetricFamily _lookupBytes = node.Metrics.Counter(
        "weir_reconcile_answer_bytes_total", "Bytes of lookup responses.", "component_id", "host", "tenant");

    private readonly MetricFamily _unverified = node.Metrics.Counter(
        "weir_unverified_entries_total", "Sent entries whose rejection Loki's response could have hidden.",
        "component_id", "host", "tenant");

    internal void EntriesUnverified(string component, string host, string tenant, long entries, bool hasRejections)
    {
        _unverified.With(component, host, tenant).Add(entries);
        CountUnverified(component, hasRejections ? Losses.NoProofAmidRejections : Losses.NoProof, entries);
    }

    /// <summary>Counts entries that were sent again after a rejection, for a note in this node's status.</summary>
    internal void EntriesRetried(string component, RetryCause cause, long entries)
    {
        if (entries > 0) CountUnverified(component, Losses.GetRetryReason(cause), entries);
    }

    /// <summary>Counts unverified entries. They are recorded without a source, so they appear in this node's status,
    /// but not in the ledger of any source.</summary>
    internal void CountUnverified(string component, string reason, long entries)
    {
        node.Ledger.Add(new LedgerNote(Source: "", component, Tenant: "", reason, entries, Bytes: 0));
        node.Ledger.RequestCommit?.Invoke();
    }

    internal LookupMetrics LookupMetricsOf(string component, string host, string tenant) => new(
        _lookupQueries.With(component, host, tenant), _lookupBytes.With(component, host, tenant),
        outcome => _lookups.With(component, host, tenant, OutcomeWord(outcome)),
        state => _lookupEntries.With(component, host, tenant, state));

    internal void PushLookedUp(LaneKey lane, in Lookup lookup, int entries, int found, bool isOff)
    {
        var (severity, message) = lookup.Outcome switch
        {
            LookupOutcome.Found or LookupOutcome.Missing or LookupOutcome.Partly =>
                (LogSeverity.Info, "looked up a push of unknown outcome: only missing entries are resent"),
            LookupOutcome.Refused when isOff => (LogSeverity.Warn,
                "the endpoint rejects queries: pushes of unknown outcome are resent without a check; next try in "
                + $"{EndpointLookup.AskAgainAfter.TotalMinutes:0} minutes; give the credentials read access"),
            LookupOutcome.Unreachable => (LogSeverity.Debug, "a push of unknown outcome cannot be looked up yet"),
            _ => (LogSeverity.Warn, "a push of unknown outcome could not be looked up"),
        };
        node.Log.Write(severity, lane.Destination, message, new("endpoint", lane.Endpoint), new("tenant", lane.Tenant),
            new("outcome", OutcomeWord(lookup.Outcome)), new("entries", entries), new("found", found),
            new("detail", lookup.Detail.Length > 300 ? lookup.Detail[..300] : lookup.Detail));
    }

    private static string OutcomeWord(LookupOutcome outcome) => outcome switch
    {
        LookupOutcome.Found => "found",
        LookupOutcome.Missing => "missing",
        LookupOutcome.Partly => "partly",
        LookupOutcome.Refused => "refused",
        LookupOutcome.SkippedOverLimit => "skipped_over_limit",
        _ => "failed",
    };
}

/// <summary>The metric series that a lane's lookups update.</summary>
internal sealed record LookupMetrics(
    Metric Queries, Metric AnswerBytes, Func<LookupOutcome, Metric> Outcome, Func<string, Metric> Entries);
