using Weir.Protocol.Time;
using Weir.Routing.Delivery.Lanes;
using Weir.Routing.Delivery.Pushing.Answers;
using Weir.Routing.Delivery.Pushing.Backends.Loki.Composing;
using Weir.Routing.Delivery.Pushing.Backends.Loki.Lookups;
using Weir.Routing.Delivery.Pushing.Bodies;
using Weir.Routing.Delivery.Pushing.Pushes;
using Weir.Routing.Delivery.Pushing.Searching;
using Weir.Routing.Delivery.Pushing.Sending;
using Weir.Routing.Foundation.Ports;

namespace Weir.Routing.Delivery.Pushing.Backends.Loki;

/// <summary>The backend for Loki's push API. Loki stores the valid lines of a request, and reports only the error of
/// the last stream. So streams that it may reject get their own requests, and if a response does not show which lines
/// are stored, Loki is queried.</summary>
/// <seealso href="docs/decisions/0087-when-a-204-is-proof.md"/>
internal sealed class LokiBackend(BackendContext lane, IPushPort port) : IBackend
{
    private readonly ProofBudget _budget = new(lane.Time);

    public LokiLookup Lookup { get; } = new(lane, port);

    ILookup IBackend.Lookup => Lookup;

    public ServerErrorRule ServerErrors => ServerErrorRule.Search;

    public TimeSpan? LateAfter => NeedsProof ? Knowledge.LateAfter : null;

    public EndpointKnowledge Knowledge { get; } = lane.Shared.GetOrAdd(() => new EndpointKnowledge(lane.Time));

    public ShardHistory ShardHistory { get; } = lane.Shared.GetOrAdd(() => new ShardHistory(lane.Time));

    public RefusalMemory Memory { get; } = new(lane.Time);

    public LastAccepted LastAccepted { get; } = new(lane.Decode);

    private bool NeedsProof => lane.Endpoint.ProvesPushes && !Knowledge.ReportsEveryError;

    private TimeShards Shards => field ??= new(Knowledge, lane.Writer.Encoders, lane.Random.Next(1, TimeShards.Hour));

    public List<PushRequest> Compose(List<Fragment> fragments, Doubt doubt)
    {
        var requests = Compose(fragments);
        if (!lane.Endpoint.TimeSharding || doubt != Doubt.None) return [.. requests];

        var before = UnixNanoseconds.Of(lane.Time.GetUtcNow() - LokiLimits.OutOfOrderWindow);
        foreach (var request in requests) request.MayBeSharded = request.Own?.Oldest < before;
        if (!requests.Exists(request => request.MayBeSharded)) return [.. requests];

        var sharded = requests.FindAll(IsShardedInAdvance);
        var moved = sharded.ConvertAll<Fragment>(request => Shards.MoveUnsent(request.Fragments[0], before));
        return [.. SendFirstLinesAlone(requests.Except(sharded)), .. moved.Count == 0 ? [] : Compose(moved)];
    }

    /// <remarks>A request must be composed again if its lines have become so old during an outage that Loki may reject
    /// them, or if Loki has since reported a per-stream rate limit or rejected its stream as too far behind.</remarks>
    public bool IsStale(PushRequest request)
    {
        var composed = (ComposedRequest)request;
        if (!NeedsProof) return false;
        return lane.Time.GetUtcNow() > composed.LateAt || Knowledge.RateLimits > composed.RateLimits
            || IsShardedInAdvance(composed);
    }

    public TimeSpan Reserve(IReadOnlyList<PushPart> parts)
    {
        var wait = _budget.Reserve(parts, Knowledge);
        return NeedsProof ? wait : TimeSpan.Zero;
    }

    public PushRequest Join(IReadOnlyList<PushRequest> requests)
    {
        var all = requests.Cast<ComposedRequest>().ToList();
        var streams = all.SelectMany(request => request.Streams).Distinct();
        return new ComposedRequest([.. all.SelectMany(request => request.Fragments)], [.. streams])
        {
            LateAt = all.Min(request => request.LateAt), Departure = Departure.Now,
        };
    }

    public PushAnswer Review(PushBody body, PushAnswer answer)
    {
        if (answer.Status is >= 200 and < 300) Knowledge.ReportsEveryError = answer.CoversAllStreams;
        answer = RefusalText.Condense(answer);
        var cutoff = answer.Status == 400 ? RefusalText.FindCutoff(answer.Detail) : null;
        if (cutoff > 0) Knowledge.AgeMax = lane.Time.GetUtcNow() - UnixNanoseconds.ToTime(cutoff.Value);

        if (answer.Status != AnswerTable.TooManyRequests) return answer;
        if (AnswerText.IsStreamLimit(answer.Detail)) ShardHistory.NoteStreamLimit();
        var limit = StreamRateLimit.Read(answer.Detail);
        if (limit is null) return answer;

        Knowledge.NoteRateLimit(limit.Streams, limit.Rate);
        // Loki sends no Retry-After. A retry before its bucket has refilled would again be stored only in part.
        if (answer.RetryAfter > TimeSpan.Zero) return answer;
        return answer with { RetryAfter = limit.GetRefillTime(body.Facts.UncompressedLength) };
    }

