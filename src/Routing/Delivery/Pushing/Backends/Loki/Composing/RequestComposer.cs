using Weir.Protocol.Time;
using Weir.Routing.Delivery.Fragments;
using Weir.Routing.Delivery.Lanes;
using Weir.Routing.Delivery.Pushing.Pushes;
using Weir.Routing.Foundation.Ports;

namespace Weir.Routing.Delivery.Pushing.Backends.Loki.Composing;

/// <summary>The inputs that decide how a push is divided into requests.</summary>
/// <param name="NeedsProof">Whether streams that Loki may reject for their old timestamps or their high rate get their
/// own requests. Otherwise they share the request of the other streams.</param>
/// <param name="MayWait">Whether a stream with old timestamps may be slowed down, to keep Loki from sharding
/// it.</param>
internal sealed record CompositionRules(
    EndpointSettings Endpoint, EndpointKnowledge Knowledge, DateTimeOffset Now, bool NeedsProof, bool MayWait)
{
    /// <summary>Whether the tenant is known to be at its stream limit. <see cref="LineSearch"/> then separates the new
    /// streams.</summary>
    public bool IsAtStreamLimit { get; init; }
}

/// <summary>Divides the fragments of one push into requests whose responses prove delivery. It does no I/O.</summary>
/// <remarks>Loki reports only the error of the last element in a request's <c>streams</c> field. So a stream that Loki
/// may reject for its old timestamps (a "late" stream) or its high rate (a "fast" stream) gets its own request, as one
/// element. The other streams share a request that ends with the new streams, or else with the largest. A fragment is
/// encoded again only if a stream has to be taken out of it, and that stream is not in a separately compressed
/// section.</remarks>
/// <seealso href="docs/decisions/0087-when-a-204-is-proof.md"/>
internal sealed class RequestComposer
{
    /// <summary>A stream with fewer bytes in a push is assumed to be below any per-stream rate limit of Loki.</summary>
    public const int LargeBytesMin = 16 * 1024;

    /// <summary>The most new streams of a push that get a request each: the containers of a large host. More share one,
    /// so that a label with runaway values does not cost a request for each line.</summary>
    public const int NewAloneMax = 256;

    /// <summary>The usual limit, in nanoseconds, on how far clocks differ and how far one source's lines are out of
    /// order.</summary>
    private const long Skew = 60 * UnixNanoseconds.PerSecond;

    /// <summary>Entries within this many nanoseconds of Loki's age limit can exceed it before they are sent.</summary>
    private const long CutoffMargin = 10 * Skew;

    private readonly CompositionRules _rules;
    private readonly long _cutoff;
    private readonly EndpointKnowledge _knowledge;
    private readonly FragmentCutter _cutter;
    private readonly List<PushedStream> _streams = [];
    private readonly Dictionary<int, PushedStream> _byHash = [];
    private readonly Dictionary<Fragment, List<EntryRun>> _runs = [];
    private List<Fragment> _fragments;
    private StreamElement _lastElement;

    private RequestComposer(List<Fragment> fragments, CompositionRules rules, FragmentCutter cutter)
    {
        _fragments = fragments;
        _rules = rules;
        _knowledge = rules.Knowledge;
        _cutoff = UnixNanoseconds.Of(rules.Now - _knowledge.AgeMax);
        _cutter = cutter;
    }

    /// <returns>Requests with the same entries. Those with a common stream must be sent in this order.</returns>
    public static List<ComposedRequest> Compose(
        List<Fragment> fragments, CompositionRules rules, SnappyEncoders encoders)
    {
        using var cutter = new FragmentCutter(encoders);
        try
        {
            var requests = new RequestComposer(fragments, rules, cutter).Compose();
            requests.RemoveAll(request => request.Fragments.Count == 0);
            foreach (var request in requests) cutter.Keep(request.Fragments);
            if (requests.Sum(request => CountEntries(request.Fragments)) == CountEntries(fragments)) return requests;
        }
        catch (InvalidDataException)
        {
            // Fall through: the endpoint will reject the malformed fragment.
        }

        // A fragment is malformed, or does not match its declared counts. Send each fragment alone, so that it cannot
        // harm the others.
        return fragments.ConvertAll(fragment => new ComposedRequest([fragment], []));
    }

    private static long CountEntries(List<Fragment> fragments) => fragments.Sum(one => (long)one.Facts.Entries);

