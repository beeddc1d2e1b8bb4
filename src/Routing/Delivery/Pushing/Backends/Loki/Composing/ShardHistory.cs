using Weir.Routing.Delivery.Lanes;

namespace Weir.Routing.Delivery.Pushing.Backends.Loki.Composing;

/// <summary>Remembers the rejections that decide whether lines may go to <see cref="TimeShards"/>. All lanes of an
/// endpoint and tenant share it. Thread-safe.</summary>
/// <remarks>This state is only in memory. After a restart, lines keep their labels until Loki rejects them
/// again.</remarks>
internal sealed class ShardHistory(TimeProvider time)
{
    /// <summary>The reason for late lines that get no shard. It names no stream, because a writer passes it on to
    /// hosts.</summary>
    public static readonly Rejection NoRoom = new(
        DropReason.StreamLimitReached, 429,
        "maximum active stream limit exceeded: these lines are too far behind, and their time shard would be a new "
        + "stream");

    private const int StreamsMax = 10_000;

    private static readonly TimeSpan RememberedFor = TimeSpan.FromHours(1);

    /// <summary>A little less than the shortest wait of a dead letter for the stream limit, so that its retry finds out
    /// whether Loki has room again.</summary>
    private static readonly TimeSpan AtStreamLimitFor = TimeSpan.FromSeconds(25);

    private readonly Lock _gate = new();
    private readonly Dictionary<int, Remembered> _streams = [];
    private long? _streamLimitAt;

    // A later value overrides an earlier one.
    private enum Experience : byte
    {
        None,

        /// <summary>Loki rejected lines as too far behind, and said which.</summary>
        Behind,

        /// <summary>Loki rejected lines as too far behind, and did not say which.</summary>
        BehindUnclear,

        /// <summary>Loki rejected a shard that was made in advance.</summary>
        ShardRejected,
    }

    public bool IsAtStreamLimit
    {
        get
        {
            lock (_gate)
                return _streamLimitAt is not null && time.GetElapsedTime(_streamLimitAt.Value) < AtStreamLimitFor;
        }
    }

    public void NoteStreamLimit()
    {
        lock (_gate) _streamLimitAt = time.GetTimestamp();
    }

    /// <param name="isExact">Whether the response showed which lines were rejected.</param>
    public void NoteTooFarBehind(int stream, bool isExact) =>
        Note(stream, isExact ? Experience.Behind : Experience.BehindUnclear);

    /// <param name="stream">The hash of the original labels.</param>
    public void NoteShardRejected(int stream) => Note(stream, Experience.ShardRejected);

    /// <summary>Whether a stream's old lines go to a shard before they are sent. That is worth it only if another
    /// rejection would not show which lines Loki has.</summary>
    public bool ShardsInAdvance(PushedStream stream)
    {
        if (IsAtStreamLimit) return false;
        lock (_gate)
        {
            var experience = Find(stream.Hash);
            return experience == Experience.BehindUnclear
                || (experience == Experience.Behind && stream.Bytes >= TimeShards.HeavyBytes);
        }
    }

    private void Note(int stream, Experience experience)
    {
        lock (_gate)
        {
            if (experience < Find(stream)) return;
            if (_streams.Count >= StreamsMax && !_streams.ContainsKey(stream))
                _streams.Remove(_streams.MinBy(known => known.Value.At).Key);
            _streams[stream] = new Remembered(experience, time.GetTimestamp());
        }
    }

    private Experience Find(int stream) =>
        _streams.TryGetValue(stream, out var known) && time.GetElapsedTime(known.At) < RememberedFor
            ? known.Experience : Experience.None;

    private readonly record struct Remembered(Experience Experience, long At);
}
