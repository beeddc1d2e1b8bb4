using Weir.Protocol.Time;

namespace Weir.Routing.Delivery.Pushing.Backends.Loki.Composing;

/// <summary>When a request may be sent, and whether its response can be trusted.</summary>
/// <param name="ProofWait">The part of <paramref name="Wait"/> that only serves to keep Loki from sharding a stream
/// with old timestamps. Sharding could hide a rejection.</param>
/// <param name="MayHideError">True if Loki may shard the stream. It then reports only the error of the last
/// shard.</param>
internal sealed record Departure(TimeSpan Wait, TimeSpan ProofWait, bool MayHideError)
{
    public static readonly Departure Now = new(TimeSpan.Zero, TimeSpan.Zero, MayHideError: false);
}

/// <summary>What this node has learned about a tenant's streams and limits at one Loki endpoint. All lanes of the
/// tenant share it, because Loki's limits apply to their sum. Thread-safe.</summary>
/// <remarks>This state is only in memory. After a restart every stream is new, and the limits are Loki's
/// defaults.</remarks>
/// <seealso href="docs/decisions/0087-when-a-204-is-proof.md"/>
internal sealed class EndpointKnowledge(TimeProvider time)
{
    /// <summary>The most streams that are tracked: ten times what Loki allows a tenant by default.</summary>
    public const int StreamsMax = 50_000;

    // How long a stream counts as known to Loki, in seconds like all durations here. Loki forgets it after 30 minutes.
    private const double ActiveFor = 15 * 60;
    private const double RejectedFor = 60 * 60;
    private const double Minute = 60;

    // A stream whose lag behind the clock varies by at most LagTolerance for this long has a constant lag.
    private const double SteadyAfter = 10;
    private const double LagTolerance = 4;

    /// <summary>The longest wait, in seconds, to keep Loki from sharding a stream. A stream that would have to wait
    /// longer is assumed to be sharded already. The limit does not apply to a stream that Loki has recently
    /// rejected.</summary>
    private const double ProofWaitMax = 2;

    // A stream's lag is how far its timestamps are behind the clock. If the lag is within this distance of Loki's
    // out-of-order window, Loki may reject only some of the lines. Such a lag counts as constant only after
    // SteadyAtEdgeAfter.
    private const double EdgeWidth = 5 * Minute;
    private const double SteadyAtEdgeAfter = 10 * Minute;

    private readonly Lock _gate = new();
    private readonly Dictionary<int, StreamState> _streams = [];
    private readonly long _createdAt = time.GetTimestamp();
    private double _prunedAt;
    private double _namedRate;
    private double _namedAt = StreamState.Never;
    private TimeSpan _lateAfter;
    private double _behindAt = StreamState.Never;
    private TimeSpan _ageMax = LokiLimits.AgeMax;
    private volatile int _rateLimits;
    private volatile bool _reportsEveryError;

    /// <summary>Whether the endpoint is a Weir node, whose response covers the whole push.</summary>
    public bool ReportsEveryError
    {
        get => _reportsEveryError;
        set => _reportsEveryError = value;
    }

    /// <summary>How often Loki has rejected a stream for its rate.</summary>
    public int RateLimits => _rateLimits;

    /// <summary>Whether, within the last hour, Loki has rejected entries as too far behind or for exceeding the
    /// per-stream rate limit.</summary>
    public bool HasRejections
    {
        get
        {
            lock (_gate) return Now - Math.Max(_namedAt, _behindAt) < RejectedFor;
        }
    }

    /// <summary>How old an entry may be before it counts as late, so that Loki may reject it.</summary>
    public TimeSpan LateAfter
    {
        get
        {
            lock (_gate) return Now - _behindAt < RejectedFor ? _lateAfter : LokiLimits.LateAfter;
        }
    }

    /// <summary>Whether Loki has reported its per-stream rate limit within the last hour. Streams that may exceed the
    /// limit are then slowed down.</summary>
    public bool IsPacing
    {
        get
        {
            lock (_gate) return IsNamed(Now);
        }
    }

    /// <summary>The age from which Loki rejects entries: its default, or the limit in its latest rejection.</summary>
    public TimeSpan AgeMax
    {
        get
        {
            lock (_gate) return _ageMax;
        }

        set
        {
            lock (_gate) _ageMax = value;
        }
    }

    private double Now => time.GetElapsedTime(_createdAt).TotalSeconds;

