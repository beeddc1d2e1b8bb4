using Weir.Protocol.Batches;
using Weir.Protocol.Checksums;
using Weir.Protocol.Fragments;
using Weir.Routing.Delivery.Committing;
using Weir.Routing.Delivery.Fragments;
using Weir.Routing.Delivery.Lanes;
using Weir.Routing.Delivery.Pushing.Bodies;
using Weir.Routing.Foundation.Ports;

namespace Weir.Routing.Delivery.Pushing.SetAside;

/// <summary>A stream or series that keeps getting a 500, and was moved to a lane of its own so that it does not block
/// the others.</summary>
/// <param name="Stream">The stream's labels; null until a fragment of its lane has been read.</param>
/// <param name="Lane">The stream's own lane; null until its first entries are stored.</param>
internal sealed record SetAsideStream(LaneKey Key, string? Stream, Lane? Lane);

/// <summary>The streams that the lanes of a node have set aside. Each has a lane of its own, so the spool, the ledger
/// and the writers treat its entries like any other backlog. Thread-safe.</summary>
/// <remarks>Every set-aside lane that has fragments is listed here. The spool is the only durable state: a stream's
/// name is read from its fragments, or from its <see cref="SetAsideRecord"/>.</remarks>
/// <seealso href="docs/formats/spool.md"/>
internal sealed class SetAsideLanes(ISpool spool, Committer committer, SnappyEncoders encoders)
{
    private const int ReadFragmentsMax = 256;
    private const int ReadBytesMax = 512 * 1024;

    private readonly Lock _gate = new();
    private readonly Dictionary<LaneKey, Dictionary<LaneKey, SetAsideStream>> _byOrigin = SetAsideRecord
        .ReadAll(spool.PositionsAtOpen).ToDictionary(lane => lane.Key, lane => lane.ToDictionary(one => one.Key));

    private readonly Dictionary<LaneKey, SourcePosition[]> _recorded = SetAsideRecord
        .ReadAll(spool.PositionsAtOpen).ToDictionary(lane => lane.Key, lane => CreateRecords(lane.Key, lane));

    /// <summary>Registers a set-aside lane, and ignores other lanes. Call it after a lane has received
    /// fragments.</summary>
    public void Track(Lane lane)
    {
        if (!lane.Key.IsSetAside) return;
        lock (_gate) GetStreams(lane.Key.Origin)[lane.Key] = new(lane.Key, Find(lane.Key)?.Stream, lane);
    }

    /// <summary>Adds the stream to the status of a set-aside lane.</summary>
    public LaneStatus Describe(LaneStatus status)
    {
        if (!status.Lane.IsSetAside || GetStream(status.Lane) is not { } stream) return status;
        var others = List(status.Lane.Origin).Count(one => one.Key != status.Lane && one.Lane is { IsEmpty: false });
        return status with
        {
            SetAsideStream = stream,
            LastError = status.LastError.Length == 0 ? ""
                : $"{stream} {(others == 0 ? "is" : $"and {others} more are")} set aside: {status.LastError}",
        };
    }

    public SetAsideStream[] List(LaneKey origin)
    {
        lock (_gate) return _byOrigin.TryGetValue(origin, out var streams) ? [.. streams.Values] : [];
    }

    /// <summary>Copies the set-aside streams of the lane's group into the lane's own list. Call it for a lane to which
    /// streams can have moved from another partition, such as a side lane, because those streams may be set aside. Each
    /// lane has its own list, and its runner decides by itself when a stream is no longer set aside.</summary>
    /// <exception cref="IOException">The disk failed.</exception>
    public async ValueTask AdoptAsync(Lane lane, CancellationToken cancel)
    {
        foreach (var other in lane.Group.Lanes)
        {
            if (!other.Key.IsSetAside || other.IsEmpty) continue;
            await LoadStreamAsync(other.Key, cancel);
            lock (_gate)
                if (Find(other.Key) is { Stream: not null } known) GetStreams(lane.Key)[other.Key] = known;
        }
    }

    /// <returns>False when the lane would have more than <see cref="SetAsideLimits.StreamsMax"/>.</returns>
    public bool TryAdd(LaneKey origin, IReadOnlyCollection<string> names)
    {
        lock (_gate)
        {
            var streams = GetStreams(origin);
            string[] added = [.. names.Where(name => streams.Values.All(known => known.Stream != name)).Distinct()];
            if (streams.Count + added.Length > SetAsideLimits.StreamsMax) return false;
            foreach (var name in added)
            {
                // Number the lane by the stream's hash, so that streams stay in separate lanes when backlogs merge.
                var number = (int)Fnv1a.Add(Fnv1a.Start, name);
                while (streams.ContainsKey(origin.GetSetAside(number))) number++;
                streams[origin.GetSetAside(number)] = new(origin.GetSetAside(number), name, Lane: null);
            }

            return true;
        }
    }

