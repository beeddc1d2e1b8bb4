using Weir.Routing.Delivery.Pushing.Pushes;

namespace Weir.Routing.Delivery.Pushing.Backends.Loki.Composing;

/// <summary>Limits the time that one lane waits to keep Loki from sharding streams with old timestamps. Waiting may
/// prolong a catch-up by 30 s or double it, whichever is more.</summary>
internal sealed class ProofBudget(TimeProvider time)
{
    /// <summary>The share of the time since the catch-up began that may be spent waiting.</summary>
    private const double Share = 0.45;

    private static readonly TimeSpan Allowance = TimeSpan.FromSeconds(25);

    private long _beganAt;
    private TimeSpan _spent;

    public bool MayWait => Left > TimeSpan.Zero;

    /// <summary>The remaining time to wait. It is negative after a wait that took more than was left.</summary>
    private TimeSpan Left => IsRested ? Allowance : (Earned > Allowance ? Earned : Allowance) - _spent;

    private TimeSpan Earned => time.GetElapsedTime(_beganAt) * Share;

    /// <summary>Whether the next wait starts a new budget. Otherwise the time of a quiet day would add up to far more
    /// than <see cref="Allowance"/>.</summary>
    private bool IsRested => _spent == TimeSpan.Zero || Earned - _spent >= Allowance;

    /// <summary>Schedules requests that are sent together, and deducts their wait from the budget.</summary>
    /// <returns>The time to wait before sending them.</returns>
    public TimeSpan Reserve(IReadOnlyList<PushPart> parts, EndpointKnowledge knowledge)
    {
        var wait = TimeSpan.Zero;
        var cost = TimeSpan.Zero;
        foreach (var request in parts.Select(part => (ComposedRequest)part.Request))
        {
            if (request.Departure is not null) continue;
            var departure = knowledge.Reserve(request, MayWait);
            request.Departure = departure;
            if (departure.Wait > wait) wait = departure.Wait;
            if (request.Own?.WasRejected == false && departure.ProofWait > cost) cost = departure.ProofWait;
        }

        Spend(cost);
        return wait;
    }

    private void Spend(TimeSpan cost)
    {
        if (IsRested)
        {
            _beganAt = time.GetTimestamp();
            _spent = TimeSpan.Zero;
        }

        _spent += cost;
    }
}
