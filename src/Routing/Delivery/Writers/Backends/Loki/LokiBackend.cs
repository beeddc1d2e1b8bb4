using Weir.Protocol.Time;
using Weir.Routing.Delivery.Writers.Answers;
using Weir.Routing.Delivery.Writers.Backends.Loki.Composing;
using Weir.Routing.Delivery.Writers.Backends.Loki.Lookups;
using Weir.Routing.Delivery.Writers.Bodies;
using Weir.Routing.Delivery.Writers.Pushes;
using Weir.Routing.Delivery.Writers.Searching;
using Weir.Routing.Delivery.Writers.Sending;
using Weir.Routing.Foundation.Ports;

namespace Weir.Routing.Delivery.Writers.Backends.Loki;

/// <summary>Loki's push API. It stores the valid lines of a request, and reports only the error of the last stream. So
/// streams at risk get their own requests, and queries settle what an answer leaves open.</summary>
/// <seealso href="docs/decisions/0087-when-a-204-is-proof.md"/>
internal sealed class LokiBackend(BackendContext lane, IPushPort port) : IBackend
{
    private readonly ProofBudget _budget = new(lane.Time);
    private bool _hasAnswer; // without proof, the push would have ended by now

    public ILookup Lookup { get; } = new LokiLookup(lane, port);

    public ServerErrorRule ServerErrors => ServerErrorRule.Search;

    public TimeSpan? LateAfter => NeedsProof ? Knowledge.LateAfter : null;

    public EndpointKnowledge Knowledge { get; } = lane.Shared.GetOrAdd(() => new EndpointKnowledge(lane.Time));

    public RefusalMemory Memory { get; } = new(lane.Time);

    public LastAccepted LastAccepted { get; } = new(lane.Decode);

    private bool NeedsProof => lane.Endpoint.ProvesPushes && !Knowledge.ReportsEveryError;

    public List<PushRequest> Compose(List<Fragment> fragments, Doubt doubt) =>
        [.. RequestSizes.Split(fragments, lane.Endpoint).SelectMany(group => Compose(group, GetAllowance()))];

    /// <remarks>An outage makes fresh lines late, and a complaint about a rate makes streams fast.</remarks>
    public bool IsStale(PushRequest request)
    {
        var composed = (ComposedRequest)request;
        return NeedsProof && (lane.Time.GetUtcNow() > composed.LateAt || Knowledge.RateLimits > composed.RateLimits);
    }

    public TimeSpan Reserve(IReadOnlyList<PushPart> parts)
    {
        var wait = TimeSpan.Zero;
        var cost = TimeSpan.Zero;
        foreach (var request in parts.Select(part => (ComposedRequest)part.Request))
        {
            if (request.Departure is not null) continue;
            request.Departure = Knowledge.Reserve(request, mayWait: _budget.Left > TimeSpan.Zero);
            if (request.Departure.Wait > wait) wait = request.Departure.Wait;
            if (request.Own is not { IsLate: true, WasRejected: false }) continue;
            var ownCost = request.Departure.ProofWait + (_hasAnswer ? port.Link.Latency : TimeSpan.Zero);
            if (ownCost > cost) cost = ownCost;
        }

        _budget.Spend(cost);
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
        var limit = answer.Status == AnswerTable.TooManyRequests ? StreamRateLimit.Read(answer.Detail) : null;
        if (limit is null) return answer;

        Knowledge.NoteRateLimit(limit.Streams, limit.Rate);
        // Loki sends no Retry-After. A retry before its bucket has refilled would again be stored only in part.
        return answer.RetryAfter > TimeSpan.Zero ? answer
            : answer with { RetryAfter = limit.GetRefillTime(body.Facts.UncompressedLength) };
    }

    public Decision Decide(in PushAnswer answer) => LokiAnswers.Decide(answer, lane.Endpoint.RetryOnRateLimit);

    public void NoteAccepted(PushBody body, in Settlement settled) => LastAccepted.Keep(body);

    public bool ExpectsRejection(PushPart part) =>
        part.Request is ComposedRequest { Own: null } && Memory.StreamLimit is not null;

    public async ValueTask<Conclusion?> SendApartAsync(PushPart part, CancellationToken cancel)
    {
        var request = (ComposedRequest)part.Request;
        var entries = lane.Decode(request.Fragments);
        if (entries is null) return null;

        var late = new LateLines(request, part.Doubt, entries, GetVisibleFrom);
        await new LineSearch(entries, port, this, late).SendApartAsync(part.Doubt == Doubt.Open, cancel);
        return Conclude(request, entries, late);
    }

    public async ValueTask<Conclusion> ConcludeAsync(PushPart part, Settlement settled, CancellationToken cancel)
    {
        _hasAnswer = true;
        var request = (ComposedRequest)part.Request;
        if (settled.Verdict == Verdict.Accepted) return await AcceptAsync(request, cancel);
        var halves = Conclusion.TryHalve(request, settled);
        if (halves is not null) return halves;

        var entries = lane.Decode(request.Fragments);
        if (entries is null) return Conclusion.Reject(request, settled, lane.Decode);
        var late = new LateLines(request, part.Doubt, entries, GetVisibleFrom);
        await new LineSearch(entries, port, this, late).RunAsync(settled, cancel);
        return Conclude(request, entries, late);
    }