    private List<ComposedRequest> Compose()
    {
        CountStreams();
        if (_streams.Exists(stream => stream.IsUnparsable)) return ComposeWithUnparsable();

        _knowledge.Assess(_streams);
        if (_rules.NeedsProof) PrepareProof(UnixNanoseconds.Of(_rules.Now));
        var own = _rules.NeedsProof ? ChooseOwn() : [];
        var shared = own.Count == 0 ? _streams : [.. _streams.Except(own)];
        var requests = shared.Count == 0 ? [] : ComposeShared(shared, own);
        if (own.Count > 0) AddOwnRequests(requests, own);
        return requests;
    }

    /// <summary>Keeps streams whose labels Loki cannot parse apart from all others, because Loki stores nothing of a
    /// request that has one. They are still sent, since other receivers accept such labels.</summary>
    private List<ComposedRequest> ComposeWithUnparsable()
    {
        var valid = Select(stream => !stream.IsUnparsable);
        var requests = valid.Count == 0 ? [] : new RequestComposer(valid, _rules, _cutter).Compose();

        var unparsable = Select(stream => stream.IsUnparsable);
        var fragmentsMax = ExceedBatch(unparsable) ? 1 : int.MaxValue;
        foreach (var fragments in unparsable.Chunk(fragmentsMax))
            requests.Add(new ComposedRequest([.. fragments], []) { IsUnparsable = true });
        return requests;
    }

    /// <summary>Whether the fragments are more than one request may carry, as in a catch-up.</summary>
    private bool ExceedBatch(List<Fragment> fragments) => fragments.Count > 1
        && (fragments.Sum(fragment => (long)fragment.Facts.LineBytes) > _rules.Endpoint.BatchBytes
            || !RequestSizes.Fit(fragments, _rules.Endpoint));

    private List<ComposedRequest> ComposeShared(List<PushedStream> shared, List<PushedStream> own)
    {
        var rest = ExceedBatch(_fragments) ? Select(shared.ToHashSet().Contains) : [];
        if (ExceedBatch(rest))
        {
            List<Fragment>[] halves = [rest[..(rest.Count / 2)], rest[(rest.Count / 2)..]];
            return [.. halves.SelectMany(half => new RequestComposer(half, _rules, _cutter).Compose())];
        }

        if (!_rules.NeedsProof) return [JoinShared(shared, own, largest: null)];

        var alone = ChooseNewAlone(shared);
        var joined = alone.Count == 0 ? shared : [.. shared.Except(alone)];
        List<ComposedRequest> requests = [JoinShared(joined, [.. own, .. alone], FindMisplacedLargest(joined))];
        foreach (var stream in alone) requests.Add(new ComposedRequest(Select(other => other == stream), [stream]));
        return requests;
    }

    /// <summary>Returns the new streams that cannot share a request with the first one. A stream that is new to this
    /// node may exist in Loki, as after a restart. At the end of a request, it would hide that Loki has rejected the
    /// other new streams at its stream limit.</summary>
    private List<PushedStream> ChooseNewAlone(List<PushedStream> shared)
    {
        if (_rules.IsAtStreamLimit) return [];
        var unknown = shared.FindAll(stream => stream.IsNew);
        return unknown.Count is > 1 and <= NewAloneMax ? unknown[1..] : [];
    }

    private void CountStreams()
    {
        foreach (var fragment in _fragments)
        {
            foreach (var element in _cutter.GetElements(fragment))
            {
                var stream = GetStream(element.Stream);
                stream.Bytes += element.Bytes;
                stream.Elements++;
                stream.IsUnparsable |= element.IsUnparsable;
                _lastElement = element;
            }
        }
    }

    /// <summary>Splits fragments into their sections and reads their timestamps, if Loki may reject a stream as too old
    /// or too fast. An ordinary push stays unchanged.</summary>
    private void PrepareProof(long now)
    {
        var isFresh = _fragments.TrueForAll(fragment => IsFresh(fragment, now));
        if (!isFresh || _streams.Exists(stream => stream.IsFast) || FindMisplacedLargest(_streams) is not null)
            _fragments = [.. _fragments.SelectMany(_cutter.SplitSections)];
        if (!isFresh) ReadTimes(now);
    }

