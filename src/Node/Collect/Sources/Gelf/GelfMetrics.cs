using Weir.Protocol.Batches;
using Weir.Routing.Foundation.Metrics;

namespace Weir.Node.Collect.Sources.Gelf;

/// <summary>The metrics of one <c>loki.source.gelf</c>. They have Alloy's names where Alloy has the same
/// metric.</summary>
internal sealed class GelfMetrics(NodeEvents events, string component) : ILossCounter
{
    private const string Id = "component_id";

    private readonly MetricFamily _dropped = events.Metrics.Counter(
        "weir_source_gelf_dropped_messages_total", "Messages dropped, by reason.", Id, "reason");

    private readonly Metric _malformed = events.Metrics.Counter(
        "gelf_target_parsing_errors_total", "Total number of parsing errors while receiving gelf messages", Id)
        .With(component);

    /// <inheritdoc/>
    public string Source => component;

    public bool CanWait => false;

    public Metric Lines { get; } = events.Metrics.Counter(
        "gelf_target_entries_total", "Total number of successful entries sent to the gelf target", Id).With(component);

    /// <inheritdoc/>
    public void GiveUp(int lines) => Miss("given_up", lines);

    /// <summary>Counts messages that arrived but were lost.</summary>
    public void Miss(string reason, long messages)
    {
        if (messages == 0) return;
        _dropped.With(component, reason).Add(messages);
        events.Ledger.Missed(component, reason, messages);
    }

    /// <summary>Counts a message that is not a JSON object, is corrupt, or is too long.</summary>
    public void Malformed()
    {
        _malformed.Increment();
        Miss("malformed", 1);
    }

    /// <summary>Counts messages that relabeling rules dropped.</summary>
    public void Unwanted(int messages)
    {
        if (messages == 0) return;
        _dropped.With(component, "relabel").Add((long)messages);
        events.Ledger.DroppedBySource(component, "relabel", messages);
    }
}
