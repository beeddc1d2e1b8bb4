namespace Weir.Routing.Delivery.Writers.Backends.Loki.Composing;

/// <summary>The time that one lane may spend on proof: it may prolong a catch-up by 30 s or double it, whichever is
/// more. Both limits have a margin, because a cost is known only afterwards.</summary>
internal sealed class ProofBudget(TimeProvider time)
{
    /// <summary>Of the time since the catch-up began.</summary>
    private const double Share = 0.45;

    private static readonly TimeSpan Allowance = TimeSpan.FromSeconds(25);

    private long _beganAt;
    private TimeSpan _spent;

    /// <summary>Negative after a proof that cost more than was left.</summary>
    public TimeSpan Left => IsRested ? Allowance : (Earned > Allowance ? Earned : Allowance) - _spent;

    private TimeSpan Earned => time.GetElapsedTime(_beganAt) * Share;

    /// <summary>The next proof begins a new catch-up, so a quiet day earns no more than the allowance.</summary>
    private bool IsRested => _spent == TimeSpan.Zero || Earned - _spent >= Allowance;

    public void Spend(TimeSpan cost)
    {
        if (IsRested)
        {
            _beganAt = time.GetTimestamp();
            _spent = TimeSpan.Zero;
        }

        _spent += cost;
    }
}
