using Weir.Routing.Foundation.Faults;

namespace Weir.Routing.Delivery.Lanes;

/// <summary>The rate limiter for one endpoint and tenant on this node: a token bucket of bytes, which fills at this
/// node's share of the rate. It also holds back the pushes of a tenant that the endpoint has no entry for.</summary>
internal sealed class TenantGate(TimeProvider time, Func<int> countServing) : IPushGate
{
    // How often the writers that share the limit are counted. Their presence is updated only every two seconds.
    private static readonly TimeSpan CountEvery = TimeSpan.FromSeconds(1);

    private static readonly TimeSpan InFlightAskAgainAfter = TimeSpan.FromMilliseconds(20);

    // A lane reports its rate limit only for waits of at least this long, because every limit causes shorter ones.
    private static readonly TimeSpan ShownAfter = TimeSpan.FromSeconds(1);

    // The longest wait before a lane asks again, because its share changes with the number of writers.
    private static readonly TimeSpan WaitMax = TimeSpan.FromSeconds(5);

    // How often a lane whose tenant has no entry checks again. It is a fallback: adding the tenant wakes the lane.
    private static readonly TimeSpan HoldWait = TimeSpan.FromSeconds(30);

    private readonly Lock _gate = new();
    private TenantLimits? _limits;
    private double _tokens;
    private double _sideDebt; // the bytes by which a side lane's last push overdrew the token bucket
    private long _filledAt;
    private long _inFlight;
    private int _sharers = 1;
    private long? _countedAt;
    private long? _acceptedAt;

    /// <summary>The tenant id that is sent to the endpoint.</summary>
    public string PushedAs { get; set; } = "";

    public string LaneId { get; set; } = "";

    public PushPriority Priority { get; } = new(time);

    public bool HasLimits => Volatile.Read(ref _limits) is not null;

    /// <summary>The endpoint's settings, which have the configured limits and the tenant entries.</summary>
    public EndpointSettings? Endpoint { get; set; }

    /// <summary>Limits set by an operator. They override the configuration.</summary>
    public TenantLimits? Decided { get; set; }

    public SharedState Shared { get; } = new(countServing);

    public bool IsOpen => true;

    public TimeSpan? SinceAccepted
    {
        get
        {
            lock (_gate) return _acceptedAt is { } at ? time.GetElapsedTime(at) : null;
        }
    }

    public void NoteAccepted()
    {
        lock (_gate) _acceptedAt = time.GetTimestamp();
    }

    public PushTurn Enter(int lineBytes) => Enter(lineBytes, isSide: false);

    public PushTurn Enter(int lineBytes, bool isSide)
    {
        if (Endpoint?.Tenants?.Current is { } tenants && tenants.GetRule(PushedAs) != TenantRule.Send)
            return new PushTurn(HoldWait, LaneState.Misconfigured, tenants.GetHold(PushedAs) with { Subject = LaneId });
        lock (_gate)
        {
            Apply(Decided ?? Endpoint?.GetLimits(PushedAs));
            if (_limits is not null)
            {
                Count();
                var most = _limits.InFlightBytes / _sharers;
                if (_limits.InFlightBytes > 0 && _inFlight > 0 && _inFlight + lineBytes > most)
                    return new PushTurn(InFlightAskAgainAfter, LaneState.Throttled);
                if (_limits.RateBytes > 0 && Due(lineBytes, isSide) is { Wait: var wait } turn && wait > TimeSpan.Zero)
                    return turn;
            }

            _inFlight += lineBytes;
            return default;
        }
    }

    public void Leave(int lineBytes)
    {
        lock (_gate) _inFlight -= lineBytes;
    }

    private void Apply(TenantLimits? limits)
    {
        if (_limits == limits) return;
        _limits = limits;
        _tokens = limits?.BurstBytes ?? 0;
        _filledAt = time.GetTimestamp();
    }

    private void Count()
    {
        if (_countedAt is { } at && time.GetElapsedTime(at) < CountEvery) return;
        _countedAt = time.GetTimestamp();
        _sharers = Math.Max(countServing(), 1);
    }

    /// <summary>Takes the bytes from the bucket, or returns the wait until it has enough. A push larger than the burst
    /// is admitted when the bucket is full, and leaves a debt.</summary>
    private PushTurn Due(int lineBytes, bool isSide)
    {
        var rate = (double)_limits!.RateBytes / _sharers;
        var burst = (double)_limits.BurstBytes / _sharers;
        _tokens = Math.Min(burst, _tokens + rate * time.GetElapsedTime(_filledAt).TotalSeconds);
        _filledAt = time.GetTimestamp();
        if (_tokens >= burst) _sideDebt = 0;

        // A shared lane ignores the tokens that a side lane has overdrawn, so that a storm does not delay it.
        var needed = Math.Min(lineBytes, burst) - (isSide ? 0 : _sideDebt);
        if (_tokens >= needed)
        {
            _tokens -= lineBytes;
            if (isSide) _sideDebt = Math.Max(-_tokens, 0);
            return default;
        }

        var wait = TimeSpan.FromMilliseconds(Math.Ceiling((needed - _tokens) / rate * 1000));
        if (wait > WaitMax) wait = WaitMax;
        if (wait < ShownAfter) return new PushTurn(wait, LaneState.Throttled);
        var isCapped = Decided is not null;
        var origin = isCapped ? "`weir cluster limit`" : "tenant_limits";
        var limit = $"limited to {_limits.RateBytes} bytes per second by {origin}, shared by {_sharers} writers";
        var fault = EndpointFaults.RateLimited.Create().With(LaneErrors.Answer, limit)
            .With("capped_tenant", isCapped ? PushedAs : null);
        return new(wait, LaneState.Throttled, fault);
    }
}
