using System.Net;
using Weir.Node.Collect.Sources.Push;
using Weir.Node.Deliver.Otlp;
using Weir.Node.OperatingSystem.Http.Server;
using Weir.Protocol.Batches;
using Weir.Protocol.Otlp;
using Weir.Routing.Delivery;
using Weir.Routing.Delivery.Destinations;
using Weir.Routing.Delivery.Lanes;
using Weir.Routing.Foundation.Faults;
using Weir.Routing.Foundation.Loops;
using Weir.Routing.Foundation.Ports;
using Weir.Routing.Pipeline.Components;
using Weir.Routing.Pipeline.Sampling;
using Weir.Routing.Pipeline.Telemetry;

namespace Weir.Node.Collect.OpenTelemetry.Sampling;

/// <summary>Runs <c>otelcol.processor.tail_sampling</c>. Spans wait in the spool until their trace is decided, and
/// memory holds only the facts that the policies need about each trace.</summary>
/// <remarks>It is both a destination, which stores the incoming spans, and a source, which forwards the sampled ones.
/// So a sender gets its response at once, and a kill loses nothing. The exported receiver stays the same across
/// reloads.</remarks>
/// <seealso href="docs/decisions/0059-tail-sampling.md"/>
internal sealed class TailSampler : Component<TailSamplingOptions>, ITelemetryReceiver
{
    /// <summary>The divisor that limits undecided spans to half of the spool, because the sampled spans need room
    /// too.</summary>
    private const int SpoolShare = 2;

    /// <summary>The most bytes of spans that are decided in one push. Each push waits for a commit of the
    /// spool.</summary>
    private const int PushBytes = 8 * 1024 * 1024;

    private static readonly TimeSpan PollInterval = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan SpoolCheckInterval = TimeSpan.FromSeconds(5);

    private readonly NodeDelivery _delivery;
    private readonly TraceTable _traces;
    private readonly PushIntake _intake;
    private readonly string _store; // the destination in which spans wait
    private volatile TailSamplingOptions _options = new();
    private volatile SamplingPlan? _plan;
    private volatile bool _isFull;

    public TailSampler(IComponentHost host, NodeDelivery delivery)
        : base(host)
    {
        _delivery = delivery;
        _traces = new TraceTable(host.Time);
        _intake = new PushIntake(host, delivery.Positions, () => new KeptSpans(this));
        _store = OtlpSignals.DestinationOf(host.Id, OtlpSignal.Traces);
    }

    /// <summary>The lane in which spans wait.</summary>
    public override object? Status => Lanes.ToList();

    private IEnumerable<LaneStatus> Lanes => _delivery.Lanes.Where(lane => lane.Lane.Destination == _store);

    public IInlet<TelemetryBatch> Open() => new Inlet(this);

    /// <inheritdoc/>
    public override Task RunAsync(CancellationToken cancel) => _intake.RunAsync(WatchSpoolAsync, cancel);

    /// <inheritdoc/>
    public override async ValueTask DisposeAsync()
    {
        await _delivery.RemoveAsync(_store, CancellationToken.None);
        await base.DisposeAsync();
    }

    /// <inheritdoc/>
    protected override async ValueTask ApplyAsync(TailSamplingOptions options, CancellationToken cancel)
    {
        var isFirst = _plan is null;
        _options = options;
        _plan = new SamplingPlan(options, Time);
        if (isFirst)
        {
            await RestoreTracesAsync(_plan, cancel);
            await _delivery.ApplyAsync(_store, new DestinationSettings
            {
                IsLocal = true,
                // A short drain at shutdown is enough, because undecided spans stay in the spool, and are decided after
                // the next start.
                DrainTimeout = TimeSpan.FromSeconds(2),
                Endpoints =
                [
                    new EndpointSettings
                    {
                        Name = LaneKey.Decision, Host = "decision", Client = new Decision(this),
                        BatchBytes = PushBytes, BatchWait = TimeSpan.FromMilliseconds(200),
                        BackoffMax = TimeSpan.FromSeconds(5),
                    },
                ],
            });
        }

        Host.Export(new TelemetryExports { Input = this });
    }

    /// <summary>Adds the spans that were left in the spool by the previous run to the trace table.</summary>
    private async ValueTask RestoreTracesAsync(SamplingPlan plan, CancellationToken cancel)
    {
        try
        {
            await _delivery.Backlogs.ReadAsync(_store, body =>
            {
                using var batch = DecodeBatch([body]);
                if (batch is not null) _traces.See(batch.Open(), plan);
            }, cancel);
        }
        catch (IOException)
        {
            // Ignore the failure here. The lane reads the same spans again to push them, and reports the failure then.
            // Traces that were not restored are decided from the spans that the lane can read.
        }
    }

    /// <returns>Null if the stored block is corrupt.</returns>
    private static TelemetryBatch? DecodeBatch(IReadOnlyList<ReadOnlyMemory<byte>> pieces)
    {
        var unpacked = OtlpBody.Unpack(pieces, OtlpCompression.None, isFramed: false);
        if (unpacked is null) return null;
        var request = unpacked.Value;
        var isWhole = ExportRequest.TryInspect(OtlpSignal.Traces, request, out var facts, out _);
        var batch = new TelemetryBatch(OtlpSignal.Traces, request.Array!, request.Count, facts);
        if (isWhole) return batch;
        batch.Dispose();
        return null;
    }

