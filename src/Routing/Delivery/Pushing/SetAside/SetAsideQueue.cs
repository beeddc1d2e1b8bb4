using Weir.Protocol.Fragments;
using Weir.Routing.Delivery.Lanes;
using Weir.Routing.Delivery.Pushing.Bodies;
using Weir.Routing.Foundation.Loops;
using Weir.Routing.Foundation.Ports;

namespace Weir.Routing.Delivery.Pushing.SetAside;

/// <summary>The queue that a lane's writer or forwarder reads. It leaves out the entries of discarded streams, and
/// moves those of set-aside streams to their own lanes. If there are no such streams, fragments pass through
/// undecoded.</summary>
/// <remarks>
/// Only the lane's runner changes it, so it has no lock. Invariants:
/// <list type="bullet">
/// <item>Each fragment that was taken from the lane is in <c>_finished</c> or, behind those, in <c>_taken</c>.</item>
/// <item>One transaction acknowledges a fragment and stores its set-aside entries, so they are in one lane at any
/// time. The runner gets no further fragments before that.</item>
/// <item>A stream returns to this lane only when its own lane is empty, which keeps its order. It does not return with
/// fragments in doubt, because the endpoint may have those without the stream.</item>
/// <item>A series is recorded in the spool before a push leaves it out. Otherwise, after a restart, the push's other
/// series would count as proof that the endpoint has this one too.</item>
/// </list>
/// </remarks>
/// <seealso href="docs/reference/answers.md"/>
internal sealed class SetAsideQueue(Lane lane, SetAsideLanes aside, DiscardMarks discards, TimeProvider time)
    : ILaneQueue
{
    /// <summary>If the backlog of a set-aside stream is younger than this, the ordinary lane waits up to this long for
    /// it to be delivered. Otherwise a busy stream would always have new entries waiting, and would stay set aside
    /// forever.</summary>
    private static readonly TimeSpan CatchUpTime = TimeSpan.FromSeconds(2);

    private readonly List<Fragment> _taken = [];
    private readonly Dictionary<long, Fragment> _parts = []; // the set-aside entries of taken fragments, by their id
    // the discarded entries of taken fragments, by their id
    private readonly Dictionary<long, Fragment> _discarded = [];
    // For each fragment that was cut, the indexes of the entries that the runner got.
    private readonly Dictionary<long, int[]> _places = [];
    private readonly List<Fragment> _finished = [];
    // These three lists belong to the fragments in _finished.
    private readonly List<Acknowledgement> _acknowledged = [];
    private readonly List<DeadLetter> _letters = [];
    private readonly List<Fragment> _moving = [];
    private int _handed; // the number of fragments that the runner holds
    private SendHistory _history;
    private WitnessScan? _scan;

    public LaneKey Key => lane.Key;

    public long? AddedBytes => lane.AddedBytes;

    public TimeSpan? InputTime => lane.InputTime;

    public bool IsEmpty => lane.IsEmpty;

    public LaneRefusals Refusals => lane.Refusals;

    public int SetAsideRoom => Key.IsSetAside ? 0 : Math.Max(SetAsideLimits.StreamsMax - aside.List(Key).Length, 0);

    public bool KeepsProgress => lane.KeepsProgress;

    private bool HasSamples => FragmentKinds.Of(Key.Destination) == FragmentKind.RemoteWrite;

    /// <exception cref="SetAsideException">Set-aside entries cannot be stored now. Try again later.</exception>
    public async ValueTask<SendHistory> TakeAsync(List<Fragment> taken, TakeLimit limit, CancellationToken cancel)
    {
        while (true)
        {
            if (_finished.Count > 0) await StoreAsync(cancel);
            if (_taken.Count == 0) _history = await lane.TakeAsync(_taken, limit, cancel);
            _scan = null;
            _parts.Clear();
            _discarded.Clear();
            _places.Clear();
            if (Key.IsSetAside) await aside.LoadStreamAsync(Key, cancel);
            if (PartitionNumber.HasBarrier(Key.Partition)) await aside.AdoptAsync(lane, cancel);
            var kept = discards.List(Key, _taken[0].Id) is [] ? _taken : [.. _taken.Select(Discard).OfType<Fragment>()];
            var rests = aside.List(Key) is [] ? kept : Cut(kept, await ListStreamsAsync(cancel));
            if (HasSamples) await AwaitCommitAsync(aside.RecordAsync(Key, cancel));
            taken.AddRange(rests);
            _handed = taken.Count;
            if (_handed > 0) return _history;
            Acknowledge([], []);
        }
    }

    /// <param name="fragments">The fragments that the runner has taken, or a leading part of them.</param>
    public void Acknowledge(
        List<Fragment> fragments, IReadOnlyList<DeadLetter> letters, Func<Fragment, string?>? outcomeOf = null,
        IReadOnlyList<UnverifiedLines>? unverified = null)
    {
        _handed -= fragments.Count;
        if (_parts.Count + _discarded.Count == 0)
        {
            _taken.RemoveRange(0, fragments.Count);
            lane.Acknowledge(fragments, letters, outcomeOf, unverified);
            return;
        }

        var whole = _taken.FindAll(one => _handed == 0 || one.Id <= fragments[^1].Id);
        var rests = fragments.ToDictionary(rest => rest.Id);
        foreach (var done in Acknowledgements.Create(Key.Endpoint, whole, letters,
            one => rests.TryGetValue(one.Id, out var rest) ? outcomeOf?.Invoke(rest) : null, unverified))
        {
            if (_parts.TryGetValue(done.FragmentId, out var part)) _moving.Add(part);
            var gone = _discarded.GetValueOrDefault(done.FragmentId)?.Facts ?? default;
            var rest = Acknowledgements.Deduct(done, part?.Facts ?? default);
            _acknowledged.Add(rest with { Discarded = gone.Entries, DiscardedBytes = gone.LineBytes });
        }

        _letters.AddRange(LetterCopies.AddTo(letters, Key, fragments, unverified, time));
        _finished.AddRange(whole);
        _taken.RemoveRange(0, whole.Count);
    }

    public FragmentProgress? GetProgress(Fragment fragment)
    {
        var progress = lane.GetProgress(GetWhole(fragment));
        return _places.TryGetValue(fragment.Id, out var places) ? progress?.Select(places) : progress;
    }

    public void NoteProgress(IReadOnlyDictionary<Fragment, FragmentProgress> progress) =>
        lane.NoteProgress(progress.ToDictionary(
            part => GetWhole(part.Key),
            part => _places.TryGetValue(part.Key.Id, out var places) ? part.Value.Spread(places) : part.Value));

    public ValueTask FlushProgressAsync(CancellationToken cancel) => lane.FlushProgressAsync(cancel);

    public bool TrySetAside(IReadOnlyCollection<string> streams)
    {
        if (Key.IsSetAside || !aside.TryAdd(Key, streams)) return false;
        _history = SendHistory.InDoubt;
        return true;
    }

    public async ValueTask<Fragment?> FindWitnessAsync(CancellationToken cancel)
    {
        // Offer no test entry while this lane waits for another partition's lane, which may have older entries of the
        // same stream.
        if (lane.Group.FindBarrier(Key.Partition) < long.MaxValue) return null;
        if (_scan is null && _taken.Count > 0 && aside.Decode(Key, _taken) is { } entries)
        {
            var seen = entries.All.Select(place => entries[place].Stream)
                .Concat(aside.List(Key).Select(one => one.Stream).OfType<string>());
            _scan = new WitnessScan(Key, aside, seen.ToHashSet(StringComparer.Ordinal), _taken[^1].Id);
        }

        return _scan is null ? null : await _scan.FindNextAsync(cancel);
    }

    public SendOrder GetOrder(IReadOnlyList<Fragment> taken) => lane.GetOrder(taken);

    public void NoteBegun(long to) => lane.NoteBegun(to);

    public void Rewind(List<Fragment> fragments)
    {
        lane.Rewind([.. _finished, .. _taken]);
        _taken.Clear();
        ClearFinished();
    }

    public void Unload() => lane.Unload();

    public (long Fragments, long Bytes, TimeSpan OldestAge) Backlog() => lane.Backlog();

    /// <summary>The streams to leave out of the taken fragments.</summary>
    private async ValueTask<HashSet<string>> ListStreamsAsync(CancellationToken cancel)
    {
        if (_history == SendHistory.Unsent)
        {
            using var late = new CancellationTokenSource(CatchUpTime, time);
            using var either = CancellationTokenSource.CreateLinkedTokenSource(cancel, late.Token);
            foreach (var stream in aside.List(Key))
            {
                if (stream.Lane is { } own && own.Backlog().OldestAge < CatchUpTime)
                    await Supervision.EndedAsync(own.EmptiedAsync(either.Token).AsTask());
            }

            cancel.ThrowIfCancellationRequested();
            aside.RemoveEmpty(Key);
        }

        foreach (var stream in aside.List(Key)) await aside.LoadStreamAsync(stream.Key, cancel);
        return aside.List(Key).Select(one => one.Stream).OfType<string>().ToHashSet(StringComparer.Ordinal);
    }

    /// <returns>The entries that no operator has discarded; null if there are none.</returns>
    private Fragment? Discard(Fragment fragment)
    {
        var marks = discards.List(Key, fragment.Id);
        if (marks.Length == 0 || aside.Decode(Key, [fragment]) is not { } entries) return fragment;
        var streams = entries.All.Select(place => entries[place].Stream).Distinct()
            .Where(stream => Array.Exists(marks, mark => mark.Streams.IsMatch(stream))).ToHashSet();
        var (gone, kept) = LeaveOut(fragment, entries, streams);
        if (gone.Length == 0) return fragment;

        _discarded[fragment.Id] = CreatePart(fragment, entries.Slice(gone));
        return kept.Length > 0 ? CreatePart(fragment, entries.Slice(kept)) : null;
    }

    /// <summary>Splits the taken fragments into <see cref="_parts"/> and the rest.</summary>
    /// <exception cref="SetAsideException">The parts would exceed the limit.</exception>
    private List<Fragment> Cut(List<Fragment> fragments, HashSet<string> streams)
    {
        var rests = new List<Fragment>();
        foreach (var fragment in fragments)
        {
            if (streams.Count == 0 || aside.Decode(Key, [fragment]) is not { } entries
                || LeaveOut(fragment, entries, streams) is not ([_, ..] own, var others))
            {
                rests.Add(fragment);
                continue;
            }

            _parts[fragment.Id] = CreatePart(fragment, entries.Slice(own));
            if (others.Length > 0) rests.Add(CreatePart(fragment, entries.Slice(others, withMetadata: HasSamples)));
        }

        var waiting = aside.List(Key).Select(one => one.Lane?.Backlog() ?? default)
            .Sum(backlog => backlog.Bytes + backlog.Fragments * SetAsideLimits.FragmentOverheadBytes);
        var added = _parts.Values.Sum(part => (long)part.Body.Length + SetAsideLimits.FragmentOverheadBytes);
        if (added == 0 || waiting == 0 || waiting + added <= SetAsideLimits.BytesMax) return rests;
        throw new SetAsideException(
            $"the streams that are set aside have reached the limit of {SetAsideLimits.BytesMax >> 20} MiB");
    }

    /// <summary>Separates the entries of some streams, except those that an interrupted push has settled.</summary>
    private (int[] LeftOut, int[] Kept) LeaveOut(Fragment fragment, PushEntries entries, HashSet<string> streams)
    {
        var progress = GetProgress(fragment);
        var (leftOut, kept) = entries.Separate(
            entries.All, entry => streams.Contains(entry.Stream) && progress?.Find(entry.Place).IsWaiting != false);
        if (leftOut.Length == 0) return (leftOut, kept);

        var earlier = _places.GetValueOrDefault(fragment.Id);
        _places[fragment.Id] = earlier is null ? kept : Array.ConvertAll(kept, place => earlier[place]);
        return (leftOut, kept);
    }

    private Fragment GetWhole(Fragment part) =>
        _places.ContainsKey(part.Id) ? _taken.First(whole => whole.Id == part.Id) : part;

    private static Fragment CreatePart(Fragment whole, PushBody part) =>
        new(whole.Key, [], part.Facts, part.Pieces[0]) { Id = whole.Id, Account = whole.Account };

    private async ValueTask StoreAsync(CancellationToken cancel)
    {
        var transaction = new SpoolTransaction
        {
            Fragments = CreateFragments(), Acknowledged = [.. _acknowledged], DeadLetters = [.. _letters],
        };
        await AwaitCommitAsync(aside.CommitAsync(transaction, _history == SendHistory.InDoubt, cancel));
        lane.Remove(_finished);
        ClearFinished();
    }

    private static async ValueTask AwaitCommitAsync(ValueTask commit)
    {
        try
        {
            await commit;
        }
        catch (IOException fault)
        {
            throw new SetAsideException($"entries of set-aside streams cannot be stored: {fault.Message}", fault);
        }
    }

    /// <summary>Creates the fragments for the set-aside lanes: one for each stream, and a further one wherever the
    /// ledger account changes.</summary>
    private List<Fragment> CreateFragments()
    {
        var lanes = aside.List(Key).Where(one => one.Stream is not null).ToLookup(one => one.Stream, one => one.Key);
        var entries = aside.Decode(Key, _moving)!;
        var fragments = new List<Fragment>();
        foreach (var stream in entries.ByStream(entries.All))
        {
            var key = new FragmentKey(Key.Destination, Key.Tenant, lanes[entries[stream[0]].Stream].First().Partition);
            for (var (first, next) = (0, 1); first < stream.Length; next++)
            {
                var account = entries[stream[first]].Fragment.Account;
                if (next < stream.Length && entries[stream[next]].Fragment.Account == account) continue;
                var run = entries.Slice(stream[first..next]);
                fragments.Add(new Fragment(key, [Key.Endpoint], run.Facts, run.Pieces[0]) { Account = account });
                first = next;
            }
        }

        return fragments;
    }

    private void ClearFinished()
    {
        _finished.Clear();
        _acknowledged.Clear();
        _letters.Clear();
        _moving.Clear();
    }
}
