using Weir.Protocol.Batches;
using Weir.Routing.Delivery.Backlogs;
using Weir.Routing.Delivery.Fragments;
using Weir.Routing.Delivery.Lanes;
using Weir.Routing.Foundation.Ports;

namespace Weir.Support;

/// <summary>A spool in memory that outlives its users, as a disk does.</summary>
public sealed class MemorySpool : ISpool
{
    private readonly Lock _gate = new();
    private readonly SortedDictionary<long, (Fragment Fragment, HashSet<string> Owed,
        DateTimeOffset At)> _fragments = [];
    private readonly Dictionary<SourceKey, SourcePosition> _positions = [];
    private readonly List<StoredDeadLetter> _letters = [];
    private readonly Dictionary<LaneKey, long> _begunTo = [];
    private readonly Dictionary<(long Id, string Endpoint), EntrySlice> _slices = [];
    private readonly Dictionary<(long Id, string Endpoint), EntrySlice> _delivered = [];
    private readonly SnappyEncoders _encoders = new();
    private readonly MemoryLedger _ledger = new();
    private long _lastId;
    private long _lastLetter;

    public long BytesMax { get; set; } = long.MaxValue;

    public TimeProvider Time { get; set; } = TimeProvider.System;

    /// <summary>Called at the start of each commit: may wait, throw, or be replaced by faults.</summary>
    public Func<SpoolTransaction, ValueTask> Committing { get; set; } = _ => ValueTask.CompletedTask;

    /// <summary>Called when a commit is durable and before its caller learns it.</summary>
    public Func<ValueTask> Committed { get; set; } = () => ValueTask.CompletedTask;

    /// <summary>Called at the start of each read: may throw.</summary>
    public Action Reading { get; set; } = () => { };

    /// <summary>Called before the backlogs are listed; it may throw.</summary>
    public Action Listing { get; set; } = () => { };

    public int Commits { get; private set; }

    /// <summary>What the disk is said to have lost.</summary>
    public SpoolLosses Losses { get; set; }

    /// <summary>Makes a fragment unknown, as a disk that lost it.</summary>
    public void Lose(long id)
    {
        lock (_gate) _fragments.Remove(id);
    }

    /// <summary>Every fragment ever committed, also those acknowledged since.</summary>
    public List<Fragment> Journal { get; } = [];

    public IReadOnlyList<StoredDeadLetter> DeadLetters
    {
        get
        {
            lock (_gate) return [.. _letters];
        }
    }

    public IReadOnlyList<Fragment> Fragments
    {
        get
        {
            lock (_gate) return [.. _fragments.Values.Select(one => one.Fragment)];
        }
    }

    public SpoolUsage Usage
    {
        get
        {
            lock (_gate)
            {
                var letters = _letters.Sum(letter => (long)letter.Letter.Body.Length);
                var bytes = _fragments.Values.Sum(one => (long)one.Fragment.Body.Length);
                return new SpoolUsage(bytes + letters, BytesMax, _fragments.Count, _letters.Count, letters)
                {
                    Losses = Losses,
                };
            }
        }
    }

    public IReadOnlyList<SourcePosition> PositionsAtOpen
    {
        get
        {
            lock (_gate) return [.. _positions.Values];
        }
    }

    public async ValueTask CommitAsync(SpoolTransaction transaction, CancellationToken cancel)
    {
        await Committing(transaction);
        var added = transaction.Fragments.Sum(fragment => (long)fragment.Body.Length);
        var usage = Usage;
        // Dead letters have a share of their own, so that they cannot fill it.
        if (added > 0 && usage.Bytes - usage.DeadLetterBytes + added > BytesMax)
            throw new SpoolFullException(SpoolLimit.Budget, usage, long.MaxValue);
        Apply(transaction);
        await Committed();
    }

    public ValueTask<IReadOnlyList<Fragment>> ReadAsync(
        LaneKey lane, long afterId, int fragmentsMax, long bytesMax, CancellationToken cancel) =>
        Read(lane, afterId, fragmentsMax, bytesMax, isWhole: false);