    private void ReadTimes(long now)
    {
        var lateAfter = LokiLimits.ToNanoseconds(_knowledge.LateAfter);
        foreach (var fragment in _fragments)
        {
            var facts = fragment.Facts;
            var elements = _cutter.GetElements(fragment);
            if (elements.Length == 1 && (double)facts.TimestampMax - facts.TimestampMin < lateAfter)
                GetStream(elements[0].Stream).AddTimes(facts.TimestampMin, facts.TimestampMax, facts.Entries);
            else
                foreach (var run in GetRuns(fragment))
                    GetStream(run.Stream).AddTimes(run.Oldest, run.Newest, run.Entries);
        }

        // If a stream has timestamps in the future, they move Loki's window forward, so more entries count as late.
        foreach (var stream in _streams)
            if (stream.Newest > now) stream.LateBefore = Math.Max(stream.LateBefore, stream.Newest - lateAfter);
    }

    private bool IsFresh(Fragment fragment, long now)
    {
        foreach (var element in _cutter.GetElements(fragment))
            if (fragment.Facts.TimestampMin < GetStream(element.Stream).LateBefore) return false;
        return fragment.Facts.TimestampMax <= now + Skew;
    }

    private List<PushedStream> ChooseOwn()
    {
        var own = _streams.FindAll(stream => stream.IsFast || (stream.IsLate && _knowledge.IsDue(stream)));
        // If only one stream is left for the shared request, it is sent alone anyway. If it has old timestamps, treat
        // that request as its own, so that the response counts as proof.
        if (own.Count == _streams.Count - 1 && _streams.Exists(stream => stream.IsLate))
            own.AddRange([.. _streams.Except(own).Where(stream => stream.IsLate)]);
        return own;
    }

    /// <summary>Returns the largest stream if it has to be moved to the end of the shared request; otherwise null. Loki
    /// reports only the error of the last stream element. So if its rate limit is below the default, Weir learns that
    /// only when a large stream comes last, as a single element.</summary>
    private PushedStream? FindMisplacedLargest(List<PushedStream> shared)
    {
        var largest = shared.MaxBy(stream => stream.Bytes);
        if (largest is null || largest.Bytes < LargeBytesMin) return null;
        if (!largest.IsNew && shared.Exists(stream => stream.IsNew)) return null;
        var last = GetStream(_lastElement.Stream);
        var isLastLarge = last.Elements == 1 && last.Bytes > largest.Bytes / 2 && last.IsNew == largest.IsNew;
        return isLastLarge && shared.Contains(last) ? null : largest;
    }

    /// <param name="largest">A stream to merge into the last element.</param>
    private ComposedRequest JoinShared(List<PushedStream> shared, List<PushedStream> own, PushedStream? largest)
    {
        HashSet<PushedStream> removed = largest is null ? [.. own] : [.. own, largest];
        // Put new streams last. Loki reports only the last stream's error, so a new stream that it rejects at its
        // stream limit would otherwise be lost behind a 204.
        var fragments = Select(stream => !stream.IsNew && !removed.Contains(stream));
        fragments.AddRange(Select(stream => stream.IsNew && !removed.Contains(stream)));
        var whole = largest is null ? null : FindWhole(largest);
        if (whole is not null) return new ComposedRequest([.. fragments, whole], shared);
        var merged = largest is null ? [] : ListRuns(stream => stream == largest);
        if (merged.Count > 0) fragments.Add(_cutter.Write(merged));

        return new ComposedRequest(fragments, shared);
    }

    /// <summary>Adds the requests of the streams that are sent alone. The requests alternate between the streams, so
    /// that neighbouring requests can be sent at the same time.</summary>
    private void AddOwnRequests(List<ComposedRequest> requests, List<PushedStream> own)
    {
        var endpoint = _rules.Endpoint;
        var bytesMax = ExceedBatch(_fragments) ? endpoint.BatchBytes : RequestSizes.GetBytesMax(endpoint);
        var cut = new Dictionary<PushedStream, int>();
        foreach (var stream in own)
        {
            var pieceBytes = (int)Math.Min(_knowledge.GetPieceBytes(stream, _rules.MayWait), bytesMax);
            var isReady = stream.Bytes <= pieceBytes && !NeedsSorting(stream);
            var whole = FindWhole(stream);
            if (whole is null || !isReady) cut[stream] = pieceBytes;
            else requests.Add(CreateOwn(stream, whole, stream.Bytes));
        }

        var runs = own.Exists(NeedsSorting) ? _cutter.ReadEntries(_fragments) : ListRuns(cut.ContainsKey);
        var byStream = runs.ToLookup(run => GetStream(run.Stream));
        var pieces = cut.Keys.Select(stream => Cut(stream, byStream[stream], cut[stream])).ToList();
        for (var turn = 0; pieces.Exists(list => turn < list.Count); turn++)
            requests.AddRange(pieces.Where(list => turn < list.Count).Select(list => list[turn]));
    }

