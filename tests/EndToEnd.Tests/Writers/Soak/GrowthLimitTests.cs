namespace Weir.EndToEnd.Tests.Writers.Soak;

public sealed class GrowthLimitTests
{
    [Fact]
    public void Steady_growth_fails_also_under_a_sawtooth_or_before_a_final_drop()
    {
        Assert.False(LevelsOff(round => 1000 + round / 5));
        Assert.False(LevelsOff(round => 1000 + round / 5 + round % 60 * 10));
        Assert.False(LevelsOff(round => round < 850 ? 1000 + round : 0));
    }

    [Fact]
    public void A_plateau_a_sawtooth_and_a_spike_pass()
    {
        Assert.True(LevelsOff(round => Math.Min(round * 10, 1000)));
        Assert.True(LevelsOff(round => 1000 + round % 60 * 10));
        Assert.True(LevelsOff(round => round < 850 ? 1000 : 9000));
    }

    [Fact]
    public void Retention_explains_only_its_own_rate()
    {
        Assert.True(LevelsOff(round => 1000 + round * 4, retained: 4));
        Assert.False(LevelsOff(round => 1_000_000 + round * 5, retained: 4));
    }

    private static bool LevelsOff(Func<long, long> value, long retained = 0) => new GrowthLimit(10, retained)
        .Judge([.. Enumerable.Range(0, 90).Select(i => (i * 10L, value(i * 10L)))]).LevelsOff;
}
