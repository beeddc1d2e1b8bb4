using Weir.Node.Fleet.Cluster.Commands;
using Weir.Node.Operate.Requests;
using Weir.Node.OperatingSystem.Terminal;

namespace Weir.Node.Tests.OperatingSystem.Terminal;

public sealed class DurationFlagTests
{
    [Theory]
    [InlineData("7d", 168)]
    [InlineData("1d12h", 36)]
    [InlineData("1.5d", 36)]
    [InlineData("2w", 336)]
    [InlineData("1h60m", 2)]
    public void Flags_take_days_beside_the_units_of_Go(string text, int hours)
    {
        var now = DateTimeOffset.UnixEpoch.AddYears(50);

        Assert.True(SinceParameter.TryRead(text, now, out var since));
        Assert.Equal(now.AddHours(-hours), since);
        Assert.Equal(TimeSpan.FromHours(hours), ClusterTokenCommands.LifeOf(text));
    }

    [Theory]
    [InlineData("")]
    [InlineData("7")]
    [InlineData("d")]
    [InlineData("99999999999999d")]
    public void Other_text_is_rejected(string text) => Assert.False(DurationFlag.TryParse(text, out _, out _));
}
