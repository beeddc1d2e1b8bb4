using Weir.Protocol.Batches;
using Weir.Routing.Foundation.Metrics;
using Weir.Routing.Pipeline.Components;

namespace Weir.Routing.Pipeline.Enriching;

/// <summary>Component <c>prometheus.enrich</c>: samples whose labels are equal to those of a target get the target's
/// labels, on the loop of whoever sends. Other samples go on as they are.</summary>
internal sealed class SampleEnrichComponent(IComponentHost host)
    : Component<SampleEnrichOptions>(host), ISamplesReceiver
{
    private const string ComponentId = "component_id";

    private readonly Metric _targets = host.Events.Metrics.Gauge(
        "alloy_prometheus_target_cache_size", "Targets that samples are matched with.", ComponentId).With(host.Id);

    private readonly Metric _forwarded = host.Events.Metrics.Counter(
        "prometheus_forwarded_samples_total", "Samples sent to downstream components.", ComponentId).With(host.Id);

    private readonly Metric _latency = host.Events.Metrics.Histogram(
        "prometheus_fanout_latency", "Seconds taken to forward a batch of samples.",
        [0.0001, 0.001, 0.01, 0.1, 1, 10, 60], ComponentId).With(host.Id);

    private volatile EnrichTable _table = new(new SampleEnrichOptions());
    private volatile IReadOnlyList<ISamplesReceiver> _receivers = [];

    public ISamplesInlet Open() => new Inlet(this, new SamplesFanOut(() => _receivers));

    protected override ValueTask ApplyAsync(SampleEnrichOptions options, CancellationToken cancel)
    {
        var table = new EnrichTable(options);
        (_table, _receivers) = (table, options.ForwardTo);
        _targets.Set(table.Count);
        Host.Export(new SampleEnrichExports { Receiver = this });
        Host.Report(HealthState.Healthy, $"{table.Count} targets to match");
        return ValueTask.CompletedTask;
    }

    /// <summary>One source's way through the component.</summary>
    private sealed class Inlet(SampleEnrichComponent owner, SamplesFanOut next) : ISamplesInlet
    {
        // Series of one source; when there are more, all are worked out anew.
        private const int KnownMax = 100_000;

        private readonly LabelSetTable<LabelSet> _known = new();
        private EnrichTable? _followed;

        public async ValueTask SendAsync(SampleBatch batch, CancellationToken cancel)
        {
            Enrich(batch);
            var (count, started) = (batch.Count, owner.Time.GetTimestamp());
            await next.SendAsync(batch, cancel);
            owner._latency.Observe(owner.Time.GetElapsedTime(started).TotalSeconds);
            owner._forwarded.Add((long)count);
        }

        public void Dispose() => next.Dispose();

        private void Enrich(SampleBatch batch)
        {
            var table = owner._table;
            if (!ReferenceEquals(table, _followed)) _known.Clear();
            _followed = table;
            foreach (ref var sample in batch.Samples)
            {
                if (!_known.TryGet(sample.Labels, out var enriched))
                {
                    if (_known.Count == KnownMax) _known.Clear();
                    _known.Add(sample.Labels, enriched = table.Enrich(sample.Labels, owner.Labels));
                }

                sample.Labels = enriched!;
            }
        }
    }
}
