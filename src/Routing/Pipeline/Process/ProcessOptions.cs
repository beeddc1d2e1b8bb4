using Weir.Routing.Configuration.Binding;
using Weir.Routing.Foundation.Metrics;
using Weir.Routing.Pipeline.Components;
using Weir.Routing.Pipeline.Stages;

namespace Weir.Routing.Pipeline.Process;

/// <summary><c>loki.process</c> changes and drops lines in stages, one after another.</summary>
[Component("loki.process", Exports = typeof(ProcessExports))]
public sealed record ProcessOptions : IDefinesMetrics
{
    /// <summary>Receivers of the lines.</summary>
    [Argument("forward_to", Required = true)]
    public IReadOnlyList<ILogsReceiver> ForwardTo { get; init; } = [];

    [BlockSequence]
    public IReadOnlyList<IStageOptions> Stages { get; init; } = [];

    IEnumerable<(string Name, MetricKind Kind)> IDefinesMetrics.ListMetrics() =>
        ListMetrics(Stages).Select(metric => (metric.FullName, metric.Kind));

    private static IEnumerable<MetricOptions> ListMetrics(IReadOnlyList<IStageOptions> stages) =>
        stages.OfType<MetricsOptions>().SelectMany(stage => stage.Metrics.OfType<MetricOptions>())
            .Concat(stages.OfType<MatchOptions>().SelectMany(match => ListMetrics(match.Stages)));
}

/// <summary>Exports of <c>loki.process</c>.</summary>
public sealed record ProcessExports
{
    /// <summary>Receiver for lines.</summary>
    [Export("receiver")]
    public required ILogsReceiver Receiver { get; init; }
}
