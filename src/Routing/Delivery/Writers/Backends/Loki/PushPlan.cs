using Weir.Routing.Delivery.Lanes;
using Weir.Routing.Delivery.Writers.Answers;
using Weir.Routing.Delivery.Writers.Backends.Loki.Composing;
using Weir.Routing.Delivery.Writers.Bodies;
using Weir.Routing.Delivery.Writers.Sending;
using Weir.Routing.Foundation.Ports;

namespace Weir.Routing.Delivery.Writers.Backends.Loki;

/// <summary>The requests that remain of a lane's push to Loki, in the order of sending. A request that has to change is
/// composed again in its place. No I/O.</summary>
internal sealed class PushPlan(
    EndpointSettings endpoint, EndpointKnowledge knowledge, RequestSender sender, WriterContext context)
{
    /// <summary>Requests of one push at a time.</summary>
    public const int ParallelMax = EndpointKnowledge.ParallelMax;

    /// <summary>The optional requests of one push must fit into a <see cref="StopGrace"/>.</summary>
    private static readonly TimeSpan ProofTimeMax = StopGrace.Longest - TimeSpan.FromSeconds(2);

    private readonly List<PendingRequest> _requests = [];

    public IReadOnlyList<PendingRequest> Requests => _requests;

    public ProofBudget Budget { get; } = new(context.Time);

    public bool NeedsProof => endpoint.ProvesPushes && !knowledge.ReportsEveryError;

    public void Add(List<Fragment> fragments, Doubt doubt) =>
        _requests.AddRange(Compose(fragments, doubt, failures: 0, GetAllowance()));

    /// <summary>Adds fragments in doubt, without the streams that Loki has accepted already.</summary>
    public void AddWithout(List<Fragment> fragments, HashSet<int> accepted)
    {
        using var cutter = new FragmentCutter(context.Encoders);
        var runs = fragments.SelectMany(cutter.ReadRuns).Where(run => !accepted.Contains(run.Stream)).ToList();
        if (runs.Count > 0) Add([cutter.Write(runs)], Doubt.Open);
    }

    /// <summary>Adds entries of a request that Loki has rejected as too far behind, each in the stream of its hour.
    /// </summary>
    public void AddTimeShards(PendingRequest request, int[] places)
    {
        using var cutter = new FragmentCutter(context.Encoders);
        var entries = Select(cutter, request, places);
        TimeShards.AddLabel(entries);
        _requests.InsertRange(
            _requests.Count(one => one.Stuck is null),
            Compose([cutter.Write(entries)], Doubt.None, failures: 0, ProofAllowance.Unlimited));
    }

    /// <summary>Removes a request whose entries are all settled.</summary>
    public void Remove(PendingRequest request)
    {
        _requests.Remove(request);
        foreach (var fragment in request.Composed.Fragments)
            if (fragment is ComposedFragment) fragment.Release();
    }

    /// <summary>Composes the remaining entries of a request again, with what is known by now.</summary>
    /// <param name="places">Null for all.</param>
    public void Recompose(PendingRequest request, int[]? places, int failures)
    {
        using var cutter = new FragmentCutter(context.Encoders);
        if (places is null) Replace(request, [request.Composed.Fragments], failures);
        else if (places.Length == 0) Remove(request);
        else Replace(request, [[cutter.Write(Select(cutter, request, places))]], failures);
    }

    /// <summary>Halves a request of several fragments.</summary>
    public void Halve(PendingRequest request)
    {
        var fragments = request.Composed.Fragments;
        Replace(request, [fragments[..(fragments.Count / 2)], fragments[(fragments.Count / 2)..]], request.Failures);
    }

    /// <summary>Moves a request that keeps failing to the end, with the later requests of its streams.</summary>
    public void Postpone(PendingRequest failing, Settlement stuck)
    {
        var streams = new HashSet<int>();
        foreach (var request in _requests[_requests.IndexOf(failing)..])
        {
            var own = request.Composed.Streams.Select(stream => stream.Hash).ToList();
            if (request != failing && !streams.Overlaps(own)) continue;
            streams.UnionWith(own);
            request.Stuck = stuck;
            _requests.Remove(request);
            _requests.Add(request);
        }
    }

    /// <summary>Joins all remaining requests into one, and so gives up their proof.</summary>
    public PendingRequest JoinAll(PendingRequest failing)
    {
        var composed = new ComposedRequest(
            [.. _requests.SelectMany(request => request.Composed.Fragments)],
            [.. _requests.SelectMany(request => request.Composed.Streams).Distinct()]);
        var joined = new PendingRequest(composed)
        {
            Doubt = Doubt.Open, Failures = failing.Failures, LateAt = _requests.Min(request => request.LateAt),
            RateLimits = null, Departure = Departure.Now,
        };
        _requests.Clear();
        _requests.Add(joined);
        return joined;
    }

    /// <summary>Keeps only the entries of these fragments of the queue. The others' memory may be gone.</summary>
    public void Retain(List<Fragment> origins)
    {
        if (origins.Count == 0) _requests.Clear();
        using var cutter = new FragmentCutter(context.Encoders);
        foreach (var request in _requests.ToList())
        {
            var kept = new List<Fragment>();
            foreach (var fragment in request.Composed.Fragments)
            {
                var parts = ComposedFragment.ListOrigins(fragment);
                if (parts.TrueForAll(part => origins.Contains(part.Fragment))) kept.Add(fragment);
                else if (parts.Exists(part => origins.Contains(part.Fragment)))
                    kept.Add(cutter.Write(cutter.ReadRuns(fragment).FindAll(run => origins.Contains(run.Origin))));
            }

            Replace(request, [kept], request.Failures);
        }
    }

    /// <summary>Whether it would be composed differently now, after an outage or a complaint about a rate.</summary>
    public bool IsOutdated(PendingRequest request) =>
        NeedsProof && (context.Time.GetUtcNow() > request.LateAt || knowledge.RateLimits > request.RateLimits);

    /// <summary>The first request, and those after it that can be sent at the same time: no stream is in two.</summary>
    public List<PendingRequest> ListParallel(Func<PendingRequest, bool> mayJoin)
    {
        if (_requests.Count == 1) return [_requests[0]];
        var parallel = new List<PendingRequest>();
        var streams = new HashSet<int>();
        var bytes = 0L;
        foreach (var request in _requests.Take(ParallelMax).TakeWhile(one => one.Stuck is null))
        {
            var composed = request.Composed;
            bytes += composed.Fragments.Sum(fragment => fragment.Facts.UncompressedLength);
            var isIndependent = composed.Streams.Count > 0 && composed.Streams.All(stream => streams.Add(stream.Hash));
            if (!isIndependent || bytes > sender.SizeLimit.Bytes || IsOutdated(request) || !mayJoin(request)) break;
            parallel.Add(request);
        }

        return parallel.Count > 0 ? parallel : [_requests[0]];
    }

    private static List<EntryRun> Select(FragmentCutter cutter, PendingRequest request, int[] places)
    {
        var entries = cutter.ReadEntries(request.Composed.Fragments);
        return [.. places.Select(place => entries[place])];
    }

    private void Replace(PendingRequest request, List<List<Fragment>> parts, int failures)
    {
        var index = _requests.IndexOf(request);
        _requests.RemoveAt(index);
        _requests.InsertRange(index, parts.SelectMany(part => Compose(part, request.Doubt, failures, GetAllowance())));
    }

    private ProofAllowance? GetAllowance()
    {
        if (!NeedsProof) return null;
        var left = Budget.Left;
        var rounds = Math.Clamp(left.Ticks, 0, ProofTimeMax.Ticks) / Math.Max(sender.Latency.Ticks, 1);
        var requests = rounds * ParallelMax - _requests.Count;
        return new ProofAllowance((int)Math.Clamp(requests, 0, int.MaxValue), MayWait: left > TimeSpan.Zero);
    }

    private List<PendingRequest> Compose(List<Fragment> fragments, Doubt doubt, int failures, ProofAllowance? allowance)
    {
        if (fragments.Count == 0) return [];
        var now = context.Time.GetUtcNow();
        var rateLimits = knowledge.RateLimits;
        var isPacing = knowledge.IsPacing;
        // An entry that is almost late now is still inside Loki's window then.
        var lateAt = now + knowledge.LateAfter / 2;
        return RequestComposer.Compose(fragments, knowledge, allowance, context.Encoders, now)
            .ConvertAll(composed => new PendingRequest(composed)
            {
                Doubt = doubt,
                Failures = failures,
                LateAt = composed.Own is { IsLate: true } ? null : lateAt,
                RateLimits = composed.Own is { IsFast: true } && isPacing ? null : rateLimits,
            });
    }
}
