using Weir.Node.Store.Indexing;
using Weir.Node.Store.Search;
using Weir.Protocol.Batches;
using Weir.Protocol.Time;
using Weir.Routing.Expressions.Entries;

namespace Weir.Node.Store;

/// <summary>Reads the errors of one query from the store. The index names the streams of a push that have errors. The
/// others are read only where an entry may span two pushes. Not thread-safe.</summary>
internal sealed class StoredErrors(LogStore store, LabelSets labelSets, LineQuery query, CancellationToken cancel)
{
    private const long FirstSlice = 3600 * UnixNanoseconds.PerSecond;

    /// <summary>A push that spans slices is decoded for each, so they are few.</summary>
    private const int SliceGrowth = 4;

    // By the id of each stream that is read, its key in the scan.
    private readonly Dictionary<long, ulong> _keys = [];
    private readonly HashSet<ulong> _allKeys = [];

    // By key, its last push if that was not read.
    private readonly Dictionary<ulong, StoredPush> _skipped = [];

    /// <summary>Entries are joined oldest first, but a search needs the nearest, and so does one that runs out of time.
    /// So the range is read in slices, the nearest first.</summary>
    /// <param name="lines">Decides the direction and when to stop; null reads everything, from the newest.</param>
    public void Read(Action<ErrorEntry> visit, NearestLines? lines)
    {
        var pushes = List();
        if (pushes.Count == 0) return;
        var from = Math.Max(Math.Max(0, query.From), pushes.Min(push => push.Oldest));
        var to = Math.Min(query.To - 1, pushes.Max(push => push.Newest)) + 1;
        var isForward = lines?.IsForward == true;
        for (var width = FirstSlice; from < to; width = Math.Min(width, long.MaxValue / SliceGrowth) * SliceGrowth)
        {
            var length = Math.Min(width, to - from);
            var start = isForward ? from : to - length;
            var slice = query with { From = start, To = start + length };
            if (lines?.Wants(slice.From, slice.To - 1) == false) return;
            ReadSlice(new ErrorScan(slice, labelSets, visit, cancel), pushes);
            if (isForward) from += length;
            else to -= length;
        }
    }

    /// <returns>In the order of their arrival.</returns>
    private List<StoredPush> List()
    {
        var pushes = new List<StoredPush>();
        var from = Math.Max(query.From, 0) - EntryWindows.ReachMax;
        var to = Math.Min(query.To, long.MaxValue - EntryWindows.ReachMax) + EntryWindows.ReachMax;
        foreach (var tenant in query.Tenant is null ? store.Tenants : [query.Tenant])
        {
            var streams = new List<StreamRow>();
            foreach (var same in store.Streams(tenant).GroupBy(one => ErrorScan.GetKey(NameOf(tenant), one.Labels)))
            {
                if (!same.Any(one => query.Filter.Selects(one.Labels))) continue;
                streams.AddRange(same);
                _allKeys.Add(same.Key);
                foreach (var stream in same) _keys[stream.Id] = same.Key;
            }

            pushes.AddRange(store.List(tenant, streams, from, to));
        }

        pushes.Sort((one, other) => one.Id.CompareTo(other.Id));
        return pushes;
    }

    private void ReadSlice(ErrorScan scan, List<StoredPush> pushes)
    {
        _skipped.Clear();
        scan.ReadEarlier = (key, timestamp) =>
        {
            if (!_skipped.Remove(key, out var push) || timestamp - push.Newest > EntryReader.PauseMax) return;
            using var earlier = store.Read(push);
            scan.Walk(earlier.Bytes, OriginOf(push), [key]);
        };

        // Pushes with errors are decoded ahead. The others wait here for their turn.
        var planned = new Queue<Plan>();
        foreach (var (push, request) in store.Decode(ListWithErrors(), RequiredTexts.Of(null)))
        {
            while (planned.Peek().Push.Id != push.Id) Follow(scan, planned.Dequeue(), null);
            Follow(scan, planned.Dequeue(), request);
        }

        while (planned.TryDequeue(out var rest)) Follow(scan, rest, null);
        scan.Complete();

        IEnumerable<StoredPush> ListWithErrors()
        {
            foreach (var push in pushes.Where(one => scan.Overlaps(one.Oldest, one.Newest)))
            {
                cancel.ThrowIfCancellationRequested();
                var plan = CreatePlan(scan, push);
                planned.Enqueue(plan);
                if (plan.WithErrors is not { Count: 0 }) yield return push;
            }
        }
    }

    private Plan CreatePlan(ErrorScan scan, StoredPush push)
    {
        if (store.Index.Find(push) is not { Groups: [_, ..] groups }) return new Plan(push, null, []);
        var withErrors = new HashSet<ulong>();
        var others = new HashSet<ulong>();
        foreach (var group in groups)
        {
            if (_keys.TryGetValue(group.Stream, out var key)) (scan.Wants(group.Level) ? withErrors : others).Add(key);
        }

        others.ExceptWith(withErrors);
        return new Plan(push, withErrors, others);
    }

    /// <param name="decoded">Null if the push has not been decoded.</param>
    private void Follow(ErrorScan scan, Plan plan, StoredRequest? decoded)
    {
        var push = plan.Push;
        var keys = plan.WithErrors ?? _allKeys;
        foreach (var key in plan.Others)
        {
            if (scan.ExpectsMore(key, push.Oldest)) keys.Add(key);
            else _skipped[key] = push;
        }

        if (keys.Count == 0) return;
        using var own = decoded is null ? store.Read(push) : default;
        foreach (var key in scan.Walk((decoded ?? own).Bytes, OriginOf(push), keys)) _skipped.Remove(key);
    }

    private static string NameOf(string tenant) => tenant == StoreRoutes.DefaultTenant ? "" : tenant;

    private static LineOrigin OriginOf(StoredPush push) => new(NameOf(push.Tenant), push.Id);

    /// <param name="WithErrors">The keys that have errors in the push; null if it has no counts.</param>
    /// <param name="Others">Its other keys.</param>
    private sealed record Plan(StoredPush Push, HashSet<ulong>? WithErrors, HashSet<ulong> Others);
}