    private async Task WatchSpoolAsync(CancellationToken cancel)
    {
        bool? reportedFull = null;
        while (true)
        {
            var bytesMax = _delivery.SpoolUsage.BytesMax / SpoolShare;
            _isFull = bytesMax > 0 && Lanes.Sum(lane => lane.BacklogBytes) > bytesMax;
            if (reportedFull != _isFull)
            {
                reportedFull = _isFull;
                Host.Report(_isFull ? [TelemetryFaults.SamplingFull.Create()] : [], "sampling");
            }

            await Task.Delay(CommonPeriod.Rest(SpoolCheckInterval, Time), Time, cancel);
        }
    }

    /// <summary>Records incoming spans in the trace table and stores them in the spool. Logs and metrics pass
    /// through.</summary>
    private sealed class Inlet(TailSampler owner) : IInlet<TelemetryBatch>
    {
        private readonly IInlet<TelemetryBatch> _store = owner._delivery.TelemetryReceiverOf(owner._store).Open();
        private readonly TelemetryFanOut _others = new(() => owner._options.Output);

        public bool HoldsLines => _others.HoldsLines;

        public ValueTask ReleaseAsync(bool ending, CancellationToken cancel) => _others.ReleaseAsync(ending, cancel);

        public async ValueTask SendAsync(TelemetryBatch batch, CancellationToken cancel)
        {
            if (batch.Signal != OtlpSignal.Traces)
            {
                await _others.SendAsync(batch, cancel);
                return;
            }

            while (owner._isFull) await Task.Delay(PollInterval, owner.Time, cancel);
            owner._traces.See(batch.Open(), owner._plan!);
            await _store.SendAsync(batch, cancel);
        }

        public void Dispose()
        {
            _store.Dispose();
            _others.Dispose();
        }
    }

    /// <summary>The endpoint to which the lane pushes the stored spans. It responds once all traces of a push are
    /// decided, and the sampled spans are stored again.</summary>
    private sealed class Decision(TailSampler owner) : IPushClient
    {
        public async ValueTask<PushAnswer> PushAsync(
            IReadOnlyList<ReadOnlyMemory<byte>> body, string tenant, CancellationToken cancel,
            Func<bool>? mayLeave = null)
        {
            var batch = DecodeBatch(body);
            if (batch is null) return CreateAnswer(HttpStatusCode.BadRequest, "corrupt fragment");
            var digest = owner._intake.DigestOf("", owner.Id, "", batch.Request);
            var push = owner._intake.Join(digest);
            if (push is null)
            {
                push = new ReceivedPush(digest, [batch], PushShare.None, batch.Count, unwanted: 0);
                var isPosted = await PostWhenDecidedAsync(push, batch, cancel);
                if (!isPosted) return new PushAnswer(PushOutcome.NotSent, 0, default, "too many decisions are queued");
            }
            else
            {
                // This is a retry of a push that the intake already has, so only its outcome is needed.
                batch.Dispose();
            }

            try
            {
                var isStored = await push.Outcome.WaitAsync(cancel);
                if (isStored) return CreateAnswer(HttpStatusCode.OK, "");
                return new PushAnswer(PushOutcome.NotSent, 0, default, "the sampled spans could not be stored");
            }
            catch (OperationCanceledException)
            {
                owner._intake.Leave(push, isGone: true);
                throw;
            }
        }

        public void Dispose()
        {
            // This client owns no resources.
        }

        private static PushAnswer CreateAnswer(HttpStatusCode status, string detail) =>
            new(PushOutcome.Answered, (int)status, default, detail);

        /// <returns>False if the push was not queued, in which case the batch is disposed.</returns>
        private async ValueTask<bool> PostWhenDecidedAsync(
            ReceivedPush push, TelemetryBatch batch, CancellationToken cancel)
        {
            var isPosted = false;
            try
            {
                while (true)
                {
                    var left = owner._traces.UntilDecided(batch.Open());
                    if (left <= TimeSpan.Zero) break;
                    await Task.Delay(left < PollInterval ? left : PollInterval, owner.Time, cancel);
                }

                isPosted = owner._intake.TryPost(push);
                return isPosted;
            }
            finally
            {
                if (!isPosted) batch.Dispose();
            }
        }
    }

    /// <summary>Removes the spans of dropped traces, and forwards the rest to the output.</summary>
    private sealed class KeptSpans(TailSampler owner) : IPushTarget
    {
        private readonly TelemetryFanOut _next = new(() => owner._options.Output);

        public async ValueTask SendAsync(IBatch batch, long sequence, CancellationToken cancel)
        {
            var spans = (TelemetryBatch)batch;
            spans.Arrival = LedgerOutcome.Again; // they counted as read when they were stored for the decision
            var removed = owner._traces.RemoveDropped(spans.Open(), owner._plan!);
            owner.Events.Ledger.Dropped(spans, owner.Id, "", "processor", removed, 0);
            if (spans.Count > 0) await _next.SendAsync(spans, cancel);
            else spans.Dispose();
        }

        public ValueTask ReleaseAsync(bool ending, CancellationToken cancel) => _next.ReleaseAsync(ending, cancel);

        public void Dispose() => _next.Dispose();
    }
}