    /// <summary>Sets the risks of each stream of a push: whether Loki may have to create it, whether it may exceed the
    /// per-stream rate limit, whether it was recently rejected, and before which timestamp its entries may be too far
    /// behind.</summary>
    public void Assess(IReadOnlyList<PushedStream> streams)
    {
        var clock = UnixNanoseconds.Of(time.GetUtcNow());
        var lateAfter = LokiLimits.ToNanoseconds(LateAfter);
        lock (_gate)
        {
            var now = Now;
            if (now - _prunedAt > Minute) Prune(now);
            foreach (var stream in streams)
            {
                var state = GetState(stream.Hash, now);
                stream.IsNew = now - state.AcceptedAt > ActiveFor;
                // A stream that was rate limited in the last minute may be limited again at any rate, because other
                // nodes may send to the same stream.
                var isLimited = now - state.Pace?.LimitedAt < Minute;
                stream.IsFast = isLimited || state.BurstBytes + stream.Bytes > GetBurst(now);
                stream.LateBefore = Math.Max(clock, state.Newest) - lateAfter;
                stream.WasRejected = now - state.RejectedAt < RejectedFor;
            }
        }
    }

    /// <summary>Whether a stream with old timestamps needs a request of its own in this push, to prove that Loki
    /// accepts it.</summary>
    /// <remarks>A stream that is always equally far behind the clock, as with a wrong time zone, needs such a request
    /// only once a minute. Loki's out-of-order window only moves forward, so if Loki accepts two such requests, it has
    /// also accepted the lines between them.</remarks>
    public bool IsDue(PushedStream stream)
    {
        lock (_gate)
        {
            var now = Now;
            var state = GetState(stream.Hash, now);
            var isAtEdge = Math.Abs(state.Lag - LokiLimits.OutOfOrderWindow.TotalSeconds) <= EdgeWidth;
            var isSteady = now - state.LaggingSince >= (isAtEdge ? SteadyAtEdgeAfter : SteadyAfter)
                && Math.Abs(GetLag(stream.Newest) - state.Lag) <= LagTolerance
                && GetLag(stream.Oldest) - state.Lag <= Minute;
            return stream.WasRejected || !isSteady || now - state.ProvenAt >= Minute;
        }
    }

    /// <returns>The total number of hours for which the stream has needed a time shard, including these.</returns>
    public int AddShardedHours(int stream, int hours)
    {
        lock (_gate) return GetState(stream, Now).ShardedHours += hours;
    }

    /// <summary>The maximum size in bytes of each request of a stream that is sent alone, because of its old timestamps
    /// or its high rate.</summary>
    /// <param name="mayWait">Whether the lane's <see cref="ProofBudget"/> allows waiting, to keep Loki from sharding a
    /// stream with old timestamps.</param>
    public int GetPieceBytes(PushedStream stream, bool mayWait)
    {
        lock (_gate)
        {
            var now = Now;
            var state = GetState(stream.Hash, now);
            var bytes = stream.IsFast && IsNamed(now) ? (int)Math.Min(_namedRate / 2, int.MaxValue) : int.MaxValue;
            if (!stream.IsLate || state.GetUnshardedWait(stream.Bytes) == 0) return bytes;
            var isPaced = IsWorthWaiting(stream, state.GetUnshardedWait(LokiLimits.PieceBytes), mayWait);
            return isPaced ? Math.Min(bytes, LokiLimits.PieceBytes) : bytes;
        }
    }

    /// <summary>Counts a request against the limits of its streams. Call it once, before the first attempt.</summary>
    /// <inheritdoc cref="GetPieceBytes"/>
    public Departure Reserve(ComposedRequest request, bool mayWait)
    {
        lock (_gate)
        {
            var now = Now;
            var departure = request.Own is null ? Departure.Now : Schedule(request.Own, request.OwnBytes, mayWait, now);
            foreach (var stream in request.Streams)
                GetState(stream.Hash, now).Add(request.GetBytes(stream), GetBurst(now));
            return departure;
        }
    }

    /// <summary>Updates the state of a request's streams after Loki has accepted or rejected it.</summary>
    /// <returns>The number of <see cref="StreamState.UnprovenLines"/> of earlier requests that stay unverified, because
    /// Loki has since rejected entries of their stream.</returns>
    public int NoteAnswered(ComposedRequest request, bool isAccepted)
    {
        lock (_gate)
        {
            var now = Now;
            var unvouched = 0;
            foreach (var stream in request.Streams)
            {
                var state = GetState(stream.Hash, now);
                state.NoteArrived(request.GetBytes(stream));
                if (request.Own is not null)
                {
                    if (state.RejectedAt > state.ProvenAt) unvouched += state.UnprovenLines;
                    state.UnprovenLines = 0;
                    state.ProvenAt = now;
                }
                else if (isAccepted && stream.IsLate) state.UnprovenLines += stream.Lines;

                if (!isAccepted) continue;
                state.AcceptedAt = now;
                state.Newest = Math.Max(state.Newest, stream.Newest);
                if (!stream.IsLate || Math.Abs(GetLag(stream.Newest) - state.Lag) <= LagTolerance) continue;
                state.Lag = GetLag(stream.Newest);
                state.LaggingSince = now;
            }

            return unvouched;
        }
    }

