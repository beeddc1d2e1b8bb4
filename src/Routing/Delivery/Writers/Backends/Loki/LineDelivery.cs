using Weir.Protocol.Fragments;
using Weir.Protocol.Time;
using Weir.Routing.Delivery.Lanes;
using Weir.Routing.Delivery.Writers.Answers;
using Weir.Routing.Delivery.Writers.Backends.Loki.Composing;
using Weir.Routing.Delivery.Writers.Backends.Loki.Lookups;
using Weir.Routing.Delivery.Writers.Bodies;
using Weir.Routing.Delivery.Writers.Searching;
using Weir.Routing.Delivery.Writers.Sending;
using Weir.Routing.Foundation.Ports;

namespace Weir.Routing.Delivery.Writers.Backends.Loki;

/// <summary>Sends the requests of a push to Loki, until each line is proven, unverified or a dead letter.</summary>
/// <remarks>Only first attempts run in parallel. Retries, queries and searches run one at a time.</remarks>
/// <seealso href="docs/decisions/0087-when-a-204-is-proof.md"/>
internal sealed class LineDelivery(
    EndpointSettings endpoint, PushSender sender, RefusalMemory memory, PushResult result, WriterContext context)
{
    private readonly PushPlan _plan = new(endpoint, sender.Knowledge, sender.Requests, context);
    private List<Fragment> _interrupted = []; // the fragments of a split push that was cancelled
    private List<Fragment> _abandoned = []; // the same, if streams were set aside
    private HashSet<int>? _accepted; // the streams of its accepted requests; null once one has had another answer
    private volatile bool _isSplit;

    /// <summary>A push of several requests is in progress. Any thread may read it.</summary>
    public bool IsSplit => _isSplit;

    /// <summary>Starts a push. On a writer, the end of one host's lease interrupts a push, and the other hosts'
    /// fragments come again. So do fragments from which streams were set aside. Their requests that were answered are
    /// not repeated.</summary>
    /// <returns>The fragments whose remaining requests are planned already.</returns>
    public List<Fragment> Resume(List<Fragment> fragments)
    {
        // Results are kept by account, so an account resumes with all of its fragments or with none.
        var incomplete = _interrupted.Except(fragments).Select(one => one.Account).ToList();
        var resumed = fragments.FindAll(one => _interrupted.Contains(one) && !incomplete.Contains(one.Account));
        _interrupted = [];
        _plan.Retain(resumed);
        var cut = fragments.FindAll(
            one => _abandoned.Exists(whole => whole.Id == one.Id && whole.Account == one.Account));
        _abandoned = [];
        if (cut.Count > 0) _plan.AddWithout(cut, _accepted!);
        _accepted = resumed.Count == 0 ? [] : null;
        return [.. resumed, .. cut];
    }

    public void Add(List<Fragment> fragments, bool isInDoubt) =>
        _plan.Add(fragments, isInDoubt ? Doubt.Open : Doubt.None);

    /// <param name="fragments">All of the push.</param>
    public async ValueTask SendAsync(List<Fragment> fragments, CancellationToken cancel)
    {
        if (_plan.Requests.Any(request => request.Composed.Streams.Count == 0)) _accepted = null; // not decodable
        try
        {
            for (var hasAnswer = false; _plan.Requests.Count > 0;)
            {
                cancel.ThrowIfCancellationRequested();
                if (_plan.Requests[0].Stuck is { } stuck)
                {
                    await SearchPostponedAsync(stuck, cancel);
                    continue;
                }

                var mayBeTimeSharded = endpoint.TimeSharding && _plan.Requests[0].Composed.Own is { IsLate: true };
                if (_plan.Requests.Count > 1 || mayBeTimeSharded) _isSplit = true;
                // A failure would put the lines in doubt, and such lines cannot go to a time shard.
                if (mayBeTimeSharded && !sender.Requests.IsResponsive) await sender.AwaitEndpointAsync(cancel);
                if (hasAnswer && NeedsLookup(_plan.Requests[0])) await LookUpAsync(cancel);
                else hasAnswer = await SendNextAsync(isExtra: hasAnswer, cancel);
            }
        }
        catch (OperationCanceledException) when (_isSplit)
        {
            _interrupted = fragments;
            throw;
        }
        catch (PushAbandonedException) when (_accepted?.Count > 0)
        {
            _accepted.ExceptWith(_plan.Requests.SelectMany(request => request.Composed.Streams, (_, one) => one.Hash));
            _abandoned = fragments;
            throw;
        }
        finally
        {
            _isSplit = false;
            sender.FailingStreams.KeepAnswered(null);
        }
    }

    private bool NeedsLookup(PendingRequest request) =>
        request is { Doubt: Doubt.Open, Stuck: null } && sender.CanLookUp;

    private bool IsAtStreamLimit(PendingRequest request) =>
        request.Composed.Own is null && memory.StreamLimit is not null;

    /// <param name="isExtra">Without proof, the push would have ended by now.</param>
    /// <returns>Whether Loki has decided about the last of these requests.</returns>
    private async ValueTask<bool> SendNextAsync(bool isExtra, CancellationToken cancel)
    {
        // An endpoint that may be down gets one request at a time, so that a failure leaves few lines in doubt.
        var isResponsive = sender.Requests.IsResponsive;
        var requests = _plan.ListParallel(one => isResponsive && !NeedsLookup(one) && !IsAtStreamLimit(one));
        await PaceAsync(requests, isExtra, cancel);
        if (requests.Count == 1) return await SettleAsync(requests[0], answer: null, cancel);

        var answers = await sender.Requests.SendAllAsync(requests.ConvertAll(one => one.CreateBody()), cancel);
        var verdicts = answers.ConvertAll(answer => sender.Decide(answer).Verdict);
        try
        {
            foreach (var index in Enumerable.Range(0, answers.Count).OrderBy(at => verdicts[at] != Verdict.Accepted))
            {
                if (!AnswerTable.IsRetried(verdicts[index])) await SettleAsync(requests[index], answers[index], cancel);
                else if (AnswerTable.MayBeStored(answers[index])) requests[index].Doubt = Doubt.Open;
            }
        }
        catch (OperationCanceledException)
        {
            foreach (var request in requests) request.Doubt = Doubt.Open;
            throw;
        }

        // One of the failed requests backs off for all of them. The others stay in the plan.
        var failed = verdicts.FindIndex(AnswerTable.IsRetried);
        if (failed >= 0) cancel.ThrowIfCancellationRequested();
        return failed < 0 || await SettleAsync(requests[failed], answers[failed], cancel);
    }

    private async ValueTask PaceAsync(List<PendingRequest> requests, bool isExtra, CancellationToken cancel)
    {
        var wait = TimeSpan.Zero;
        var cost = TimeSpan.Zero;
        foreach (var request in requests)
        {
            if (request.Departure is not null) continue;
            request.Departure = sender.Knowledge.Reserve(request.Composed, _plan.Budget.Left > TimeSpan.Zero);
            if (request.Departure.Wait > wait) wait = request.Departure.Wait;
            if (request.Composed.Own is not { IsLate: true, WasRejected: false }) continue;
            var ownCost = request.Departure.ProofWait + (isExtra ? sender.Requests.Latency : TimeSpan.Zero);
            if (ownCost > cost) cost = ownCost;
        }

        _plan.Budget.Spend(cost);
        if (wait > TimeSpan.Zero && _plan.NeedsProof) await Task.Delay(wait, context.Time, cancel);
    }

    /// <summary>Asks for the next requests in doubt together, which takes far fewer queries.</summary>
    private async ValueTask LookUpAsync(CancellationToken cancel)
    {
        var requests = new List<PendingRequest>();
        var fragments = new List<Fragment>();
        var bytes = 0L;
        foreach (var request in _plan.Requests.Where(NeedsLookup))
        {
            bytes += request.Composed.Fragments.Sum(fragment => fragment.Facts.UncompressedLength);
            if (bytes > Reconciliation.PushBytesMax && requests.Count > 0) break;
            requests.Add(request);
            fragments.AddRange(request.Composed.Fragments);
        }

        // Hosts declare the number of their entries, and one wrong number must not shift the others' places.
        var counts = requests.ConvertAll(request => Decode(request)?.Count ?? 0);
        var missing = await FindMissingAsync(fragments, counts.Sum(), cancel);
        var first = 0;
        for (var i = 0; i < requests.Count; first += counts[i++])
        {
            requests[i].Doubt = missing is null ? Doubt.Unresolved : Doubt.NotFound;
            if (missing is null) continue;
            int[] own = [.. Enumerable.Range(0, counts[i]).Where(place => missing.Contains(first + place))];
            if (own.Length < counts[i]) _plan.Recompose(requests[i], own, requests[i].Failures);
        }
    }

    /// <returns>Null if Loki does not tell.</returns>
    private async ValueTask<HashSet<int>?> FindMissingAsync(
        List<Fragment> fragments, int entries, CancellationToken cancel)
    {
        var body = PushBody.Join(fragments, isInDoubt: false) with { Places = [.. Enumerable.Range(0, entries)] };
        return (await sender.FindMissingAsync(body, cancel))?.ToHashSet();
    }

    /// <param name="answer">To its first attempt, if that was made in parallel.</param>
    /// <returns>False if it was composed again before Loki had decided.</returns>
    private async ValueTask<bool> SettleAsync(PendingRequest request, PushAnswer? answer, CancellationToken cancel)
    {
        try
        {
            if (answer is null && IsAtStreamLimit(request) && Decode(request) is { } entries)
            {
                var search = CreateSearch(request, entries);
                await search.SendApartAsync(request.Doubt == Doubt.Open, cancel);
                Conclude(request, entries, search);
                return true;
            }

            // One request of a push waits out a 500 for all of them.
            var patience = (_plan.Requests[^1].Stuck is null ? Patience.Usual : Patience.None) with
            {
                Failures = request.Failures, IsResumed = request.Failures > 0,
                IsOutdated = () => _plan.IsOutdated(request),
            };
            var settled = await sender.SettleAsync(request.CreateBody(), patience, answer, cancel);
            request.Doubt = PendingRequest.Combine(request.Doubt, settled);
            var isTooLarge = settled is { Verdict: Verdict.TooLarge, Rest: null };
            if (settled.IsOutdated) _plan.Recompose(request, settled.Rest, settled.Failures);
            else if (isTooLarge && request.Composed.Fragments.Count > 1) _plan.Halve(request);
            else if (settled.Verdict == Verdict.Accepted) await AcceptAsync(request, cancel);
            else if (settled.Verdict == Verdict.Stuck && _plan.Requests.Count > 1) _plan.Postpone(request, settled);
            else await SearchAsync(request, settled, cancel);
            return !settled.IsOutdated && !isTooLarge;
        }
        catch (OperationCanceledException)
        {
            request.Doubt = Doubt.Open;
            throw;
        }
    }

    /// <summary>Streams that keep failing are searched together, because a search takes minutes.</summary>
    private ValueTask SearchPostponedAsync(Settlement stuck, CancellationToken cancel)
    {
        var first = _plan.Requests[0];
        first.Doubt = Doubt.Open;
        return _plan.Requests.Count == 1 ? SearchAsync(first, stuck, cancel)
            : SearchAsync(_plan.JoinAll(first), stuck with { Rest = null }, cancel);
    }

    private async ValueTask AcceptAsync(PendingRequest request, CancellationToken cancel)
    {
        var composed = request.Composed;
        sender.Knowledge.NoteAnswered(composed, isAccepted: true);
        if (_isSplit) sender.FailingStreams.KeepAnswered(composed.Fragments[^1]);
        if (_isSplit) _accepted?.UnionWith(composed.Streams.Select(stream => stream.Hash));
        var mayHideError = _plan.NeedsProof && request.Departure!.MayHideError;
        if (mayHideError && await TryVerifyAsync(request, composed.Own!, cancel)) return;
        var unproven = mayHideError ? ComposedFragment.ListOrigins(composed.Fragments[0]) : composed.Unproven;
        if (_plan.NeedsProof)
            foreach (var (origin, entries) in unproven) result.AddUnverified(origin.Account, entries);
        _plan.Remove(request);
    }

    /// <summary>Queries an accepted request that Loki may have sharded, and plans its missing lines again.</summary>
    private async ValueTask<bool> TryVerifyAsync(PendingRequest request, PushedStream stream, CancellationToken cancel)
    {
        var fragments = request.Composed.Fragments;
        var isAffordable = stream.WasRejected || _plan.Budget.Left > TimeSpan.Zero;
        if (!sender.CanLookUp || !isAffordable || fragments[0].Facts.TimestampMin < GetVisibleFrom()) return false;
        var started = context.Time.GetTimestamp();
        var count = Decode(request)?.Count ?? 0;
        var missing = await FindMissingAsync(fragments, count, cancel);
        if (!stream.WasRejected) _plan.Budget.Spend(context.Time.GetElapsedTime(started));
        // The last shard was stored. An endpoint that shows none of the lines is slow to show new ones.
        if (missing is null || missing.Count == count) return false;
        if (missing.Count > 0 && stream.IsLate) sender.Knowledge.NoteTooFarBehind(stream.Hash, oldestAccepted: 0);
        else if (missing.Count > 0) sender.Knowledge.NoteRateLimit([stream.Hash], rate: null);
        _plan.Recompose(request, [.. missing.Order()], failures: 0);
        return true;
    }

    private async ValueTask SearchAsync(PendingRequest request, Settlement settled, CancellationToken cancel)
    {
        var entries = Decode(request);
        if (entries is null)
        {
            _accepted = null;
            foreach (var fragment in request.Composed.Fragments) result.AddDeadLetter(fragment, settled);
            _plan.Remove(request);
            return;
        }

        var search = CreateSearch(request, entries);
        await search.RunAsync(settled, cancel);
        Conclude(request, entries, search);
    }

    private LineSearch CreateSearch(PendingRequest request, PushEntries entries) =>
        new(entries, sender, memory, new LateLines(request, entries, GetVisibleFrom));

    private void Conclude(PendingRequest request, PushEntries entries, LineSearch search)
    {
        sender.Knowledge.NoteAnswered(request.Composed, isAccepted: false);
        _accepted = null;
        if (_isSplit) sender.FailingStreams.KeepAnswered(request.Composed.Fragments[^1]);
        var stored = entries.NotRefused(entries.All);
        if (stored.Length > 0)
            sender.LastAccepted.Keep(entries.Slice([.. entries.ByStream(stored).Select(stream => stream[^1]).Order()]));
        // A search retries by itself, so an outage during it can make fresh lines late.
        var hasAged = context.Time.GetUtcNow() > request.LateAt;
        var unverified = !_plan.NeedsProof ? [] : hasAged ? stored : search.Late.ListUnverified(stored);
        foreach (var place in unverified) result.AddUnverified(entries[place].Fragment.Account, 1);

        var sharded = endpoint.TimeSharding ? search.Late.ListShardable() : [];
        if (sharded.Length > 0) _plan.AddTimeShards(request, sharded);
        entries.Readmit(sharded);
        foreach (var (part, account, why) in entries.GetRefused())
        {
            var letter = new Fragment(default, [], part.Facts, part.Pieces[0]);
            if (endpoint.TimeSharding) letter = RemoveTimeShards(letter);
            result.AddDeadLetter(letter.Body, letter.Facts, account, why);
        }

        _plan.Remove(request);
    }

    private ComposedFragment RemoveTimeShards(Fragment letter)
    {
        using var cutter = new FragmentCutter(context.Encoders);
        var runs = cutter.ReadRuns(letter);
        TimeShards.RemoveLabel(runs);
        return cutter.Write(runs);
    }

    private long GetVisibleFrom() => UnixNanoseconds.Of(context.Time.GetUtcNow() - LokiLimits.VisibleWithin);

    private PushEntries? Decode(PendingRequest request) =>
        PushEntries.Read(FragmentKind.LokiPush, request.Composed.Fragments, context.Encoders);
}
