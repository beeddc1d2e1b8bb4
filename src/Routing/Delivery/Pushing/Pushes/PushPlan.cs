using Weir.Routing.Delivery.Pushing.Bodies;
using Weir.Routing.Foundation.Ports;

namespace Weir.Routing.Delivery.Pushing.Pushes;

/// <summary>The parts that remain of a push, in the order of sending. No change lets a part overtake an earlier one
/// with the same stream. No I/O.</summary>
internal sealed class PushPlan(PushContext context, PushResult result)
{
    /// <summary>The most parts that are searched for requests to send in parallel. It bounds the cost when few streams
    /// have many parts.</summary>
    private const int LookAheadMax = 256;

    private readonly List<PushPart> _parts = [];

    public IReadOnlyList<PushPart> Parts => _parts;

    /// <summary>Whether any part has been concluded, or found stored.</summary>
    public bool HasResults { get; private set; }

    /// <summary>Fragments whose newest entry is older than this timestamp are not sent.</summary>
    public long KeptFrom { get; set; } = long.MinValue;

    public void Add(List<Fragment> fragments, Doubt doubt)
    {
        foreach (var request in Compose(fragments, doubt))
            _parts.Add(new PushPart(request, doubt) { IsRetaken = doubt != Doubt.None });
    }

    public bool IsStale(PushPart part) =>
        context.Backend.IsStale(part.Request) || part.Request.Fragments.Exists(IsExpired);

    public void Conclude(PushPart part, Conclusion conclusion)
    {
        result.Add(conclusion);
        Replace(part, conclusion.Resent);
        if (conclusion.Redirected.Count == 0) return;
        _parts.InsertRange(
            _parts.Count(other => other.State != PartState.Postponed),
            conclusion.Redirected.Select(request => new PushPart(request, Doubt.None)));
    }

    /// <summary>Composes the entries that remain of a part again, with what the backend knows by now.</summary>
    public void Replace(PushPart part, IReadOnlyList<List<Fragment>> groups)
    {
        var requests = groups.SelectMany(group => Compose(group, part.Doubt)).ToList();
        HasResults |= groups.Count == 0;
        var index = _parts.IndexOf(part);
        _parts.RemoveAt(index);
        _parts.InsertRange(index, requests.ConvertAll(
            request => new PushPart(request, part.Doubt) { Retry = part.Retry, IsRetaken = part.IsRetaken }));
        if (groups.Count > 0) return; // do not release its fragments: the new requests can share them
        foreach (var fragment in part.Request.Fragments)
            if (fragment is ComposedFragment) fragment.Release();
    }

    /// <summary>Moves a part that keeps failing to the end, with the later parts of its streams.</summary>
    public void Postpone(PushPart failing)
    {
        var streams = new HashSet<int>();
        foreach (var part in _parts[_parts.IndexOf(failing)..])
        {
            if (part != failing && !streams.Overlaps(part.Request.OrderKeys)) continue;
            streams.UnionWith(part.Request.OrderKeys);
            part.State = PartState.Postponed;
            _parts.Remove(part);
            _parts.Add(part);
        }
    }

    /// <summary>Joins as many parts from the front of the plan as fit into one request. The joined part counts as in
    /// doubt.</summary>
    public PushPart JoinFirst()
    {
        var count = 1;
        var room = RequestSizes.GetBytesMax(context.Endpoint) - _parts[0].Request.Bytes;
        while (count < _parts.Count && _parts[count].Request.Bytes <= room) room -= _parts[count++].Request.Bytes;

        var requests = _parts[..count].ConvertAll(part => part.Request);
        var joined = new PushPart(count == 1 ? requests[0] : context.Backend.Join(requests), Doubt.Open);
        _parts.RemoveRange(0, count);
        _parts.Insert(0, joined);
        return joined;
    }

    /// <summary>The first part, and those after it that can be sent at the same time.</summary>
    public List<PushPart> ListParallel(Func<PushPart, bool> mayJoin)
    {
        if (_parts.Count == 1) return [_parts[0]];

        var parallel = new List<PushPart>();
        var streams = new HashSet<int>();
        var countMax = context.Link.ParallelMax;
        // Parallel requests together must neither time out on a slow link, nor exceed a tenant's burst.
        var room = Math.Min(context.Link.BytesMax, RequestSizes.GetBytesMax(context.Endpoint));
        foreach (var part in _parts.Take(LookAheadMax))
        {
            var keys = part.Request.OrderKeys;
            var isBlocked = streams.Overlaps(keys);
            streams.UnionWith(keys);
            if (isBlocked) continue;

            room -= part.Request.Bytes;
            if (!keys.Any() || room < 0 || parallel.Count >= countMax) break;
            if (part.State != PartState.Queued || IsStale(part) || !mayJoin(part)) break;
            parallel.Add(part);
        }

        return parallel.Count > 0 ? parallel : [_parts[0]];
    }

    private bool IsExpired(Fragment fragment) =>
        fragment.Facts.TimestampMax < KeptFrom && fragment is not ComposedFragment;

    private List<PushRequest> Compose(List<Fragment> fragments, Doubt doubt)
    {
        result.Expired.UnionWith(fragments.FindAll(IsExpired));
        var kept = fragments.FindAll(fragment => !IsExpired(fragment));
        return kept.Count == 0 ? [] : context.Backend.Compose(kept, doubt);
    }
}
