using Weir.Protocol.Batches;
using Weir.Protocol.Otlp;
using Weir.Routing.Foundation.Faults;
using Weir.Routing.Pipeline.Components;
using Weir.Routing.Pipeline.Telemetry;

namespace Weir.Routing.Pipeline.Bridges;

/// <summary>Component <c>otelcol.receiver.prometheus</c>.</summary>
/// <remarks>The exported receiver stays the same object across reloads.</remarks>
public sealed class PrometheusReceiverComponent(IComponentHost host)
    : Component<PrometheusReceiverOptions>(host), ISamplesReceiver
{
    private readonly RecentFaults _faults = new(host);
    private volatile TelemetryOutputOptions _output = new();

    public ISamplesInlet Open() => new Inlet(this);

    public override Task RunAsync(CancellationToken cancel) => _faults.RunAsync(cancel);

    protected override ValueTask ApplyAsync(PrometheusReceiverOptions options, CancellationToken cancel)
    {
        _output = options.Output;
        Host.Export(new PrometheusReceiverExports { Receiver = this });
        return ValueTask.CompletedTask;
    }

    private void ReportDrops(ScrapeConverter scrape, SampleBatch batch)
    {
        foreach (var (drop, (samples, metric)) in scrape.Drops)
        {
            var (reason, fault) = drop switch
            {
                SampleDrop.NoTarget => ("no name, job or instance", TelemetryFaults.SamplesWithoutTarget),
                SampleDrop.Duplicate => ("duplicate series", TelemetryFaults.SamplesDuplicated),
                SampleDrop.InvalidHistogram => ("invalid histogram", TelemetryFaults.HistogramInvalid),
                _ => ("exemplar without its sample", null),
            };
            Events.Ledger.Dropped(batch, Id, "", reason, samples, 0);
            if (fault is not null) _faults.Add(fault.Create().With("metric", metric));
        }
    }

    /// <summary>Converts each scrape when its last batch arrives, on the sender's loop.</summary>
    private sealed class Inlet(PrometheusReceiverComponent owner) : ISamplesInlet
    {
        private readonly TelemetryFanOut _next = new(() => owner._output);
        private readonly SampleFamilies _families = new();
        private ScrapeConverter? _scrape;
        private ILossCounter? _losses;

        public async ValueTask SendAsync(SampleBatch batch, CancellationToken cancel)
        {
            if (batch.Position.BatchesBefore == 0)
            {
                EndScrape();
                _scrape = new ScrapeConverter(_families, batch.Origin, owner.Labels);
                _losses = batch.Losses;
            }
            else if (_scrape is null)
            {
                // Discard the batch: a reload connected this component in the middle of a scrape, and a partial scrape
                // would give wrong points.
                FanOut.Abandon(batch);
                return;
            }

            using (batch)
            {
                _scrape.Add(batch);
                if (batch.Position.BatchesAfter == 0) await SendScrapeAsync(_scrape, batch, cancel);
            }
        }

        public void Dispose()
        {
            EndScrape();
            _next.Dispose();
        }

        private async ValueTask SendScrapeAsync(ScrapeConverter scrape, SampleBatch last, CancellationToken cancel)
        {
            try
            {
                foreach (var message in scrape.CreateRequests())
                {
                    last.Checkpoint?.Retain();
                    var request = new TelemetryBatch(OtlpSignal.Metrics, message)
                    {
                        Checkpoint = last.Checkpoint, Losses = last.Losses, Arrival = last.Arrival,
                    };
                    await _next.SendAsync(request, cancel);
                }

                owner.ReportDrops(scrape, last);
            }
            finally
            {
                EndScrape();
            }
        }

        /// <summary>Ends the current scrape. Samples that are still buffered are counted as lost, because a stop or a
        /// reload has interrupted the scrape.</summary>
        private void EndScrape()
        {
            if (_scrape?.Held > 0) _losses?.GiveUp(_scrape.Held);
            _scrape = null;
            _families.EndScrape();
        }
    }
}