    ValueTask<IReadOnlyList<Fragment>> ISpool.ReadWholeAsync(
        LaneKey lane, long afterId, int fragmentsMax, long bytesMax, CancellationToken cancel) =>
        Read(lane, afterId, fragmentsMax, bytesMax, isWhole: true);

    ValueTask<int> ISpool.DivideAsync(
        LaneKey lane, IReadOnlyList<FragmentDivision> divisions, string restTo, CancellationToken cancel)
    {
        var shared = 0;
        lock (_gate)
        {
            foreach (var (id, shares) in divisions)
            {
                if (!_fragments.TryGetValue(id, out var stored)) continue;
                var own = Release(stored.Fragment, lane.Endpoint);
                var rest = own;
                foreach (var (target, entries) in shares)
                {
                    rest = rest.Except(entries);
                    Give(stored.Fragment, lane, target.Endpoint, own.Intersect(entries));
                }

                Give(stored.Fragment, lane, restTo, rest);
                if (stored.Owed.Count == 0) _fragments.Remove(id);
                if (!own.Except(rest).IsEmpty) shared++;
            }
        }

        return new(shared);
    }

    private EntrySlice Release(Fragment fragment, string endpoint)
    {
        if (!_fragments[fragment.Id].Owed.Remove(endpoint)) return EntrySlice.None;
        _ledger.Copy(GetPart(fragment, endpoint), -1);
        return _slices.Remove((fragment.Id, endpoint), out var slice) ? slice : fragment.Whole;
    }

    private void Give(Fragment fragment, LaneKey source, string endpoint, EntrySlice entries)
    {
        entries = entries.Except(_delivered.GetValueOrDefault((fragment.Id, endpoint), EntrySlice.None));
        if (entries.IsEmpty) return;
        entries = Release(fragment, endpoint).Union(entries);
        _fragments[fragment.Id].Owed.Add(endpoint);
        if (!entries.IsWhole) _slices[(fragment.Id, endpoint)] = entries;
        _ledger.Copy(GetPart(fragment, endpoint), 1);
        var to = source with { Endpoint = endpoint };
        _begunTo[to] = Math.Max(_begunTo.GetValueOrDefault(to), _begunTo.GetValueOrDefault(source));
    }

    private Fragment GetPart(Fragment fragment, string endpoint) =>
        _slices.TryGetValue((fragment.Id, endpoint), out var slice)
            ? FragmentSlices.Cut(fragment, slice, _encoders) : fragment;

    private ValueTask<IReadOnlyList<Fragment>> Read(
        LaneKey lane, long afterId, int fragmentsMax, long bytesMax, bool isWhole)
    {
        Reading();
        var read = new List<Fragment>();
        var bytes = 0L;
        lock (_gate)
        {
            foreach (var (id, (fragment, owed, _)) in _fragments)
            {
                if (id <= afterId || !IsOf(lane, fragment.Key) || !owed.Contains(lane.Endpoint)) continue;
                bytes += fragment.Body.Length;
                if (read.Count == fragmentsMax || (read.Count > 0 && bytes > bytesMax)) break;
                read.Add(Copy(isWhole ? fragment : GetPart(fragment, lane.Endpoint))); // its reader releases it
            }
        }

        return ValueTask.FromResult<IReadOnlyList<Fragment>>(read);
    }

    public ValueTask<IReadOnlyList<LaneBacklog>> ListBacklogsAsync(CancellationToken cancel)
    {
        Listing();
        lock (_gate)
        {
            var owed = from one in _fragments.Values
                       from endpoint in one.Owed
                       let key = one.Fragment.Key
                       group one by new LaneKey(key.Destination, endpoint, key.Tenant, key.Partition) into lane
                       select new LaneBacklog(
                           lane.Key, lane.Count(), lane.Sum(one => (long)one.Fragment.Body.Length),
                           lane.Min(one => one.Fragment.Id), lane.Max(one => one.Fragment.Id), lane.Min(one => one.At))
                       {
                           Entries = lane.Sum(one => (long)one.Fragment.Facts.Entries),
                           BegunTo = _begunTo.GetValueOrDefault(lane.Key),
                       };
            return ValueTask.FromResult<IReadOnlyList<LaneBacklog>>([.. owed]);
        }
    }

