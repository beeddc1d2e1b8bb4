using Weir.Protocol.Time;
using Weir.Routing.Delivery.Lanes;
using Weir.Routing.Delivery.Pushing.Answers;
using Weir.Routing.Delivery.Pushing.Backends.Loki.Composing;
using Weir.Routing.Delivery.Pushing.Backends.Otlp;
using Weir.Routing.Delivery.Pushing.Bodies;
using Weir.Routing.Delivery.Pushing.Pushes;
using Weir.Routing.Delivery.Pushing.Sending;
using Weir.Routing.Foundation.Ports;

namespace Weir.Routing.Delivery.Pushing.Backends.Loki;

/// <summary>The backend for Loki's OTLP endpoint. As on its push API, Loki stores the valid records of a request and
/// reports only the error of one stream, so a stream with old timestamps gets its own requests. Requests with only
/// recent records are composed without decoding.</summary>
internal sealed class LokiOtlpBackend(BackendContext lane, IPushPort port) : IBackend
{
    private readonly OtlpBackend _otlp = new(lane, port);
    private readonly EndpointKnowledge _knowledge = lane.Shared.GetOrAdd(() => new EndpointKnowledge(lane.Time));
    private readonly ProofBudget _budget = new(lane.Time);

    private long Now => UnixNanoseconds.Of(lane.Time.GetUtcNow());

    public List<PushRequest> Compose(List<Fragment> fragments, Doubt doubt) =>
        [.. RequestSizes.Split(fragments, lane.Endpoint).SelectMany(Compose)];

    public bool IsStale(PushRequest request) => lane.Time.GetUtcNow() > ((ComposedRequest)request).LateAt;

    public TimeSpan Reserve(IReadOnlyList<PushPart> parts) => _budget.Reserve(parts, _knowledge);

    public PushAnswer Review(PushBody body, PushAnswer answer) => RefusalText.Condense(answer);

    public Decision Decide(in PushAnswer answer)
    {
        // This error means an attribute name that Loki cannot convert to a label name. It has then stored nothing.
        var isBadName = answer.Status == 400 && answer.Detail.StartsWith("symbolizer lookup", StringComparison.Ordinal);
        return isBadName ? new Decision(Verdict.Tainted, DropReason.IngesterError) : _otlp.Decide(answer);
    }

    public async ValueTask<Conclusion> ConcludeAsync(PushPart part, Settlement settled, CancellationToken cancel)
    {
        var request = (ComposedRequest)part.Request;
        var mayHideError = request.Departure?.MayHideError == true;
        _knowledge.NoteAnswered(request, isAccepted: settled.Verdict == Verdict.Accepted);
        if (settled.Verdict == Verdict.Accepted && mayHideError)
            return new Conclusion { Unverified = ComposedFragment.ListOrigins(request.Fragments[0]) };

        var isPartial = settled.Status == 400 || settled.Decision.Reason == DropReason.StreamLimitReached;
        var entries = settled.Verdict == Verdict.Refused && isPartial ? Decode(request.Fragments) : null;
        var named = entries is null ? null : FindRejected(request, entries, settled);
        if (entries is null || named is null) return await _otlp.ConcludeAsync(part, settled, cancel);

        // After an earlier attempt, rejected records may be stored: Loki also rejects repeats as too far behind.
        var mayBeRepeat = part.Doubt != Doubt.None && request.Own is not null;
        entries.Refuse(named.Absent, mayBeRepeat ? settled.AsUnconfirmed() : settled);
        entries.Refuse(named.Suspects, settled.Because(DropReason.PartlyStored));
        var unverified = entries.ListOrigins(mayHideError ? entries.NotRefused(entries.All) : []);
        return Conclusion.From(entries) with { Unverified = unverified };
    }

    public TimeSpan EndPush(PushResult result)
    {
        if (result.Unverified.Count > 0)
            UnverifiedReport.Add(lane, result.Unverified, Decode, _knowledge.HasRejections);
        return TimeSpan.Zero;
    }

