namespace Weir.Routing.Delivery.Pushing.Backends.Prometheus;

/// <summary>Limits the samples that a lane sends again only to learn which of them were stored. It is a token bucket
/// that new samples fill.</summary>
internal sealed class ResendBudget
{
    /// <summary>Resent samples per new sample, which is the extra traffic in the long run.</summary>
    private const double Share = 0.05;

    /// <summary>The budget at the start, which is enough for the first searches of a small lane.</summary>
    private const double InitialSamples = 1000;

    private const double SamplesMax = 100_000;

    /// <summary>The samples that may still be resent. It is negative after a search that cost more than was
    /// left.</summary>
    public double Samples { get; private set; } = InitialSamples;

    public void Earn(int newSamples) => Samples = Math.Min(Samples + newSamples * Share, SamplesMax);

    public void Spend(int samples) => Samples -= samples;
}
