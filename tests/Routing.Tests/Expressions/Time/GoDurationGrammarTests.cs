using Weir.Routing.Expressions.Time;

namespace Weir.Routing.Tests.Expressions.Time;

public sealed class GoDurationGrammarTests
{
    [Theory]
    [InlineData("0", 0L, 0L)]
    [InlineData("-1m30.5s", -90_500_000_000L, -905_000_000L)]
    [InlineData("+.5us1ns", 501L, 5L)]
    [InlineData("1.h", 3_600_000_000_000L, 36_000_000_000L)]
    [InlineData("1s0", null, 10_000_000L)]
    [InlineData("3000000h", null, 108_000_000_000_000_000L)]
    [InlineData("300000000h", null, null)]
    [InlineData("99999999999999999999999999999999h", null, null)]
    [InlineData("1.2.3s", null, null)]
    [InlineData(".s", null, null)]
    [InlineData("1d", null, null)]
    [InlineData("10", null, null)]
    [InlineData("-", null, null)]
    public void Configurations_have_a_wider_range_and_a_coarser_step(string text, long? nanoseconds, long? ticks)
    {
        Assert.Equal(nanoseconds, GoDuration.ParseNanoseconds(text));
        Assert.Equal(ticks, GoDuration.TryParse(text, out var value, out _) ? value.Ticks : (long?)null);
    }

    [Fact]
    public void A_configuration_accepts_every_duration_of_Go()
    {
        string[] pieces = ["0", "1", "99999999999", ".", "-", "ns", "µs", "ms", "s", "m", "h", "d", " "];
        Fuzz.Run(3000, random =>
        {
            var text = Fuzz.Text(random, pieces, 5);

            var isValid = GoDuration.TryParse(text, out var value, out var problem);

            Assert.Equal(isValid, problem.Length == 0);
            if (GoDuration.ParseNanoseconds(text) is not { } nanoseconds) return;
            Assert.Equal((true, nanoseconds / 100), (isValid, value.Ticks));
        });
    }
}