    /// <returns>The fragment that consists of the stream's only element, if there is one.</returns>
    private Fragment? FindWhole(PushedStream stream) => stream.Elements > 1 ? null
        : _fragments.Find(fragment => fragment.Elements is [var only] && only.Stream == stream.Hash);

    /// <summary>Whether the entries of a stream with old timestamps must be sorted by time. If several hosts or
    /// replicas write to the stream, the newer entries of one would otherwise make Loki reject the older entries of
    /// another as too far behind.</summary>
    private bool NeedsSorting(PushedStream stream) =>
        stream.IsLate && (stream.Disorder > Skew || GetAgeGroup(stream.Oldest) != GetAgeGroup(stream.Newest));

    /// <summary>Returns 0 for a timestamp that is older than Loki's age limit, 1 for one that soon will be, and 2 for
    /// the others. Each group gets separate requests. In a mixed request, only a response that lists every old entry
    /// could show that the other entries are stored.</summary>
    private int GetAgeGroup(long timestamp) => timestamp < _cutoff ? 0 : timestamp < _cutoff + CutoffMargin ? 1 : 2;

    private List<ComposedRequest> Cut(PushedStream stream, IEnumerable<EntryRun> runs, int pieceBytes)
    {
        List<EntryRun> ordered = NeedsSorting(stream) ? [.. runs.OrderBy(run => run.Oldest)] : [.. runs];
        var pieces = new List<ComposedRequest>();
        for (var next = 0; next < ordered.Count;)
        {
            var first = next;
            var bytes = ordered[next++].Bytes;
            var group = GetAgeGroup(ordered[first].Oldest);
            for (; next < ordered.Count; bytes += ordered[next++].Bytes)
                if (bytes + ordered[next].Bytes > pieceBytes || GetAgeGroup(ordered[next].Oldest) != group) break;
            pieces.Add(CreateOwn(stream, _cutter.Write(ordered[first..next], isKept: stream.IsLate), bytes));
        }

        return pieces;
    }

    private static ComposedRequest CreateOwn(PushedStream stream, Fragment fragment, int bytes) =>
        new([fragment], [stream]) { Own = stream, OwnBytes = bytes };

    /// <summary>The entries of some streams. A fragment that has no other streams stays as it is.</summary>
    private List<Fragment> Select(Func<PushedStream, bool> isWanted)
    {
        var selected = new List<Fragment>();
        foreach (var fragment in _fragments)
        {
            var wanted = CountElements(fragment, isWanted);
            if (wanted == 0) continue;
            if (wanted == _cutter.GetElements(fragment).Length)
            {
                selected.Add(fragment);
                continue;
            }

            var runs = GetRuns(fragment).FindAll(run => isWanted(GetStream(run.Stream)));
            if (runs.Count > 0) selected.Add(_cutter.Write(runs));
        }

        return selected;
    }

    private List<EntryRun> ListRuns(Func<PushedStream, bool> isWanted) =>
    [
        .. _fragments.Where(fragment => CountElements(fragment, isWanted) > 0).SelectMany(GetRuns)
            .Where(run => isWanted(GetStream(run.Stream))),
    ];

    private int CountElements(Fragment fragment, Func<PushedStream, bool> isWanted)
    {
        var count = 0;
        foreach (var element in _cutter.GetElements(fragment))
            if (isWanted(GetStream(element.Stream))) count++;
        return count;
    }

    private List<EntryRun> GetRuns(Fragment fragment)
    {
        if (!_runs.TryGetValue(fragment, out var runs)) _runs[fragment] = runs = _cutter.ReadRuns(fragment);
        return runs;
    }

    private PushedStream GetStream(int hash)
    {
        if (_byHash.TryGetValue(hash, out var stream)) return stream;
        stream = new PushedStream(hash);
        _byHash[hash] = stream;
        _streams.Add(stream);
        return stream;
    }
}
