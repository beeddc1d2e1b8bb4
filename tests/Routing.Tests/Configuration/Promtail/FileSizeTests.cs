namespace Weir.Routing.Tests.Configuration.Promtail;

/// <summary>A small file cannot make the converter write a large one.</summary>
public sealed class FileSizeTests
{
    private const string Client = "clients: [{url: http://loki/loki/api/v1/push}]\n";

    [Fact]
    public void Aliases_of_aliases_are_counted_as_if_they_were_written_out()
    {
        var yaml = "a0: &a0 [x, x, x, x, x, x, x, x, x, x]\n" + string.Concat(Enumerable.Range(1, 9).Select(level =>
            $"a{level}: &a{level} [{string.Join(", ", Enumerable.Repeat($"*a{level - 1}", 10))}]\n"));

        var problem = Assert.Single(Converting.Problems(yaml));

        Assert.Equal("6:10: error: the file has more than 200000 values after expanding aliases", problem);
    }

    [Fact]
    public void Aliases_of_a_long_text_are_limited()
    {
        var yaml = $"a: &a {new string('x', 100_000)}\nb: [{string.Join(", ", Enumerable.Repeat("*a", 1000))}]";

        Assert.Contains("aliases expand to more", Assert.Single(Converting.Problems(yaml)), StringComparison.Ordinal);
    }

    [Fact]
    public void Aliases_count_towards_the_depth()
    {
        var yaml = "a0: &a0 x\n" + string.Concat(Enumerable.Range(1, 70).Select(n => $"a{n}: &a{n} [*a{n - 1}]\n"));

        Assert.Contains("nested more than 64", Assert.Single(Converting.Problems(yaml)), StringComparison.Ordinal);
    }

    [Fact]
    public void Lists_nested_without_end_are_refused()
    {
        var problem = Assert.Single(Converting.Problems("a: " + new string('[', 100_000)));

        Assert.Equal("1:68: error: the file is nested more than 64 levels deep", problem);
    }

    [Fact]
    public void Targets_times_labels_are_bounded()
    {
        var many = string.Join(", ", Enumerable.Range(0, 1000).Select(number => $"a{number}"));

        var problems = Converting.Problems(Client + "scrape_configs:\n- job_name: j\n"
            + $"  static_configs:\n  - targets: [{many}]\n    labels: {{{many.Replace(",", ": ,")}: }}\n");

        Assert.Contains("5:5: error: 1000 targets with 1000 labels each are too many "
            + "(one target is enough: it only needs to be localhost)", problems);
    }
}
