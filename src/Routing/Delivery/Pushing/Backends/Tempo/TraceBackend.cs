using System.IO.Hashing;
using Weir.Protocol.Otlp;
using Weir.Protocol.Protobuf;
using Weir.Routing.Delivery.Ledger;
using Weir.Routing.Delivery.Pushing.Answers;
using Weir.Routing.Delivery.Pushing.Backends.Otlp;
using Weir.Routing.Delivery.Pushing.Bodies;
using Weir.Routing.Delivery.Pushing.Pushes;
using Weir.Routing.Delivery.Pushing.Sending;
using Weir.Routing.Foundation.Ports;

namespace Weir.Routing.Delivery.Pushing.Backends.Tempo;

/// <summary>The backend for any receiver of traces. Tempo silently discards traces that arrive too fast. It cannot be
/// recognized, and may be behind a collector, so the backlog of an outage is sent at a limited rate to every receiver
/// except another Weir node.</summary>
internal sealed class TraceBackend(BackendContext lane, IPushPort port) : IBackend
{
    /// <summary>The usual maximum of traces in a paced request. A whole push of small spans could exceed Tempo's limit
    /// by itself.</summary>
    private const int TracesMax = 500;

    /// <summary>A rate-limited request holds about SecondsPerRequest seconds of traces, and at least TracesMin. This
    /// keeps the waits short, so the rate adapts quickly when the input rises.</summary>
    private const int TracesMin = 25, SecondsPerRequest = 4;

    private const int TraceIdField = 1;

    private readonly OtlpBackend _otlp = new(lane, port);
    private readonly TracePace _pace = lane.Shared.GetOrAdd(() => new TracePace(lane.Time));
    private double _rate; // The pace at the last paced request, in traces per second for all writers together.

    private PaceSetting Setting => new(
        (double)lane.Endpoint.BacklogTracesPerSecond / lane.Shared.CountWriters(), lane.Endpoint.IsPaceConfigured);

    public List<PushRequest> Compose(List<Fragment> fragments, Doubt doubt)
    {
        var requests = _otlp.Compose(fragments, doubt);
        return NeedsPace() ? [.. requests.SelectMany(Cut)] : requests;
    }

    public bool IsStale(PushRequest request) =>
        request is PacedRequest paced ? paced.Recoveries < _pace.Recoveries : NeedsPace();

    public TimeSpan Reserve(IReadOnlyList<PushPart> parts)
    {
        if (parts[0].Request is not PacedRequest request) return TimeSpan.Zero;
        request.Recoveries = _pace.Recoveries;
        var needsPace = NeedsPace();
        var (wait, rate) = _pace.Reserve(request.Traces, request.BytesPerTrace, Setting);
        _rate = rate * lane.Shared.CountWriters();
        if (wait <= TimeSpan.Zero || !needsPace) return TimeSpan.Zero;

        NotePace(until: lane.Time.GetUtcNow() + wait);
        return wait;
    }

    public PushAnswer Review(PushBody body, PushAnswer answer)
    {
        var verdict = Decide(answer).Verdict;
        if (verdict == Verdict.Accepted)
            _pace.NoteAccepted(lane.Queue.ListBacklogs(), body.Bytes, isWeir: answer.CoversAllStreams);
        else if (verdict is Verdict.Failed or Verdict.Misconfigured || answer.Status >= 500) _pace.NoteFailure();
        return answer;
    }

    public Decision Decide(in PushAnswer answer) => _otlp.Decide(answer);

    public async ValueTask<Conclusion> ConcludeAsync(PushPart part, Settlement settled, CancellationToken cancel)
    {
        // Tempo may silently discard a large backlog at any pace, because other senders share its limit.
        var mayBeDiscarded = settled.Verdict == Verdict.Accepted && part.Request is PacedRequest request
            && NeedsPace() && _pace.IsBacklogLarge(request.BytesPerTrace);
        var conclusion = await _otlp.ConcludeAsync(part, settled, cancel);
        if (!mayBeDiscarded) return conclusion;
        return conclusion with { Unverified = [.. part.Request.Fragments.SelectMany(ComposedFragment.ListOrigins)] };
    }

    public TimeSpan EndPush(PushResult result)
    {
        var spans = result.Unverified.Sum(origin => (long)origin.Entries);
        if (spans == 0) return TimeSpan.Zero;
        NotePace(until: lane.Time.GetUtcNow());
        lane.Writer.LookupEvents.CountUnverified(lane.Lane.Destination, Losses.NoProofOfTraces, spans);
        return TimeSpan.Zero;
    }

    private void NotePace(DateTimeOffset until) =>
        lane.Writer.Events.DeliveryNotes.AddPace(lane.Lane.Destination, Math.Max((long)Math.Round(_rate), 1), until);

    private bool NeedsPace() => lane.Endpoint.BacklogTracesPerSecond > 0 && _pace.Observe(lane.Queue.ListBacklogs());

    private List<PacedRequest> Cut(PushRequest whole)
    {
        var bytes = whole.Fragments.Sum(fragment => fragment.Body.Length);
        var entries = lane.Decode(whole.Fragments);
        if (entries is null) return [new PacedRequest(whole.Fragments, traces: 1, bytes)];

        var ids = new List<ulong>();
        var spans = new ExportRecordReader(entries.Request.Span);
        while (spans.TryRead()) ids.Add(HashTraceId(spans.Record));

        var traces = entries.All.GroupBy(place => ids[place]).ToList();
        var bytesPerTrace = (double)bytes / Math.Max(traces.Count, 1);
        var rate = _pace.GetRate(bytesPerTrace, Setting);
        // At a high pace, use larger requests, so that round trips do not limit the rate.
        var size = (int)Math.Max(Math.Clamp(SecondsPerRequest * rate, TracesMin, TracesMax), rate);
        if (traces.Count <= size) return [new PacedRequest(whole.Fragments, traces.Count, bytesPerTrace)];
        return
        [
            .. traces.Chunk(size).Select(chunk => new PacedRequest(
                [entries.Cut([.. chunk.SelectMany(trace => trace).Order()])], chunk.Length, bytesPerTrace)),
        ];
    }

    private static ulong HashTraceId(ReadOnlySpan<byte> span)
    {
        var fields = new FieldReader(span);
        while (fields.TryRead())
            if (fields.Field == TraceIdField) return XxHash3.HashToUInt64(fields.Bytes);
        return 0;
    }

    private sealed class PacedRequest(List<Fragment> fragments, int traces, double bytesPerTrace)
        : PushRequest(fragments)
    {
        public int Traces => traces;

        /// <summary>The compressed size of an average trace, as in the spool.</summary>
        public double BytesPerTrace => bytesPerTrace;

        /// <summary>The value of <see cref="TracePace.Recoveries"/> when the request was scheduled; null before
        /// that.</summary>
        public int? Recoveries { get; set; }
    }
}
