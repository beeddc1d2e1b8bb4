using System.Buffers;
using Weir.Protocol.Prometheus;
using Weir.Protocol.Snappy;
using Weir.Routing.Delivery.Lanes;
using Weir.Routing.Delivery.Pushing.Answers;
using Weir.Routing.Delivery.Pushing.Bodies;
using Weir.Routing.Delivery.Pushing.Pushes;
using Weir.Routing.Delivery.Pushing.Sending;
using Weir.Routing.Foundation.Ports;

namespace Weir.Routing.Delivery.Pushing.Backends.Prometheus;

/// <summary>Prometheus and other receivers of remote write. They accept the samples of a series only in order, and
/// cannot be asked what they have.</summary>
internal sealed class PrometheusBackend(BackendContext lane, IPushPort port) : IBackend
{
    // The pause after a push with dead letters, so that they are committed before later samples are sent. If a kill
    // lost the dead letters, the later samples at the endpoint would count as proof that the rejected ones were stored.
    private static readonly TimeSpan LetterCommitTime = TimeSpan.FromMilliseconds(250);

    private readonly SampleMemory _memory = new(lane.Time);
    private List<Fragment> _fragments = []; // the fragments of the current push
    private RepeatPremise? _premise;
    private bool _hasLoggedExemplars;

    public ServerErrorRule ServerErrors => ServerErrorRule.RetryInOrder;

    private RepeatPremise Premise => _premise ??= new(_fragments, lane.Queue.GetOrder(_fragments), lane.Decode);

    public void BeginPush(List<Fragment> fragments)
    {
        _fragments = fragments;
        _premise = null;
    }

    public List<PushRequest> Compose(List<Fragment> fragments, Doubt doubt)
    {
        _memory.Resends.Earn(fragments.Sum(fragment => fragment.Facts.Entries));
        return RequestSizes.Join(fragments, lane.Endpoint);
    }

    public PushAnswer Review(PushBody body, PushAnswer answer)
    {
        _memory.MayHaveFailedSomeSeries |=
            AnswerTable.MayBeCausedByData(answer) && Decide(answer).Verdict == Verdict.Failed;
        // An exemplar without a sample is an entry too, but the endpoint does not count it as a written sample.
        var samples = answer.Written < body.Facts.Entries ? CountSamples(body) : body.Facts.Entries;
        return RemoteWriteAnswers.Check(answer, samples);
    }

    public Decision Decide(in PushAnswer answer) => RemoteWriteAnswers.Decide(answer, lane.Endpoint.RetryOnRateLimit);

    public bool IsOvertaken(in Settlement settled) => SampleRefusal.IsOutOfOrder(settled);

    public bool ExpectsRejection(PushPart part) =>
        part.Doubt == Doubt.None && (_memory.IsTracking || _memory.HasRecentRefusals);

    public async ValueTask<Conclusion?> SendApartAsync(PushPart part, CancellationToken cancel)
    {
        var entries = lane.Decode(part.Request.Fragments);
        if (entries is null) return null;
        var isSent = await new SampleSearch(entries, port, _memory, Premise, part.IsRetaken).TrySendApartAsync(cancel);
        return isSent ? Conclusion.From(entries) : null;
    }

    public async ValueTask<Conclusion> ConcludeAsync(PushPart part, Settlement settled, CancellationToken cancel)
    {
        if (settled.Verdict == Verdict.Accepted) return Conclusion.Stored;

        // Do not halve a request in doubt: if it was stored, its first half would be out of order, which only a search
        // of the whole request can explain.
        var halves = settled.IsInDoubt ? null : Conclusion.TryHalve(part.Request, settled);
        if (halves is not null) return halves;

        var entries = settled.Verdict == Verdict.Refused ? null : lane.Decode(part.Request.Fragments);
        if (entries is null) return Conclusion.Reject(part.Request, settled, lane.Decode);
        await new SampleSearch(entries, port, _memory, Premise, part.IsRetaken).RunAsync(settled, cancel);
        return Conclusion.From(entries);
    }

    public void NoteAccepted(PushBody body, in Settlement settled)
    {
        if (settled.Status < 400 || _hasLoggedExemplars) return;
        _hasLoggedExemplars = true;
        lane.Writer.Events.Log.Write(LogSeverity.Warn, lane.Lane.Destination,
            "the endpoint stores all samples but rejects some exemplars or metadata, which are not kept",
            new("endpoint", lane.Lane.Endpoint), new("tenant", lane.Tenant),
            new("detail", LaneErrors.Describe(settled.Status, settled.Detail)));
    }

    public void ConcludePush(PushResult result)
    {
        if (_premise is not null) result.Rejected.AddRange(_premise.RejectDisproved());
        _fragments = [];
        _premise = null;
    }

    public TimeSpan EndPush(PushResult result)
    {
        _memory.MayHaveFailedSomeSeries = false;
        return result.Rejected.Count > 0 ? LetterCommitTime : TimeSpan.Zero;
    }

    /// <summary>Decompresses a body and counts its samples and histograms.</summary>
    /// <returns>The number of entries if the body is malformed.</returns>
    private static int CountSamples(PushBody body)
    {
        var block = new ArrayBufferWriter<byte>();
        foreach (var piece in body.Pieces) block.Write(piece.Span);
        var request = new byte[body.Facts.UncompressedLength];
        if (!SnappyDecoder.TryDecompress(block.WrittenSpan, request, out var length)) return body.Facts.Entries;
        return WriteRequestSlice.TryCount(request.AsSpan(0, length), out var samples) ? samples : body.Facts.Entries;
    }
}