    /// <summary>Records that Loki has rejected entries of a stream as too far behind.</summary>
    /// <param name="oldestAccepted">The oldest acceptable timestamp, from Loki's response.</param>
    public void NoteTooFarBehind(int stream, long oldestAccepted)
    {
        // From now on, count entries as late at half the age that Loki still accepts. Its window can be shorter with a
        // lower max_chunk_age, or if another sender's clock is ahead.
        var seconds = Math.Clamp(GetLag(oldestAccepted) / 2, Minute, LateAfter.TotalSeconds);
        lock (_gate)
        {
            _lateAfter = TimeSpan.FromSeconds(seconds);
            _behindAt = Now;
            GetState(stream, _behindAt).RejectedAt = _behindAt;
        }
    }

    /// <summary>Records that Loki has rejected entries of a stream because of its rate.</summary>
    /// <param name="streams">The possible hashes of the stream. There can be several, because the stream in Loki's
    /// error may have labels that Loki has added.</param>
    /// <param name="rate">The limit from Loki's response, in bytes per second; null if a query found the loss.</param>
    public void NoteRateLimit(IEnumerable<int> streams, double? rate)
    {
        lock (_gate)
        {
            _namedRate = rate ?? GetRate(Now);
            _namedAt = Now;
            _rateLimits++;
            foreach (var stream in streams)
            {
                var state = GetState(stream, _namedAt);
                state.RejectedAt = _namedAt;
                state.Pace ??= new StreamPace(_namedRate);
                state.Pace.NoteLimited(_namedRate, _namedAt);
            }
        }
    }

    private static bool IsWorthWaiting(PushedStream stream, double wait, bool mayWait) =>
        stream.WasRejected ? double.IsFinite(wait) : mayWait && wait <= ProofWaitMax;

    private Departure Schedule(PushedStream stream, int bytes, bool mayWait, double now)
    {
        var state = GetState(stream.Hash, now);
        var paceWait = 0.0;
        var isAboveLimit = false;
        if (stream.IsFast && IsNamed(now))
        {
            state.Pace ??= new StreamPace(_namedRate);
            paceWait = state.Pace.Reserve(bytes, now);
            isAboveLimit = state.Pace.Rate > _namedRate;
        }

        var unshardedWait = state.GetUnshardedWait(bytes);
        var isKeptUnsharded = stream.IsLate && IsWorthWaiting(stream, unshardedWait, mayWait);
        var wait = isKeptUnsharded ? Math.Max(paceWait, unshardedWait) : paceWait;
        var mayHideError = wait < unshardedWait && (stream.IsLate || isAboveLimit);
        return new Departure(TimeSpan.FromSeconds(wait), TimeSpan.FromSeconds(wait - paceWait), mayHideError);
    }

    private bool IsNamed(double now) => now - _namedAt < RejectedFor;

    private double GetRate(double now) => IsNamed(now) ? _namedRate : LokiLimits.StreamRate;

    /// <summary>The assumed burst of Loki's per-stream rate limit, in bytes. Loki does not report it, so once Loki has
    /// reported a rate, one second of that rate is assumed.</summary>
    private double GetBurst(double now) => IsNamed(now) ? _namedRate : LokiLimits.StreamBurst;

    private double GetLag(long timestamp) =>
        (UnixNanoseconds.Of(time.GetUtcNow()) - (double)timestamp) / UnixNanoseconds.PerSecond;

    private StreamState GetState(int stream, double now)
    {
        if (!_streams.TryGetValue(stream, out var state))
        {
            state = new StreamState();
            // Beyond the limit a stream is not tracked, so it counts as new until others expire.
            if (_streams.Count < StreamsMax) _streams[stream] = state;
        }

        state.Drain(now, GetRate(now));
        return state;
    }

    private void Prune(double now)
    {
        _prunedAt = now;
        foreach (var (stream, state) in _streams)
            if (now - state.SentAt > ActiveFor && now - state.RejectedAt > RejectedFor) _streams.Remove(stream);
    }
}
