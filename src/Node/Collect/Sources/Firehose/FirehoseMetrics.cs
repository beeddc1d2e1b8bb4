using Weir.Routing.Foundation.Metrics;

namespace Weir.Node.Collect.Sources.Firehose;

/// <summary>The record metrics of one <c>loki.source.awsfirehose</c>, with Alloy's names.</summary>
internal sealed class FirehoseMetrics(NodeEvents events, string component)
{
    private readonly MetricFamily _records = events.Metrics.Counter("loki_source_awsfirehose_records_received",
        "Total number of records received by type.", "component_id", "type");

    private readonly MetricFamily _errors = events.Metrics.Counter("loki_source_awsfirehose_record_errors",
        "Total number of errors while decoding AWS Firehose records.", "component_id", "reason");

    public void Received(bool isCloudWatch) =>
        _records.With(component, isCloudWatch ? "cloudwatch-logs" : "direct-put").Increment();

    /// <summary>Counts an undecodable record as lost.</summary>
    public void Damaged(string reason)
    {
        _errors.With(component, reason).Increment();
        events.Ledger.Missed(component, "malformed", 1);
    }
}