    public TimeSpan EndPush(PushResult result)
    {
        _hasAnswer = false;
        if (result.Unverified.Count == 0) return TimeSpan.Zero;
        lane.Writer.LookupEvents.EntriesUnverified(lane.Lane.Destination, lane.Endpoint.Host, lane.Tenant,
            result.Unverified.Sum(origin => (long)origin.Entries), Knowledge.HasRejections);
        return TimeSpan.Zero;
    }

    private ProofAllowance? GetAllowance()
    {
        if (!NeedsProof) return null;

        // The optional requests of one push must fit into the grace of a stop.
        var ticks = Math.Clamp(_budget.Left.Ticks, 0, (StopGrace.Longest - TimeSpan.FromSeconds(2)).Ticks);
        var requests = ticks / Math.Max(port.Link.Latency.Ticks, 1) * port.Link.ParallelMax;
        return new ProofAllowance((int)Math.Min(requests, int.MaxValue), MayWait: ticks > 0);
    }

    private List<ComposedRequest> Compose(List<Fragment> fragments, ProofAllowance? allowance)
    {
        var now = lane.Time.GetUtcNow();
        var rateLimits = Knowledge.RateLimits;
        var isPacing = Knowledge.IsPacing;
        var requests = RequestComposer.Compose(fragments, Knowledge, allowance, lane.Writer.Encoders, now);
        foreach (var request in requests)
        {
            var isLate = request.Own?.IsLate == true;
            // An entry that is almost late now is still inside Loki's window then.
            request.LateAt = isLate ? null : now + Knowledge.LateAfter / 2;
            request.RateLimits = isPacing && request.Own?.IsFast == true ? null : rateLimits;
            // Lines in doubt cannot go to a time shard.
            request.AvoidsDoubt = isLate && lane.Endpoint.TimeSharding;
        }

        return requests;
    }

    private async ValueTask<Conclusion> AcceptAsync(ComposedRequest request, CancellationToken cancel)
    {
        Knowledge.NoteAnswered(request, isAccepted: true);
        if (!NeedsProof) return Conclusion.Stored;
        if (!request.Departure!.MayHideError) return new Conclusion { Unverified = request.Unproven };

        var verified = await VerifyAsync(request, request.Own!, cancel);
        return verified ?? new Conclusion { Unverified = ComposedFragment.ListOrigins(request.Fragments[0]) };
    }

    /// <summary>Queries an accepted request that Loki may have sharded, and resends its missing lines.</summary>
    /// <returns>Null if a query cannot tell.</returns>
    private async ValueTask<Conclusion?> VerifyAsync(
        ComposedRequest request, PushedStream stream, CancellationToken cancel)
    {
        var isAffordable = stream.WasRejected || _budget.Left > TimeSpan.Zero;
        if (!Lookup.IsOn || !isAffordable || request.Fragments[0].Facts.TimestampMin < GetVisibleFrom()) return null;
        var entries = lane.Decode(request.Fragments);
        if (entries is null) return null;

        var started = lane.Time.GetTimestamp();
        var body = PushBody.Join(request.Fragments, isInDoubt: false) with { Places = entries.All };
        var missing = await Lookup.FindMissingAsync(body, cancel);
        if (!stream.WasRejected) _budget.Spend(lane.Time.GetElapsedTime(started));
        // The last shard was stored. An endpoint that shows none of the lines is slow to show new ones.
        if (missing is null || missing.Length == entries.Count) return null;
        if (missing.Length == 0) return Conclusion.Stored;

        if (stream.IsLate) Knowledge.NoteTooFarBehind(stream.Hash, oldestAccepted: 0);
        else Knowledge.NoteRateLimit([stream.Hash], rate: null);
        return new Conclusion { Resent = [[entries.Cut(missing)]] };
    }

    private Conclusion Conclude(ComposedRequest request, PushEntries entries, LateLines late)
    {
        Knowledge.NoteAnswered(request, isAccepted: false);
        var stored = entries.NotRefused(entries.All);
        if (stored.Length > 0)
            LastAccepted.Keep(entries.Slice([.. entries.ByStream(stored).Select(stream => stream[^1]).Order()]));

        // A search retries by itself, so an outage during it can make fresh lines late.
        var unproven = lane.Time.GetUtcNow() > request.LateAt ? stored : late.ListUnverified(stored);
        var unverified = NeedsProof ? entries.ListOrigins(unproven) : [];
        if (!lane.Endpoint.TimeSharding) return Conclusion.From(entries) with { Unverified = unverified };

        var sharded = late.ListShardable();
        entries.Readmit(sharded);
        return new Conclusion
        {
            Unverified = unverified,
            Rejected = entries.ListRefused().ConvertAll(RemoveTimeShards),
            Redirected = sharded.Length == 0 ? [] : AddTimeShards(entries.Cut(sharded)),
        };
    }

    private List<ComposedRequest> AddTimeShards(Fragment rejected)
    {
        using var cutter = new FragmentCutter(lane.Writer.Encoders);
        var entries = cutter.ReadEntries([rejected]);
        TimeShards.AddLabel(entries);
        return Compose([cutter.Write(entries)], ProofAllowance.Unlimited);
    }

    private RejectedEntries RemoveTimeShards(RejectedEntries letter)
    {
        using var cutter = new FragmentCutter(lane.Writer.Encoders);
        var runs = cutter.ReadRuns(letter.Entries);
        TimeShards.RemoveLabel(runs);
        return letter with { Entries = cutter.Write(runs) };
    }

    private long GetVisibleFrom() => UnixNanoseconds.Of(lane.Time.GetUtcNow() - LokiVisibility.IngesterWindow);
}