    public void NoteSending(LaneKey lane, long fragmentId)
    {
        lock (_gate) _begunTo[lane] = fragmentId;
    }

    public ValueTask AssignAsync(LaneKey lane, IReadOnlyList<string> endpoints, CancellationToken cancel)
    {
        lock (_gate)
        {
            foreach (var (fragment, owed, _) in _fragments.Values)
            {
                if (!IsOf(lane, fragment.Key) || !owed.Remove(lane.Endpoint)) continue;
                owed.UnionWith(endpoints);
                _ledger.Copy(fragment, endpoints.Count - 1);
            }

            foreach (var to in endpoints.Select(endpoint => lane with { Endpoint = endpoint }))
                _begunTo[to] = Math.Max(_begunTo.GetValueOrDefault(to), _begunTo.GetValueOrDefault(lane));
        }

        return ValueTask.CompletedTask;
    }

    public ValueTask<LedgerRows> ReadLedgerAsync(DateTimeOffset since, CancellationToken cancel)
    {
        lock (_gate)
        {
            return ValueTask.FromResult(new LedgerRows(since, [.. _ledger.Read(
                _fragments.Values.SelectMany(one => one.Owed.Select(endpoint => GetPart(one.Fragment, endpoint))),
                _letters.Select(stored => stored.Letter)).Where(row => row.Hour.AddHours(1) > since)]));
        }
    }

    public ValueTask<StreamCounts> CountStreamsAsync(int since, CancellationToken cancel)
    {
        lock (_gate)
        {
            var streams = Journal.SelectMany(fragment => fragment.Streams.Select(count => (fragment.Key, Count: count)))
                .Where(one => one.Count.Hour >= since)
                .GroupBy(one => (one.Key.Destination, one.Key.Tenant, one.Count.Labels))
                .Select(stream => new CountedStream(
                    stream.Key.Destination, stream.Key.Tenant, stream.Key.Labels.ToString(),
                    [.. stream.GroupBy(one => one.Count.Hour).Select(hour => new CountedHour(
                        hour.Key, hour.Sum(one => one.Count.Entries),
                        hour.Aggregate(0L, (hash, one) => StreamCount.Add(hash, one.Count.Hash))))]));
            return ValueTask.FromResult(new StreamCounts([.. streams], Others: 0));
        }
    }

    public ValueTask<IReadOnlyList<StoredDeadLetter>> ListDeadLettersAsync(
        long afterId, int countMax, CancellationToken cancel) =>
        ValueTask.FromResult<IReadOnlyList<StoredDeadLetter>>(
            [.. DeadLetters.Where(letter => letter.Id > afterId).Take(countMax)]);

    public ValueTask<int> ResendDeadLettersAsync(IReadOnlyList<long> ids, CancellationToken cancel)
    {
        lock (_gate)
        {
            var resent = _letters.FindAll(letter => ids.Contains(letter.Id));
            foreach (var (_, letter) in resent)
            {
                var key = new FragmentKey(letter.Lane.Destination, letter.Lane.Tenant, letter.Lane.Partition);
                Store(new Fragment(key, [letter.Lane.Endpoint], letter.Facts, letter.Body)
                {
                    Account = letter.Account,
                });
            }

            _letters.RemoveAll(resent.Contains);
            return ValueTask.FromResult(resent.Count);
        }
    }

    public ValueTask<int> DiscardDeadLettersAsync(IReadOnlyList<long> ids, CancellationToken cancel)
    {
        lock (_gate)
        {
            foreach (var (_, letter) in _letters.Where(letter => ids.Contains(letter.Id)))
                _ledger.Add(letter.Account, letter.Lane, LedgerOutcome.Discarded, letter.Facts);
            return ValueTask.FromResult(_letters.RemoveAll(letter => ids.Contains(letter.Id)));
        }
    }

