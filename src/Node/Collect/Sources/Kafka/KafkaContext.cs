using Weir.Routing.Foundation.Ports;
using Weir.Routing.Pipeline.Components;

namespace Weir.Node.Collect.Sources.Kafka;

/// <summary>What the parts of one <c>loki.source.kafka</c> share.</summary>
/// <param name="Options">Returns the current options. Labels and receivers can change while a member stays in its
/// group.</param>
/// <param name="Environment">Returns an environment variable's value, or null if it is not set.</param>
internal sealed record KafkaContext(
    IComponentHost Host, ISourcePositions Positions, KafkaMetrics Metrics, Func<KafkaSourceOptions> Options,
    Func<string, string?> Environment)
{
    /// <summary>True if nothing is delivered, as in a dry run. The source then reads all partitions from the group's
    /// offsets, without joining or committing. Otherwise the real consumers would miss these messages.</summary>
    public bool IsTrial { get; init; }

    public void Warn(string message, params ReadOnlySpan<LogField> fields) =>
        Host.Events.Log.Write(LogSeverity.Warn, Host.Id, message, fields);
}
