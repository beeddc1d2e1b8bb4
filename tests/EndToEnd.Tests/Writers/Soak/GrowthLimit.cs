namespace Weir.EndToEnd.Tests.Writers.Soak;

/// <summary>Judges whether a series levels off, by the medians of its first and last third.</summary>
/// <param name="Noise">The tolerated difference, in addition to <see cref="NoiseShare"/> of the first median.</param>
/// <param name="RetainedPerRound">The growth that retention beyond the end of the test explains. It replaces
/// the noise margin, which could hide a leak of the same size.</param>
internal sealed record GrowthLimit(long Noise, long RetainedPerRound = 0)
{
    private const double NoiseShare = 0.05;

    /// <param name="samples">At least three, in order, without the warm-up.</param>
    public (bool LevelsOff, string Text) Judge(IReadOnlyList<(long Round, long Value)> samples)
    {
        var third = samples.Count / 3;
        var (first, last) = (GetMedian(samples.Take(third)), GetMedian(samples.TakeLast(third)));
        var (growth, rounds) = (last.Value - first.Value, last.Round - first.Round);
        var (allowed, reason) = RetainedPerRound > 0
            ? (rounds * RetainedPerRound, "retention")
            : (Noise + (long)(first.Value * NoiseShare), "noise");
        return (growth <= allowed,
            $"{first.Value} to {last.Value} in {rounds} rounds: growth {growth}, allowed {allowed} for {reason}");
    }

    private static (long Round, long Value) GetMedian(IEnumerable<(long Round, long Value)> samples)
    {
        var all = samples.ToList();
        return (all[all.Count / 2].Round, all.Select(sample => sample.Value).Order().ElementAt(all.Count / 2));
    }
}
