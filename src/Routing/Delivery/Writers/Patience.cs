namespace Weir.Routing.Delivery.Writers;

/// <summary>How often and how long a push may get the same 500 before it counts as <see cref="Verdict.Stuck"/>.
/// </summary>
internal readonly record struct Patience(int Attempts, TimeSpan Time)
{
    /// <summary>Longer than an ingester takes to restart: meanwhile some streams fail and others do not.</summary>
    public static readonly Patience Usual = new(4, TimeSpan.FromMinutes(1));

    public static readonly Patience None = new(1, TimeSpan.Zero);

    public static readonly Patience Endless = new(int.MaxValue, TimeSpan.Zero);

    /// <summary>The caller only wants to know whether the entries get a 500.</summary>
    public bool IsProbe => Attempts == 1;

    /// <summary>Of earlier attempts with the same entries: backoff and retry limit go on from there.</summary>
    public int Failures { get; init; }

    /// <summary>After this no attempt is repeated, because entries of the push are too old; null: never.</summary>
    public DateTimeOffset? AgesAt { get; init; }
}
