using System.Collections.Concurrent;
using Weir.Node.Collect.Sources.FileLog.Operators;
using Weir.Protocol.Otlp;
using Weir.Routing.Foundation.Metrics;
using Weir.Routing.Foundation.Ports;
using Weir.Routing.Pipeline.Components;

namespace Weir.Node.Collect.Sources.FileLog.Records;

/// <summary>The record metrics of one component. Also logs each distinct operator error once.</summary>
internal sealed class RecordEvents(IComponentHost host)
{
    // The error counter for each operator and message that has occurred. This stays small, because error messages never
    // quote records.
    private readonly ConcurrentDictionary<(string Operator, string Cause), Metric> _causes = new();

    private readonly MetricFamily _errors = host.Events.Metrics.Counter("weir_receiver_filelog_errors_total",
        "Records that an operator could not be applied to.", "component_id", "operator");

    public Metric Accepted { get; } = host.Events.Metrics.Counter("otelcol_receiver_accepted_log_records_total",
        "Log records accepted and stored in the spool.", "component_id").With(host.Id);

    public Metric Cut { get; } = host.Events.Metrics.Counter("weir_receiver_filelog_cut_records_total",
        "Records cut short because the text was too long or its last part did not arrive in time.",
        "component_id").With(host.Id);

    public void Failed(ErrorRule rule, string cause, string path)
    {
        if (!_causes.TryGetValue((rule.Operator, cause), out var count)
            && _causes.TryAdd((rule.Operator, cause), count = _errors.With(host.Id, rule.Operator)) && !rule.IsQuiet)
        {
            host.Events.Log.Write(LogSeverity.Warn, host.Id,
                $"an operator failed on some records, which {(rule.Drops ? "are dropped" : "are forwarded")}",
                new LogField("operator", rule.Operator), new LogField("error", cause), new LogField("path", path));
        }

        count.Increment();
    }

    /// <param name="kept">The batch of remaining records, whose checkpoint also covers the dropped ones.</param>
    public void Dropped(TelemetryBatch kept, int count) =>
        host.Events.Ledger.Dropped(kept, host.Id, "", "operator", count, 0);
}
