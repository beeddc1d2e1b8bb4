using Weir.Node.OperatingSystem.Terminal;

namespace Weir.Node.Tests.OperatingSystem.Terminal;

public sealed class TextTableTests
{
    [Fact]
    public void Piped_it_has_everything_and_no_colour()
    {
        var error = new string('x', 300);

        var text = Print(width: null, hasColour: false, Lanes(error));

        Assert.DoesNotContain('\e', text);
        Assert.Contains(error, text, StringComparison.Ordinal);
        Assert.StartsWith("lane  ", text, StringComparison.Ordinal);
        Assert.Contains("partition", text, StringComparison.Ordinal);
    }

    [Fact]
    public void On_a_narrow_terminal_long_cells_lose_their_middle_and_columns_are_left_out_by_rank()
    {
        var text = Print(width: 45, hasColour: false, Lanes("Connection refused (very-long-host.example.com:3100)"));

        Assert.Matches(@"(?m)^b4e77998d0d0abbf .*Conn\w*.*….*100\)$", text);
        Assert.Contains("too narrow for: partition", text, StringComparison.Ordinal);
    }

    [Fact]
    public void No_line_is_wider_than_the_terminal()
    {
        var seed = Environment.TickCount;
        var random = new Random(seed);
        for (var round = 0; round < 300; round++)
        {
            var width = random.Next(20, 200);
            var columns = Enumerable.Range(0, random.Next(1, 14)).Select(i => new Column(new string('h', 1 + i))
            {
                IsWhole = random.Next(4) == 0, LeftOut = random.Next(3),
            }).ToArray();
            var table = new TextTable(columns);
            for (var row = random.Next(5); row > 0; row--)
                table.Add([.. columns.Select(_ => new Cell(new string('c', random.Next(60)), Tone.Bad))]);
            using var output = new StringWriter();

            table.Print(new Screen(output, width, HasColour: false));

            Assert.All(output.ToString().Split('\n'), line => Assert.True(
                line.Length <= width, $"seed {seed}: {line.Length} of {width}: {line}"));
        }
    }

    [Fact]
    public void What_is_wrong_is_red_on_a_terminal_and_columns_without_content_are_not_shown()
    {
        var text = Print(width: 120, hasColour: true, Lanes("refused"));

        Assert.Contains("\e[31mrefused\e[0m\n", text, StringComparison.Ordinal);
        Assert.StartsWith("\e[1mlane\e[0m ", text, StringComparison.Ordinal);
        Assert.DoesNotContain("tenant", text, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("xterm", null, true)]
    [InlineData("xterm", "", true)]
    [InlineData("xterm", "1", false)]
    [InlineData("dumb", null, false)]
    [InlineData(null, null, false)]
    public void Colour_is_a_wish_of_the_environment(string? term, string? noColor, bool expected) => Assert.Equal(
        expected, Screen.MayColour(name => name == "TERM" ? term : name == "NO_COLOR" ? noColor : null));

    [Theory]
    [InlineData("abcdefgh", 8, "abcdefgh")]
    [InlineData("abcdefghi", 8, "abcd…ghi")]
    [InlineData("123", 2, "…")]
    [InlineData("ab😀cdefgh", 6, "ab…gh")]
    [InlineData("abc", 0, "")]
    public void A_long_text_loses_its_middle(string text, int width, string expected) =>
        Assert.Equal(expected, TextTable.Shorten(text, width));

    private static TextTable Lanes(string error)
    {
        var table = new TextTable(
            new Column("lane") { IsWhole = true }, "endpoint", "tenant", new Column("partition") { LeftOut = 1 },
            "last error");
        table.Add("b4e77998d0d0abbf", "very-long-host.example.com:3100", "", "0", new Cell(error, Tone.Bad));
        return table;
    }

    private static string Print(int? width, bool hasColour, TextTable table)
    {
        using var output = new StringWriter();
        table.Print(new Screen(output, width, hasColour));
        return output.ToString();
    }
}