    public Decision Decide(in PushAnswer answer) => LokiAnswers.Decide(answer, lane.Endpoint.RetryOnRateLimit);

    public void NoteAccepted(PushBody body, in Settlement settled) => LastAccepted.Keep(body);

    public bool ExpectsRejection(PushPart part) =>
        part.Request is ComposedRequest { Own: null, IsUnparsable: false } && Memory.StreamLimit is not null;

    public async ValueTask<Conclusion?> SendApartAsync(PushPart part, CancellationToken cancel)
    {
        var request = (ComposedRequest)part.Request;
        var entries = lane.Decode(request.Fragments);
        if (entries is null) return null;

        var late = new LateLines(request, part.Doubt, entries, Lookup);
        var search = new LineSearch(entries, port, this, late);
        await search.SendApartAsync(part.Doubt == Doubt.Open, cancel);
        await SplitLongLinesAsync(search, entries, late, cancel);
        return Conclude(request, entries, late);
    }

    public async ValueTask<Conclusion> ConcludeAsync(PushPart part, Settlement settled, CancellationToken cancel)
    {
        var request = (ComposedRequest)part.Request;
        if (settled.Verdict == Verdict.Accepted) return await AcceptAsync(request, cancel);
        var halves = Conclusion.TryHalve(request, settled);
        if (halves is not null) return halves;

        var entries = lane.Decode(request.Fragments);
        if (entries is null) return Conclusion.Reject(request, settled, lane.Decode);

        // Return the halves to the push as new parts, instead of sending them in a search. The push keeps track of the
        // progress of its parts while they wait for a rate limit.
        var open = settled.Rest ?? entries.All;
        var half = open.Length / 2;
        if (settled.Verdict == Verdict.TooLarge && half > 0)
            return new Conclusion { Resent = [[entries.Cut(open[..half])], [entries.Cut(open[half..])]] };

        var late = new LateLines(request, part.Doubt, entries, Lookup);
        var search = new LineSearch(entries, port, this, late);
        await search.RunAsync(settled, cancel);
        await SplitLongLinesAsync(search, entries, late, cancel);
        return Conclude(request, entries, late);
    }

    public TimeSpan EndPush(PushResult result)
    {
        if (result.Unverified.Count > 0)
            UnverifiedReport.Add(lane, result.Unverified, lane.Decode, Knowledge.HasRejections);
        return TimeSpan.Zero;
    }

    private List<ComposedRequest> Compose(List<Fragment> fragments)
    {
        var now = lane.Time.GetUtcNow();
        var rateLimits = Knowledge.RateLimits;
        var isPacing = Knowledge.IsPacing;
        var rules = new CompositionRules(lane.Endpoint, Knowledge, now, NeedsProof, _budget.MayWait)
        {
            IsAtStreamLimit = Memory.StreamLimit is not null,
        };
        var requests = RequestComposer.Compose(fragments, rules, lane.Writer.Encoders);
        foreach (var request in requests)
        {
            var isLate = request.Own?.IsLate == true;
            // Compose the request again after half of LateAfter, so that an entry that is almost LateAfter old now is
            // still inside Loki's out-of-order window by then.
            request.LateAt = isLate ? null : now + Knowledge.LateAfter / 2;
            var isPaced = isPacing && request.Own?.IsFast == true;
            var isSmall = isLate && request.OwnBytes < RequestComposer.LargeBytesMin;
            request.RateLimits = isPaced || isSmall ? null : rateLimits;
            // Avoid an unknown outcome for old lines. Lines that Loki may have stored cannot be resent to a time shard,
            // because Loki does not remove duplicates across streams.
            request.AvoidsDoubt = isLate && lane.Endpoint.TimeSharding;
        }

        return requests;
    }

    private bool IsShardedInAdvance(ComposedRequest request) =>
        request.MayBeSharded && ShardHistory.ShardsInAdvance(request.Own!);

    /// <summary>Gives the first line of each heavy, old and unknown stream its own request. If other senders make Loki
    /// shard the stream, the rejection of a larger request would not show which of its lines are stored.</summary>
    private IEnumerable<ComposedRequest> SendFirstLinesAlone(IEnumerable<ComposedRequest> requests)
    {
        var begun = new HashSet<PushedStream>();
        foreach (var request in requests)
        {
            var isUnknown = request.MayBeSharded && request.Own!.IsNew && request.Own.Bytes >= TimeShards.HeavyBytes;
            var entries = isUnknown && begun.Add(request.Own!) ? lane.Decode(request.Fragments) : null;
            if (entries is null || entries.Count < 2)
            {
                yield return request;
                continue;
            }

            foreach (var piece in Compose([entries.Cut([0])]).Concat(Compose([entries.Cut(entries.All[1..])])))
            {
                piece.MayBeSharded = piece.Own is not null;
                yield return piece;
            }
        }
    }

    private ValueTask SplitLongLinesAsync(
        LineSearch search, PushEntries entries, LateLines late, CancellationToken cancel) =>
        search.LineBytesMax is null
            ? default : new LongLines(lane, port, this, entries, late, search.LineBytesMax.Value).SendAsync(cancel);