    /// <summary>Stops setting aside the streams whose own lane is empty, so that their further entries stay in the
    /// ordinary lane.</summary>
    public void RemoveEmpty(LaneKey origin)
    {
        lock (_gate)
        {
            if (!_byOrigin.TryGetValue(origin, out var streams)) return;
            foreach (var (key, stream) in streams)
                if (stream.Lane is not { IsEmpty: false }) streams.Remove(key);
            if (streams.Count == 0) _byOrigin.Remove(origin);
        }
    }

    /// <summary>Makes a lane's list of set-aside streams durable if it has changed. Only the lane's runner may call
    /// it.</summary>
    /// <exception cref="IOException">The disk failed or is full.</exception>
    public async ValueTask RecordAsync(LaneKey origin, CancellationToken cancel)
    {
        SourcePosition[] before, now;
        lock (_gate) (before, now) = (_recorded.GetValueOrDefault(origin, []), CreateRecords(origin, List(origin)));
        if (Enumerable.SequenceEqual(before, now)) return;
        var transaction = new SpoolTransaction { Forgotten = [.. before.Select(one => one.Source)], Positions = now };
        await CommitAsync(transaction, isInDoubt: false, cancel);
        lock (_gate)
        {
            if (now.Length > 0) _recorded[origin] = now;
            else _recorded.Remove(origin);
        }
    }

    /// <summary>Reads the name of a lane's stream from the spool, unless it is known.</summary>
    /// <exception cref="IOException">The disk failed.</exception>
    public async ValueTask LoadStreamAsync(LaneKey lane, CancellationToken cancel)
    {
        if (GetStream(lane) is not null) return;
        var read = await spool.ReadAsync(lane, afterId: 0, fragmentsMax: 1, ReadBytesMax, cancel);
        var entries = Decode(lane, read);
        foreach (var fragment in read) fragment.Release();
        if (entries is not { All.Length: > 0 }) return;
        lock (_gate)
            if (Find(lane) is { } known) GetStreams(lane.Origin)[lane] = known with { Stream = entries[0].Stream };
    }

    /// <inheritdoc cref="ISpool.ReadAsync"/>
    public ValueTask<IReadOnlyList<Fragment>> ReadAsync(LaneKey lane, long afterId, CancellationToken cancel) =>
        spool.ReadAsync(lane, afterId, ReadFragmentsMax, ReadBytesMax, cancel);

    /// <returns>Null when a fragment is damaged.</returns>
    public PushEntries? Decode(LaneKey lane, IReadOnlyList<Fragment> fragments) => fragments.All(PushBody.IsWhole)
        ? PushEntries.Read(FragmentKinds.Of(lane.Destination), fragments, encoders) : null;

    /// <summary>Stores set-aside entries together with the acknowledgements of the fragments that they came from.
    /// If it throws, nothing is stored.</summary>
    /// <exception cref="IOException">The disk failed or has no room.</exception>
    public async ValueTask CommitAsync(SpoolTransaction transaction, bool isInDoubt, CancellationToken cancel)
    {
        // Whichever comes first, the commit or the cancellation, increments claims and decides whether the transaction
        // is stored. A cancelled caller cannot simply wait for its turn at the committer, because work that is queued
        // before it may be waiting for this runner to stop.
        var claims = 0;
        var step = committer.RunBetweenCommitsAsync(async () =>
        {
            if (Interlocked.Increment(ref claims) > 1) return;
            await spool.CommitAsync(transaction, CancellationToken.None);
            foreach (var fragment in transaction.Fragments) committer.StoredByStep.Enqueue((fragment, isInDoubt));
            committer.AnnounceDeadLetters(transaction.DeadLetters);
        }, CancellationToken.None).AsTask();
        try
        {
            await step.WaitAsync(cancel);
        }
        catch (OperationCanceledException) when (Interlocked.Increment(ref claims) > 1)
        {
            await step;
        }
    }

    private static SourcePosition[] CreateRecords(LaneKey owner, IEnumerable<SetAsideStream> streams) =>
        [.. streams.Where(one => one.Stream is not null).Select(one => SetAsideRecord.Create(owner, one))];

    private string? GetStream(LaneKey lane)
    {
        lock (_gate) return Find(lane)?.Stream;
    }

    private SetAsideStream? Find(LaneKey lane) => _byOrigin.GetValueOrDefault(lane.Origin)?.GetValueOrDefault(lane);

    private Dictionary<LaneKey, SetAsideStream> GetStreams(LaneKey origin) =>
        _byOrigin.TryGetValue(origin, out var streams) ? streams : _byOrigin[origin] = [];
}
