using Weir.Protocol.Batches;
using Weir.Routing.Foundation.Metrics;
using Weir.Routing.Pipeline.Components;

namespace Weir.Routing.Pipeline.Enriching;

/// <summary>Component <c>prometheus.enrich</c>: adds a target's labels to the samples whose match labels equal those of
/// the target. Other samples pass unchanged. It runs on the sender's loop.</summary>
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

    /// <summary>The inlet of one source into this component.</summary>
    private sealed class Inlet(SampleEnrichComponent owner, SamplesFanOut next) : ISamplesInlet
    {
        // The maximum number of cached series per source. Above it, the cache is cleared.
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
                    _known.MakeRoom(KnownMax);
                    _known.Add(sample.Labels, enriched = table.Enrich(sample.Labels, owner.Labels));
                }

                sample.Labels = enriched!;
            }
        }
    }
}
