using Weir.Support;

namespace Weir.Routing.Tests.Expressions.Examples;

public sealed class ExampleTableTests
{
    private static readonly string Folder =
        Path.Combine(Repository.Root, "tests", "Routing.Tests", "Expressions", "Examples");

    [Theory]
    [InlineData("states", 100)]
    [InlineData("mentions", 100)]
    [InlineData("apart", 40)]
    [InlineData("together", 40)]
    [Trait("Kind", "Slow")]
    public void Exactly_the_listed_rows_are_wrong(string side, int rowsMin)
    {
        var listed = File.ReadLines(Path.Combine(Folder, "wrong.txt"))
            .Where(line => line.StartsWith(side, StringComparison.Ordinal)).ToList();

        var rows = ExampleTable.Judge(File.ReadAllText(Path.Combine(Folder, "examples.txt")))
            .Where(row => row.Side == side).ToList();

        var wrong = rows.Where(row => !row.IsRight).Select(row => $"{side} {row.Name}").ToList();
        Assert.True(rows.Count >= rowsMin);
        Assert.All(wrong, row => Assert.True(listed.Contains(row), $"this row was right: {row}"));
        Assert.All(listed, row => Assert.True(wrong.Contains(row), $"remove this row from wrong.txt: {row}"));
    }
}
