using Weir.Node.Application.Settings;
using Weir.Node.OperatingSystem.LocalService;
using Weir.Routing.Configuration.Diagnostics;

namespace Weir.Node.Tests.Application.Settings;

public sealed class EnvironmentFileTests
{
    [Theory]
    [InlineData("A=1\n\nexport B=plum7", 3, true)]
    [InlineData("export B=\"plum7\nplum7=1\"\nA=1", 1, true)]
    [InlineData("A='1\n2'\r\n  LOKI-PASSWORD=plum7\r\n", 3, true)]
    [InlineData("1B=plum7\nA=1", 1, true)]
    [InlineData("\uFEFFB=plum7\nA=1", 1, true)]
    [InlineData("B: plum7\nA=1", 1, false)]
    public void A_line_that_systemd_ignores_is_reported_and_not_shown(string text, int line, bool isError)
    {
        var finding = Assert.Single(EnvironmentFileCheck.Examine("file", text));

        Assert.Equal((line, isError), (finding.Place.Line, finding.Severity == DiagnosticSeverity.Error));
        Assert.DoesNotContain("plum7", DiagnosticRenderer.Render(finding), StringComparison.Ordinal);
        Assert.Equal("A", Assert.Single(UnitText.ReadEnvironment(text)).Key);
    }

    [Theory]
    [InlineData("A=\"1\nB=2\n", "1 UnclosedQuote")]
    [InlineData("A=\"1\nB=\"2\"\n", "1 UnclosedQuote")]
    [InlineData("A=1 # live", "1 CommentInValue")]
    [InlineData("A='1' # live", "1 CommentInValue")]
    [InlineData("A=1\nA=2", "2 RepeatedName")]
    public void A_line_that_systemd_reads_differently_than_intended_is_found(string text, string expected)
    {
        var line = Assert.Single(UnitText.FindSuspectLines(text));

        Assert.Equal(expected, $"{line.Number} {line.Mistake}");
    }

    [Theory]
    [InlineData("A=#1#\nB=\"1 # 2\"\nC=it's\n")]
    [InlineData("# export A=1\n  ; export B=2\n\r\n \t\n")]
    [InlineData("A = 1\nexport=2\n_b=\n")]
    [InlineData("A=\"1\nexport B=2\"\nC=1 \\\n--flag=2\n")]
    public void Comments_and_values_of_several_lines_are_valid(string text) =>
        Assert.Empty(EnvironmentFileCheck.Examine("file", text));

    [Fact]
    public void No_quoted_value_hides_or_causes_a_finding()
    {
        for (var seed = 0; seed < 500; seed++)
        {
            var value = new string(new Random(seed).GetItems<char>("a =#'\"\\\n", 20));
            var text = UnitText.WriteEnvironment([KeyValuePair.Create("A", value)]) + "export B=1";

            var lines = EnvironmentFileCheck.Examine("file", text).Select(finding => finding.Place.Line);

            Assert.True(lines.SequenceEqual([text.Split('\n').Length]), $"seed {seed}");
        }
    }
}
