using System.IO.Hashing;
using Weir.Protocol.Otlp;
using Weir.Protocol.Protobuf;
using Weir.Routing.Delivery.Writers.Answers;
using Weir.Routing.Delivery.Writers.Backends.Otlp;
using Weir.Routing.Delivery.Writers.Bodies;
using Weir.Routing.Delivery.Writers.Pushes;
using Weir.Routing.Delivery.Writers.Sending;
using Weir.Routing.Foundation.Ports;

namespace Weir.Routing.Delivery.Writers.Backends.Tempo;

/// <summary>Any receiver of traces. Tempo cannot be recognised, and may stand behind a collector, so the backlog of an
/// outage is paced for all of them.</summary>
internal sealed class TraceBackend(BackendContext lane, IPushPort port) : IBackend
{
    /// <summary>Traces in a paced request. A push of small spans could exceed Tempo's limit by itself.</summary>
    private const int TracesMax = 500;

    private const int TraceIdField = 1;

    private readonly OtlpBackend _otlp = new(lane, port);
    private readonly TracePace _pace = lane.Shared.GetOrAdd(() => new TracePace(lane.Time));
    private double _rate; // of the last paced request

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
        var writers = lane.Shared.CountWriters();
        var bytes = request.Fragments.Sum(fragment => fragment.Body.Length);
        var (wait, rate) = _pace.Reserve(request.Traces, bytes, (double)lane.Endpoint.BacklogTracesPerSecond / writers);
        _rate = rate;
        if (wait <= TimeSpan.Zero || !NeedsPace()) return TimeSpan.Zero;

        var until = lane.Time.GetUtcNow() + wait;
        lane.Writer.Events.DeliveryNotes.AddPace(lane.Lane.Destination, (long)(rate * writers), until);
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

    public ValueTask<Conclusion> ConcludeAsync(PushPart part, Settlement settled, CancellationToken cancel) =>
        _otlp.ConcludeAsync(part, settled, cancel);

    private bool NeedsPace() => lane.Endpoint.BacklogTracesPerSecond > 0 && _pace.Observe(lane.Queue.ListBacklogs());

    private List<PacedRequest> Cut(PushRequest whole)
    {
        var entries = lane.Decode(whole.Fragments);
        if (entries is null) return [new PacedRequest(whole.Fragments, traces: 1)];

        var ids = new List<ulong>();
        var spans = new ExportRecordReader(entries.Request.Span);
        while (spans.TryRead()) ids.Add(HashTraceId(spans.Record));

        // At a high pace, larger requests keep the round trips from slowing it.
        var groups = entries.All.GroupBy(place => ids[place]).Chunk(Math.Max(TracesMax, (int)_rate)).ToList();
        if (groups.Count <= 1) return [new PacedRequest(whole.Fragments, groups.FirstOrDefault()?.Length ?? 1)];
        return groups.ConvertAll(
            traces => new PacedRequest([entries.Cut([.. traces.SelectMany(trace => trace).Order()])], traces.Length));
    }

    private static ulong HashTraceId(ReadOnlySpan<byte> span)
    {
        var fields = new FieldReader(span);
        while (fields.TryRead())
            if (fields.Field == TraceIdField) return XxHash3.HashToUInt64(fields.Bytes);
        return 0;
    }

    private sealed class PacedRequest(List<Fragment> fragments, int traces) : PushRequest(fragments)
    {
        public int Traces => traces;

        /// <summary><see cref="TracePace.Recoveries"/> when it got its turn; null before that.</summary>
        public int? Recoveries { get; set; }
    }
}
