using Weir.Protocol.Batches;
using Weir.Protocol.Fragments;
using Weir.Routing.Delivery.Backlogs;
using Weir.Routing.Delivery.Committing;
using Weir.Routing.Delivery.Lanes;
using Weir.Routing.Delivery.Pushing.Bodies;
using Weir.Routing.Delivery.Pushing.Sending;
using Weir.Routing.Foundation.Ports;

namespace Weir.Routing.Delivery.Storms;

/// <param name="Stream">"" stands for all streams that are not listed.</param>
/// <param name="Bytes">The size of the lines.</param>
internal sealed record StreamAmount(string Stream, long Entries, long Bytes);

/// <param name="HasMore">The time ran out before the whole backlog was read.</param>
internal sealed record StreamDiscardResult(IReadOnlyList<StreamAmount> Streams, bool HasMore);

/// <summary>One request to measure or discard some streams in the backlog of a lane.</summary>
/// <remarks>Fragments with only these streams are acknowledged as discarded. The others get a
/// <see cref="DiscardMark"/>, which also tells the next request where to continue.</remarks>
/// <param name="lane">The lane's id from <see cref="LanePauses.IdOf(in LaneKey)"/>.</param>
/// <param name="timeMax">After this time, no further fragments are read.</param>
internal sealed class StreamDiscarder(
    string lane, StreamFilter streams, TimeSpan timeMax, ISpool spool, LaneSet lanes, PushingContext context)
{
    private const int ListedMax = 1000;
    private const int ReadFragmentsMax = 256;
    private const int ReadBytesMax = 512 * 1024;

    private readonly long _startedAt = context.Time.GetTimestamp();
    private readonly Dictionary<string, StreamAmount> _amounts = [];
    private readonly List<Acknowledgement> _whole = [];
    private readonly List<DiscardMark> _marks = [];
    private bool _hasRead;
    private bool _hasMore;

    public StreamDiscardResult Result => new([.. _amounts.Values], _hasMore);

    /// <summary>Measures the selected streams in the backlog, without discarding them.</summary>
    /// <exception cref="IOException">The disk failed.</exception>
    public async ValueTask MeasureAsync(CancellationToken cancel)
    {
        // Shared lanes come first, because they show whether the selector also matches quiet streams.
        foreach (var backlog in (await spool.ListBacklogsAsync(cancel)).OrderBy(one => one.Lane.Side))
            if (IsMeant(backlog.Lane)) await ReadAsync(backlog, cancel);
    }

    /// <summary>Discards the selected streams. Call it while no runner can start.</summary>
    /// <exception cref="IOException">The disk failed.</exception>
    public async ValueTask DiscardAsync(Committer committer, CancellationToken cancel)
    {
        await lanes.StopAsync(IsMeant);
        await committer.RunBetweenCommitsAsync(() => default, cancel, afterAcknowledgements: true);
        await MeasureAsync(cancel);
        if (_marks.Count == 0) return;
        await committer.RunBetweenCommitsAsync(async () =>
        {
            var positions = _marks.ConvertAll(mark => mark.ToPosition());
            await spool.CommitAsync(new() { Acknowledged = _whole, Positions = positions }, CancellationToken.None);
            _marks.ForEach(lanes.Discards.Add);
            await lanes.LoadAsync([.. lanes.ListAll().Where(IsMeant)], CancellationToken.None);
        }, cancel);

        if (_amounts.Count == 0) return;
        var (destination, endpoint, tenant, _) = _marks[0].Lane;
        context.LaneEvents.EntriesDropped(destination, endpoint, tenant, DropReason.Discarded,
            (int)_amounts.Values.Sum(one => one.Entries), _amounts.Values.Sum(one => one.Bytes));
    }

    /// <summary>Measures and discards the selected streams in dead letters of the lane.</summary>
    /// <param name="committer">Null to discard nothing.</param>
    /// <exception cref="IOException">The disk failed.</exception>
    public async ValueTask ReviewLettersAsync(IEnumerable<long> ids, Committer? committer, CancellationToken cancel)
    {
        foreach (var id in ids)
        {
            _hasMore |= _hasRead && context.Time.GetElapsedTime(_startedAt) >= timeMax;
            if (_hasMore) return;
            var stored = await spool.FindDeadLetterAsync(id, cancel);
            var entries = stored is null ? null : LetterLines.Decode(stored.Letter, context.Encoders);
            if (stored is null || entries is null) continue;

            var selected = Array.FindAll(
                entries.ByStream(entries.All), places => streams.IsMatch(entries[places[0]].Stream));
            foreach (var places in selected)
                Add(entries[places[0]].Stream, places.Length, places.Sum(place => entries[place].LineBytes));
            _hasRead |= selected.Length > 0;
            if (committer is null || selected.Length == 0) continue;

            int[] kept = [.. entries.All.Except(selected.SelectMany(places => places))];
            var rest = LetterLines.Cut(stored.Letter, entries, kept);
            var revised = new RevisedLetter(stored, LetterExit.Discarded, rest);
            await committer.RunBetweenCommitsAsync(
                () => spool.CommitAsync(new SpoolTransaction { Revised = [revised] }, CancellationToken.None), cancel);
            lanes.NoteResent(new RefusedLetter(stored.Letter.Lane, entries.Count - kept.Length, stored.Letter.At));
        }
    }

    public bool IsMeant(LaneKey key) =>
        LanePauses.IdOf(key) == lane && FragmentKinds.Of(key.Destination) == FragmentKind.LokiPush;

    private async ValueTask ReadAsync(LaneBacklog backlog, CancellationToken cancel)
    {
        var markedTo = lanes.Discards.List(backlog.Lane, 0).Where(mark => mark.Streams.Selector == streams.Selector)
            .Select(mark => mark.LastId).DefaultIfEmpty().Max();
        var after = markedTo;
        while (after < backlog.LastId)
        {
            _hasMore = _hasRead && context.Time.GetElapsedTime(_startedAt) >= timeMax;
            if (_hasMore) break;
            var read = await spool.ReadAsync(backlog.Lane, after, ReadFragmentsMax, ReadBytesMax, cancel);
            _hasRead = true;
            after = read.Count > 0 ? read[^1].Id : backlog.LastId;
            foreach (var fragment in read)
            {
                Count(backlog.Lane, fragment);
                fragment.Release();
            }
        }

        if (after > markedTo) _marks.Add(new DiscardMark(backlog.Lane, after, streams));
    }

    private void Count(LaneKey key, Fragment fragment)
    {
        if (!PushBody.IsWhole(fragment)) return; // skip a damaged fragment; its lane makes it a dead letter
        if (PushEntries.Read(FragmentKind.LokiPush, [fragment], context.Encoders) is not { } entries) return;

        var earlier = lanes.Discards.List(key, fragment.Id);
        // Skip the entries that an interrupted push has already settled: the lane accounts for them.
        var progress = lanes.Progress.Find(key, fragment);
        var waiting = Array.FindAll(entries.All, place => progress?.Find(place).IsWaiting != false);
        var keepsAny = waiting.Length < entries.Count;
        foreach (var places in entries.ByStream(waiting))
        {
            var stream = entries[places[0]].Stream;
            if (Array.Exists(earlier, mark => mark.Streams.IsMatch(stream))) continue;
            if (streams.IsMatch(stream)) Add(stream, places.Length, places.Sum(place => entries[place].LineBytes));
            else keepsAny = true;
        }

        if (!keepsAny) _whole.Add(new Acknowledgement(fragment.Id, key.Endpoint) { Outcome = LedgerOutcome.Discarded });
    }

    private void Add(string stream, int entries, int bytes)
    {
        if (_amounts.Count >= ListedMax && !_amounts.ContainsKey(stream)) stream = "";
        var before = _amounts.GetValueOrDefault(stream) ?? new StreamAmount(stream, 0, 0);
        _amounts[stream] = new StreamAmount(stream, before.Entries + entries, before.Bytes + bytes);
    }
}
