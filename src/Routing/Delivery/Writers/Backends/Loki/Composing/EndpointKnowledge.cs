using Weir.Protocol.Time;

namespace Weir.Routing.Delivery.Writers.Backends.Loki.Composing;

/// <summary>When a request may be sent, and whether its response can be trusted.</summary>
/// <param name="ProofWait">The part of <paramref name="Wait"/> that only serves to keep Loki from sharding a stream
/// with old timestamps, which could hide a rejection.</param>
/// <param name="MayHideError">Loki may shard the stream, and report the error of the last shard only.</param>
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
    /// longer is sharded already.</summary>
    private const double ProofWaitMax = 2;

    // Loki rejects only some lines of a stream whose lag is within this distance of its out-of-order window. Such a lag
    // must stay constant for longer before it is trusted.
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

    /// <summary>Whether Loki has rejected a late or fast stream within the last hour.</summary>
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

    /// <summary>Whether Loki has reported its per-stream rate limit within the last hour, so that fast streams are
    /// paced.</summary>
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

    /// <summary>Marks the streams of a push as new, fast or recently rejected, and sets their threshold for late
    /// entries.</summary>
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
                // A stream that was rate limited in the last minute is fast, because other nodes may share its limit.
                var isLimited = now - state.Pace?.LimitedAt < Minute;
                stream.IsFast = isLimited || state.BurstBytes + stream.Bytes > GetBurst(now);
                stream.LateBefore = Math.Max(clock, state.Newest) - lateAfter;
                stream.WasRejected = now - state.RejectedAt < RejectedFor;
            }
        }
    }

    /// <summary>Whether a late stream needs its own request in this push, to prove that Loki accepts it. A stream with
    /// a constant lag, as with a wrong time zone, needs one only once a minute: Loki's window only moves forward, so
    /// two proofs vouch for the lines between them.</summary>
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

    /// <summary>The size of the requests into which a late or fast stream is cut, in bytes.</summary>
    /// <param name="mayWait">Whether the lane's budget allows waits that keep a late stream unsharded.</param>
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
    /// <returns>The number of earlier lines that can no longer be proven, because their stream was rejected
    /// since.</returns>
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
    /// <param name="streams">The hashes that the stream can have, because Loki adds labels to its name.</param>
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
