namespace Weir.Routing.Delivery.Lanes;

/// <summary>Orders the pushes of one endpoint and tenant while they are rate limited: shared lanes first, then the side
/// lanes in turn. Thread-safe.</summary>
/// <remarks>A lane whose push was held back or not accepted has a claim, and side lanes wait for claims. A claim
/// expires, so a lane that keeps failing does not stop the others.</remarks>
internal sealed class PushPriority(TimeProvider time)
{
    // How long a lane keeps its priority (a claim) after a push was held back. It covers the first retries after a 429,
    // and is about as long as Loki's default burst takes to refill.
    private static readonly TimeSpan ClaimTime = TimeSpan.FromSeconds(1.5);

    // Side lanes get at least one push in this time, even if shared lanes have priority throughout.
    private static readonly TimeSpan StarvedAfter = TimeSpan.FromSeconds(5);

    private readonly Lock _gate = new();
    private readonly List<Claim> _claims = []; // the oldest first
    private long? _yieldingSince; // since when side lanes have yielded to shared lanes

    /// <summary>Gives a lane priority for its next push, or extends that priority without losing its place in the
    /// queue.</summary>
    /// <param name="wait">The time until the lane asks again, if it is known.</param>
    public void AddClaim(LaneGate lane, TimeSpan wait)
    {
        lock (_gate)
        {
            RemoveExpired();
            var claim = new Claim(lane, time.GetTimestamp(), wait + ClaimTime);
            var place = _claims.FindIndex(one => one.Lane == lane);
            if (place < 0) _claims.Add(claim);
            else _claims[place] = claim;
        }
    }

    /// <summary>Ends a lane's priority, once its push has begun or was accepted.</summary>
    public void RemoveClaim(LaneGate lane)
    {
        lock (_gate)
        {
            _claims.RemoveAll(claim => claim.Lane == lane);
            if (lane.IsSide) _yieldingSince = null;
        }
    }

    public bool TryTakeTurn(LaneGate side)
    {
        lock (_gate)
        {
            RemoveExpired();
            if (_claims.Exists(claim => !claim.Lane.IsSide))
            {
                _yieldingSince ??= time.GetTimestamp();
                if (time.GetElapsedTime(_yieldingSince.Value) < StarvedAfter) return false;
            }

            var first = _claims.Find(claim => claim.Lane.IsSide);
            return first is null || first.Lane == side;
        }
    }

    private void RemoveExpired() => _claims.RemoveAll(claim => time.GetElapsedTime(claim.Since) > claim.Length);

    private sealed record Claim(LaneGate Lane, long Since, TimeSpan Length);
}
