using Weir.Support;

namespace Weir.Node.Tests.Reference;

/// <summary>Each argument that has an effect is set by a test of behaviour. <see cref="ArgumentListing"/> has the rule.
/// </summary>
public sealed class ArgumentTests
{
    private const string OpenFile = "tests/Node.Tests/Reference/untested-arguments.txt";

    private const string Rig = """
        class Rig { string Text(string body) => $"loki.source.file \"t\" {{ {body} }}"; }
        """;

    [Fact]
    public void A_test_of_behaviour_sets_each_argument_that_is_not_listed_as_open()
    {
        var untested = new ArgumentListing(TestFile.FindAll()).Rows
            .Where(row => row.Classes.Count == 0).Select(row => row.Line).ToList();
        var open = File.ReadLines(Path.Combine(Repository.Root, OpenFile))
            .Where(line => line.Length > 0 && line[0] != '#').ToList();

        var wrong = untested.Except(open).Select(line =>
            $"write a test from configuration text to an effect for {line}")
            .Concat(open.Except(untested).Select(line => $"remove from {OpenFile}: {line}")).ToList();

        Assert.True(wrong.Count == 0, string.Join('\n', wrong));
    }

    [Theory]
    [InlineData("""Run("loki.source.file \"t\" { tail_from_end = true }");""", "loki.source.file: tail_from_end")]
    [InlineData("""Rig.Run("tail_from_end = true");""", "loki.source.file: tail_from_end")]
    [InlineData("""Rig.Run($"decompression {{ format = {x} }}");""", "loki.source.file: decompression > format")]
    [InlineData("""Run("loki.process \"t\" { stage.luhn { min_length = 9 } }");""", "stage.luhn: min_length")]
    [InlineData("""Run("loki.write \"t\" { endpoint { basic_auth { username = \"u\" } } }");""",
        "shared BasicAuthOptions: username")]
    [InlineData("""Run("tail_from_end = true");""", "")]
    [InlineData("""Rig.Run("tail_from_end = false");""", "")]
    [InlineData("""Rig.Run("format = \"gz\"");""", "")]
    [InlineData("""Rig.Run("file_watch { tail_from_end = true }");""", "")]
    [InlineData("""Rig.Run("x = [{ tail_from_end = true }]");""", "")]
    [InlineData("""Rig.Run(); // "tail_from_end = true";""", "")]
    [InlineData("""Assert.Single(Rig.Load("tail_from_end = true").Diagnostics);""", "")]
    public void An_argument_counts_as_set_in_its_own_block_of_a_component_that_runs(string code, string expected)
    {
        var file =
            TestFile.Parse("T", $"    [Fact]\n    void Test() {{ {code}\n}}", new[] { Rig }.ToLookup(_ => "Rig"));

        var set = new ArgumentListing([file]).Rows.Where(row => row.Classes.Count > 0).Select(row => row.Line);

        Assert.Equal(expected, string.Join(", ", set));
    }
}