    /// <returns>Null unless the text shows that all other records are stored.</returns>
    private RejectedRecords? FindRejected(ComposedRequest request, PushEntries entries, Settlement settled)
    {
        var text = settled.Detail;
        // At its stream limit, Loki names only one rejected stream, so it is unknown whether the records of the other
        // streams are stored.
        if (settled.Status == AnswerTable.TooManyRequests)
            return new RejectedRecords(RefusalText.FindNewStream(text, entries, entries.All), entries.All);

        var behind = RefusalText.FindBehind(text, entries, entries.All, isOneElement: request.Own is not null);
        if (behind is not null)
        {
            _knowledge.NoteTooFarBehind(LateLines.Hash(entries[behind.Stream[0]].Stream), behind.OldestAccepted);
            return behind.IsExact && request.Own is not null ? new RejectedRecords(behind.Rejected, []) : null;
        }

        OtlpSizes.Measure(entries);
        var named = RefusalText.Find(text, entries, entries.All, settled.LongDetail, isOtlp: true);
        if (named.IsWhole) return new RejectedRecords(named.Refused, []);
        return named.Suspects is null ? null : new RejectedRecords([], named.Suspects);
    }

    private List<ComposedRequest> Compose(List<Fragment> fragments)
    {
        var lateAfter = _knowledge.LateAfter;
        var lateBefore = Now - LokiLimits.ToNanoseconds(lateAfter);
        var lateAt = lane.Time.GetUtcNow() + lateAfter / 2;
        var isLate = fragments.Exists(one => one.Facts.TimestampMin > 0 && one.Facts.TimestampMin < lateBefore);
        var entries = isLate ? Decode(fragments) : null;
        if (entries is null) return [new ComposedRequest(fragments, []) { LateAt = lateAt }];

        var late = entries.ByStream(entries.All)
            .Where(stream => Array.Exists(stream, place => entries[place].Timestamp < lateBefore)).ToList();
        var requests = late.SelectMany(stream => ComposeOwn(entries, stream)).ToList();
        int[] fresh = [.. entries.All.Except(late.SelectMany(stream => stream))];
        if (fresh.Length > 0) requests.Insert(0, new ComposedRequest([entries.Cut(fresh)], []) { LateAt = lateAt });
        return requests;
    }

    /// <summary>Cuts a stream with old timestamps into requests, oldest first. If the lane may wait between them, they
    /// are small enough that Loki does not shard the stream.</summary>
    private List<ComposedRequest> ComposeOwn(PushEntries entries, int[] places)
    {
        var stream = new PushedStream(LateLines.Hash(entries[places[0]].Stream));
        foreach (var place in places) stream.AddTimes(entries[place].Timestamp, entries[place].Timestamp, lines: 1);
        var whole = entries.Cut(places);
        stream.Bytes = whole.Facts.UncompressedLength;
        _knowledge.Assess([stream]);

        var bytesMax = _knowledge.GetPieceBytes(stream, _budget.MayWait);
        var spanMax = LokiLimits.ToNanoseconds(LokiLimits.LateAfter);
        var cutoff = Now - LokiLimits.ToNanoseconds(LokiLimits.AgeMax);
        var pieces = new List<ComposedRequest>();
        Add([.. places.OrderBy(place => entries[place].Timestamp)], whole);
        return pieces;

        void Add(int[] byTime, Fragment piece)
        {
            // Halve a piece that spans too much time. Records keep their order in a request, so newer ones could push
            // older ones out of Loki's window.
            var facts = piece.Facts;
            var isTooLong = facts.TimestampMax - facts.TimestampMin > spanMax
                && (stream.Disorder > spanMax || (facts.TimestampMin < cutoff && facts.TimestampMax >= cutoff));
            if (byTime.Length > 1 && (isTooLong || facts.UncompressedLength > bytesMax))
            {
                foreach (var half in byTime.Chunk((byTime.Length + 1) / 2)) Add(half, entries.Cut([.. half.Order()]));
            }
            else pieces.Add(new([piece], [stream]) { Own = stream, OwnBytes = facts.UncompressedLength });
        }
    }

    private PushEntries? Decode(IReadOnlyList<Fragment> fragments)
    {
        var entries = lane.Decode(fragments);
        return entries is not null && OtlpStreams.TryDescribe(entries, Now) ? entries : null;
    }

    /// <param name="Suspects">Records that Loki may or may not have stored. Those that are also in <c>Absent</c> are
    /// certainly not stored.</param>
    private sealed record RejectedRecords(int[] Absent, int[] Suspects);
}