    private async ValueTask<Conclusion> AcceptAsync(ComposedRequest request, CancellationToken cancel)
    {
        NoteAnswered(request, isAccepted: true);
        if (!NeedsProof || !request.Departure!.MayHideError) return Conclusion.Stored;

        var verified = await VerifyAsync(request, request.Own!, cancel);
        return verified ?? new Conclusion { Unverified = ComposedFragment.ListOrigins(request.Fragments[0]) };
    }

    /// <summary>Queries an accepted request that Loki may have sharded, and resends its missing lines.</summary>
    /// <returns>Null if a query cannot determine which lines are stored.</returns>
    private async ValueTask<Conclusion?> VerifyAsync(
        ComposedRequest request, PushedStream stream, CancellationToken cancel)
    {
        if (!Lookup.IsOn || !Lookup.IsVisible(request.Fragments[0].Facts.TimestampMin)) return null;
        var entries = lane.Decode(request.Fragments);
        if (entries is null) return null;

        var body = PushBody.Join(request.Fragments, isInDoubt: false) with { Places = entries.All };
        var missing = await Lookup.FindMissingAsync(body, cancel);
        // The response proves that the last shard was stored. So if no line is found, the endpoint is only slow to show
        // new lines.
        if (missing is null || missing.Length == entries.Count) return null;
        if (missing.Length == 0) return Conclusion.Stored;

        if (stream.IsLate) Knowledge.NoteTooFarBehind(stream.Hash, oldestAccepted: 0);
        else Knowledge.NoteRateLimit([stream.Hash], rate: null);
        return new Conclusion { Resent = [[entries.Cut(missing)]] };
    }

    private Conclusion Conclude(ComposedRequest request, PushEntries entries, LateLines late)
    {
        NoteAnswered(request, isAccepted: false);
        late.KeepDoubt();
        var stored = entries.NotRefused(entries.All);
        if (stored.Length > 0)
        {
            var lastOfEachStream = entries.ByStream(stored).Select(stream => stream[^1]);
            LastAccepted.Keep(entries.Slice([.. lastOfEachStream.Order()]));
        }

        // A search retries its requests without composing them again. If an outage has delayed it beyond LateAt, Loki
        // may have silently rejected any line as too far behind, so none is proven.
        var unproven = lane.Time.GetUtcNow() > request.LateAt ? stored : late.ListUnverified(stored);
        var unverified = NeedsProof ? entries.ListOrigins(unproven) : [];
        if (!lane.Endpoint.TimeSharding) return Conclusion.From(entries) with { Unverified = unverified };

        List<ComposedRequest> redirected = [.. MoveToShards(entries, late), .. RestoreLabels(entries)];
        return new Conclusion
        {
            Unverified = unverified,
            Rejected = entries.ListRefused()
                .ConvertAll(letter => letter with { Entries = Shards.RemoveLabel(letter.Entries) }),
            Redirected = redirected,
        };
    }

    /// <summary>Takes the lines that are too far behind out of the rejected entries.</summary>
    /// <returns>Their requests to time shards.</returns>
    private List<ComposedRequest> MoveToShards(PushEntries entries, LateLines late)
    {
        var behind = late.ListShardable();
        if (behind.Length == 0) return [];
        entries.Readmit(behind);
        if (ShardHistory.IsAtStreamLimit)
        {
            entries.Refuse(behind, ShardHistory.NoRoom);
            return [];
        }

        var firstRejected = behind.Count(line => !TimeShards.IsShard(entries[line].Stream));
        lane.Writer.LookupEvents.EntriesRetried(lane.Lane.Destination, RetryCause.TooFarBehind, firstRejected);
        return Compose([Shards.MoveRejected(entries.Cut(behind))]);
    }

    /// <summary>Takes the lines out of the rejected entries that Loki has only seen in a shard, and certainly
    /// lacks.</summary>
    /// <returns>Their requests with the original labels.</returns>
    private List<ComposedRequest> RestoreLabels(PushEntries entries)
    {
        var untried = Array.FindAll(entries.ListRefusedPlaces(), line =>
            TimeShards.IsMadeInAdvance(entries[line].Stream) && entries.GetRejection(line) is
            {
                Reason: DropReason.IngesterError or DropReason.StreamLimitReached or DropReason.IngestionBlocked,
                IsInDoubt: false,
            });
        if (untried.Length == 0) return [];
        entries.Readmit(untried);
        var original = Shards.RemoveLabel(entries.Cut(untried));
        foreach (var element in original.Elements!) ShardHistory.NoteShardRejected(element.Stream);
        return Compose([original]);
    }

    private void NoteAnswered(ComposedRequest request, bool isAccepted)
    {
        var unvouched = Knowledge.NoteAnswered(request, isAccepted);
        if (unvouched == 0) return;

        // The unverified lines belong to earlier pushes, and have left the queue. So the status shows the stream and
        // the time range of this request for them.
        var origin = ComposedFragment.ListOrigins(request.Fragments[0])[0] with { Entries = unvouched };
        UnverifiedReport.Add(lane, [origin], lane.Decode, hasRejections: true);
    }
}
