namespace Weir.EndToEnd.Tests.Releases.Behaviour;

public sealed class IntendedDifferencesTests
{
    [Theory]
    [InlineData("  other file/exit = new", "old", 0)]
    [InlineData("  other file/exit = new", "new", 1)]
    [InlineData("  plain file/* = new", "new", 0)]
    [InlineData("  plain file/* = new", "old", 1)]
    [InlineData("  plain file/* = new", "third", 1)]
    [InlineData("  plain tcp/* = new", "old", 1)]
    public void A_row_allows_only_its_own_value(string row, string current, int differences)
    {
        var intended = new IntendedDifferences(["A reason.", row]);

        Assert.Equal(differences, intended.FindOthers("plain", Observe("old"), Observe(current)).Count);
    }

    [Fact]
    public void A_row_needs_a_reason() =>
        Assert.Throws<FormatException>(() => new IntendedDifferences(["A reason.", "", "  plain file/exit = new"]));

    [Fact]
    public void Every_row_names_a_scenario() =>
        Assert.Empty(IntendedDifferences.Read().Scenarios.Except(BehaviourTests.Scenarios.Keys));

    private static Dictionary<string, string> Observe(string value) => new() { ["file/exit"] = value };
}
