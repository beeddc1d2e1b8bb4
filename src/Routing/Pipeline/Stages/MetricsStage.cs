using Weir.Protocol.Batches;
using Weir.Routing.Configuration.Binding;
using Weir.Routing.Configuration.Values;
using Weir.Routing.Foundation.Faults;
using Weir.Routing.Foundation.Metrics;

namespace Weir.Routing.Pipeline.Stages;

/// <summary><c>stage.metrics</c> derives metrics from lines. They are exposed at <c>/metrics</c>.</summary>
[BlockName("stage.metrics")]
public sealed record MetricsOptions : IStageOptions
{
    [BlockSequence]
    public IReadOnlyList<IMetricOptions> Metrics { get; init; } = [];

    public Stage Compile(StageCompiler compiler) =>
        new MetricsStage([.. Metrics.Select(metric => metric.Compile(compiler))], compiler.ReportFault);
}

/// <summary>What a metric does with one line's value.</summary>
internal enum MetricAction : byte { Increment, Decrement, Add, Subtract, Set, Observe }

/// <summary>The input from which a metric is updated.</summary>
internal enum MetricInput : byte
{
    /// <summary>An extracted value. Lines without that value are skipped.</summary>
    Value,

    /// <summary>Every line.</summary>
    Line,

    /// <summary>The length of every line in bytes.</summary>
    LineBytes,
}

/// <param name="Slot">The slot of the extracted value.</param>
/// <param name="Wanted">The text that the value must equal. Null for any value.</param>
/// <param name="Unreadable">Counts the lines whose value is not a valid number for the metric.</param>
/// <param name="Uncounted">Counts the lines of streams beyond <see cref="StreamMetric.SeriesMax"/>.</param>
internal sealed record MetricRule(
    StreamMetric Metric, MetricAction Action, MetricInput Input, int Slot, byte[]? Wanted, Metric Unreadable,
    Metric Uncounted);

/// <summary>Updates each metric in turn from the whole batch, under that metric's lock. Lines pass unchanged.</summary>
internal sealed class MetricsStage(MetricRule[] rules, Action<Fault> report) : Stage
{
    public override void Apply(StageBatch batch)
    {
        foreach (var rule in rules)
        {
            var (unreadable, uncounted) = (0, 0);
            lock (rule.Metric.Gate)
            {
                LabelSet? labels = null;
                StreamSeries? series = null;
                foreach (var entry in batch.Live)
                {
                    if (!IsMeant(batch, entry, rule, out var value)) continue;
                    if (!TryRead(batch, entry, rule, value, out var amount))
                    {
                        unreadable++;
                        continue;
                    }

                    ref readonly var at = ref batch.Lines[entry];
                    if (!ReferenceEquals(labels, at.Labels))
                    {
                        labels = at.Labels;
                        series = rule.Metric.Of(labels);
                    }

                    if (series is null) uncounted++;
                    else Count(series, rule.Action, amount, batch.Elapsed);
                }
            }

            if (unreadable > 0) rule.Unreadable.Add(unreadable);
            if (uncounted == 0) continue;
            rule.Uncounted.Add(uncounted);
            var limit = rule.Metric.Limit;
            if (limit.IsLowered) report(limit.CreateFault($"series of {rule.Metric.Name}", "others are not counted"));
        }
    }

    private static bool IsMeant(StageBatch batch, int entry, MetricRule rule, out ExtractedValue value)
    {
        value = ExtractedValue.Nil;
        if (rule.Input != MetricInput.Value) return true;
        value = batch.Get(entry, rule.Slot);
        if (rule.Wanted is null) return value.Exists;
        return value.HasText && batch.Text(value).SequenceEqual(rule.Wanted);
    }

    private static bool TryRead(
        StageBatch batch, int entry, MetricRule rule, ExtractedValue value, out double amount)
    {
        amount = rule.Input == MetricInput.LineBytes ? batch.Lines[entry].LineLength : 1;
        if (rule.Input == MetricInput.LineBytes || rule.Action is MetricAction.Increment or MetricAction.Decrement)
            return true;
        if (!value.HasText) return false;
        if (value.Kind == ExtractedKind.Bool)
        {
            amount = batch.Text(value) is [(byte)'t', ..] ? 1 : 0;
            return true;
        }

        // Reject a negative amount for a counter, which must never decrease.
        return MetricValues.TryParse(batch.Text(value), out amount)
            && (amount >= 0 || rule.Metric.Kind != MetricKind.Counter);
    }

    private static void Count(StreamSeries series, MetricAction action, double amount, long now)
    {
        switch (action)
        {
            case MetricAction.Increment or MetricAction.Add:
                series.Add(amount, now);
                break;
            case MetricAction.Decrement or MetricAction.Subtract:
                series.Add(-amount, now);
                break;
            case MetricAction.Set:
                series.Set(amount, now);
                break;
            default:
                series.Observe(amount, now);
                break;
        }
    }
}
