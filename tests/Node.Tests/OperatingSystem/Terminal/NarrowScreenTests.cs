using Weir.Node.OperatingSystem.Terminal;

namespace Weir.Node.Tests.OperatingSystem.Terminal;

public sealed class NarrowScreenTests
{
    [Theory]
    [InlineData(0, 0, 80, 24)]
    [InlineData(-1, -1, 80, 24)]
    [InlineData(1, 1, 20, 6)]
    [InlineData(132, 50, 132, 50)]
    public void A_terminal_without_a_size_gets_the_usual_one(int columns, int rows, int width, int height) =>
        Assert.Equal((width, height), Screen.ChooseSize(columns, rows));

    [Fact]
    public void Words_stay_whole_behind_a_long_prefix()
    {
        for (var width = 20; width <= 60; width++)
        {
            using var output = new StringWriter();

            new Screen(output, width, HasColour: false)
                .WriteWrapped("new settings on web-1", prefix: "  2026-01-31 08:00:00Z  ");

            var words = output.ToString().Split([' ', '\n'], StringSplitOptions.RemoveEmptyEntries);
            Assert.Equal("2026-01-31 08:00:00Z new settings on web-1", string.Join(' ', words));
        }
    }

    [Theory]
    [InlineData(-4)]
    [InlineData(0)]
    [InlineData(1)]
    public void Wrapping_without_room_ends_and_loses_nothing(int width) =>
        Assert.Equal("run`weirtop`", string.Concat(ProblemText.Wrap("run `weir top`", width).Take(100)));
}