    public ValueTask DisposeAsync() => ValueTask.CompletedTask;

    private static bool IsOf(LaneKey lane, FragmentKey key) =>
        key == new FragmentKey(lane.Destination, lane.Tenant, lane.Partition);

    private void Apply(SpoolTransaction transaction)
    {
        lock (_gate)
        {
            Commits++;
            _ledger.Begin(Time.GetUtcNow(), transaction.Notes);
            foreach (var fragment in transaction.Fragments) Store(fragment);
            foreach (var source in transaction.Forgotten) _positions.Remove(source);
            foreach (var position in transaction.Positions) _positions[position.Source] = position;
            foreach (var letter in transaction.DeadLetters)
            {
                _letters.Add(new StoredDeadLetter(++_lastLetter, letter with
                {
                    Body = letter.Body.ToArray(),
                    Account = letter.Account > 0 ? letter.Account : _ledger.AccountOf(letter.Source),
                }));
            }

            foreach (var letter in transaction.Confirmed) Confirm(letter);
            foreach (var letter in transaction.Relabeled) _letters.RemoveAll(stored => stored.Id == letter.Id);
            foreach (var done in transaction.Acknowledged)
            {
                if (!_fragments.TryGetValue(done.FragmentId, out var stored)) continue;
                if (stored.Owed.Remove(done.Endpoint)) Settle(stored.Fragment, done);
                if (stored.Owed.Count == 0) _fragments.Remove(done.FragmentId);
            }
        }
    }

    private void Settle(Fragment fragment, Acknowledgement done)
    {
        _ledger.Settle(GetPart(fragment, done.Endpoint), done);
        var copy = (fragment.Id, done.Endpoint);
        _delivered[copy] = _delivered.GetValueOrDefault(copy, EntrySlice.None)
            .Union(_slices.GetValueOrDefault(copy, fragment.Whole));
    }

    private void Confirm(ConfirmedLetter confirmed)
    {
        var index = _letters.IndexOf(confirmed.Before);
        if (index < 0) return;
        var (id, letter) = confirmed.Before;
        var rest = confirmed.Rest?.Facts ?? default;
        _ledger.Add(letter.Account, letter.Lane, LedgerOutcome.Delivered,
            new FragmentFacts(0, letter.Facts.Entries - rest.Entries, letter.Facts.LineBytes - rest.LineBytes, 0, 0));
        if (confirmed.Rest is null) _letters.RemoveAt(index);
        else _letters[index] = new(id, letter with { Facts = rest, Body = confirmed.Rest.Body.ToArray() });
    }

    /// <summary>Keeps a copy: the memory is the caller's.</summary>
    private void Store(Fragment fragment)
    {
        fragment.Id = ++_lastId;
        _ledger.Enter(fragment);
        Journal.Add(Copy(fragment));
        _fragments[_lastId] = (Journal[^1], [.. fragment.Endpoints], Time.GetUtcNow());
        foreach (var (endpoint, slice) in fragment.Slices?.ToList() ?? [])
        {
            _slices[(_lastId, endpoint)] = slice;
            if (!fragment.Endpoints.Contains(endpoint) || fragment.Source.Length == 0) continue;
            _ledger.Copy(fragment, -1);
            _ledger.Copy(GetPart(fragment, endpoint), 1);
        }

        if (!fragment.IsSurplus) return;

        _fragments.Remove(fragment.Id);
        foreach (var letter in SurplusLetters.Create(fragment))
        {
            _ledger.Settle(fragment, SurplusLetters.CreateAcknowledgement(fragment, letter));
            var stored = letter with { Body = letter.Body.ToArray(), At = Time.GetUtcNow() };
            _letters.Add(new StoredDeadLetter(++_lastLetter, stored));
        }
    }

    private static Fragment Copy(Fragment fragment) =>
        new(fragment.Key, fragment.Endpoints, fragment.Facts, fragment.Body.ToArray())
        {
            Id = fragment.Id,
            Source = fragment.Source,
            Account = fragment.Account,
            Hour = fragment.Hour,
            Streams = fragment.Streams,
        };
}
