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
            lock (_gate) return _letters.FindAll(stored => stored.Letter.State != LetterState.Copy);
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
                var kept = DeadLetters;
                var letters = kept.Sum(letter => (long)letter.Letter.Body.Length);
                var bytes = _fragments.Values.Sum(one => (long)one.Fragment.Body.Length);
                return new SpoolUsage(bytes + letters, BytesMax, _fragments.Count, kept.Count, letters)
                {
                    Losses = Losses, Copies = _letters.Count - kept.Count,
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
        var isFull = added > 0 && usage.Bytes - usage.DeadLetterBytes + added > BytesMax;
        // As on disk, an empty spool accepts a resend of any size.
        if (isFull && (usage.Fragments > 0 || transaction.Revised.Count == 0))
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
                DeadLetters.Select(stored => stored.Letter)).Where(row => row.Hour.AddHours(1) > since)]));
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
                        hour.Aggregate(0L, (hash, one) => StreamCount.Add(hash, one.Count.Hash)))
                    {
                        LineBytes = hour.Sum(one => one.Count.LineBytes),
                    })]));
            return ValueTask.FromResult(new StreamCounts([.. streams], Others: 0));
        }
    }

    public ValueTask<IReadOnlyList<StoredDeadLetter>> ListDeadLettersAsync(
        long afterId, int countMax, CancellationToken cancel) =>
        ValueTask.FromResult<IReadOnlyList<StoredDeadLetter>>(
            [.. DeadLetters.Where(letter => letter.Id > afterId).Take(countMax)]);

    ValueTask<IReadOnlyList<LetterHeader>> ISpool.ListLetterHeadersAsync(
        long afterId, int countMax, bool withCopies, CancellationToken cancel)
    {
        lock (_gate)
        {
            var headers = (withCopies ? _letters : DeadLetters).Where(stored => stored.Id > afterId).Take(countMax)
                .Select(stored => new LetterHeader(
                    stored.Id, stored.Letter with { Body = default }, stored.Letter.Body.Length,
                    LetterStreams.List(stored.Letter)[0]));
            return new([.. headers]);
        }
    }

    ValueTask<StoredDeadLetter?> ISpool.FindDeadLetterAsync(long id, CancellationToken cancel)
    {
        lock (_gate) return new(_letters.Find(stored => stored.Id == id));
    }

    public ValueTask<int> DiscardDeadLettersAsync(IReadOnlyList<long> ids, CancellationToken cancel)
    {
        lock (_gate)
        {
            foreach (var (_, letter) in DeadLetters.Where(letter => ids.Contains(letter.Id)))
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

            foreach (var letter in transaction.Revised) Revise(letter);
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

    private void Revise(RevisedLetter revised)
    {
        var index = _letters.IndexOf(revised.Before);
        if (index < 0) return;
        var (id, letter) = revised.Before;
        _letters.RemoveAt(index);
        foreach (var (number, rest) in revised.Rest.Index())
        {
            var kept = rest with { Body = rest.Body.ToArray() };
            if (number == 0) _letters.Insert(index, new StoredDeadLetter(id, kept));
            else _letters.Add(new StoredDeadLetter(++_lastLetter, kept));
        }

        var entries = letter.Facts.Entries - revised.Rest.Sum(rest => rest.Facts.Entries);
        var bytes = letter.Facts.LineBytes - revised.Rest.Sum(rest => rest.Facts.LineBytes);
        var isCopy = letter.State == LetterState.Copy;
        if (isCopy && revised.Exit != LetterExit.Discarded) Count(LedgerOutcome.Unverified, -entries, 0);
        if (isCopy && revised.Exit == LetterExit.Resent) Count(LedgerOutcome.Delivered, -entries, -bytes);
        if (isCopy || revised.Exit == LetterExit.Resent) return;
        Count(revised.Exit == LetterExit.Found ? LedgerOutcome.Delivered : LedgerOutcome.Discarded, entries, bytes);

        void Count(string outcome, int lines, int lineBytes) =>
            _ledger.Add(letter.Account, letter.Lane, outcome, new FragmentFacts(0, lines, lineBytes, 0, 0));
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
