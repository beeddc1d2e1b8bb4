using Weir.Node.Collect.Sources.Files;

namespace Weir.Node.Tests.Collect.Sources.Files;

/// <summary>Paths and exclusions whose file names have wildcard characters.</summary>
public sealed class LiteralPathTests
{
    [Theory]
    [InlineData(true, "*.log", "a[1].log", "a1.log b[.log c2.log c{2}.log")]
    [InlineData(true, "*.log", "c{2}.log", "a1.log a[1].log b[.log c2.log")]
    [InlineData(true, "*.log", "b[.log", "a1.log a[1].log c2.log c{2}.log")]
    [InlineData(true, "a*.log", "a[12].log", "a[1].log")]
    [InlineData(true, "a[1].log", "", "a[1].log")]
    [InlineData(true, "c{2}.log", "", "c{2}.log")]
    [InlineData(true, "b[.log", "", "b[.log")]
    [InlineData(true, "a[12].log", "", "a1.log")]
    [InlineData(false, "a[1].log", "", "a1.log")]
    [InlineData(false, "*.log", "a[1].log", "b[.log c2.log c{2}.log")]
    public async Task Promtail_takes_an_existing_name_literally_and_Alloy_as_a_glob(
        bool isPromtail, string path, string excluded, string expected)
    {
        await using var files = new FileSourceFixture();
        files.Options = files.Options with
        {
            FileMatch = new FileMatchOptions { Enabled = true },
            LegacyPositionsFile = isPromtail ? files.PathOf("positions.yaml") : "",
        };
        foreach (var name in (string[])["a1.log", "a[1].log", "b[.log", "c2.log", "c{2}.log"])
            files.Write(name, $"{name}\n");

        var exclusion = excluded.Length > 0 ? files.PathOf(excluded) : "";
        await files.StartAsync([FileSourceFixture.Target(files.PathOf(path), ("__path_exclude__", exclusion))]);
        await files.Receiver.UntilCountAsync(expected.Split(' ').Length);

        Assert.Equal(expected, string.Join(' ', files.States.Select(state => Path.GetFileName(state.Path))));
        Assert.Equal(expected, string.Join(' ', files.Receiver.Texts.Order(StringComparer.Ordinal)));
    }

    [Fact]
    public async Task A_stray_file_with_the_name_of_a_star_pattern_neither_hides_nor_exposes_others()
    {
        await using var files = new FileSourceFixture();
        files.Options = files.Options with
        {
            FileMatch = new FileMatchOptions { Enabled = true },
            LegacyPositionsFile = files.PathOf("positions.yaml"),
        };
        foreach (var name in (string[])["*.log", "a.log", "b*.log", "b1.log"]) files.Write(name, $"{name}\n");

        await files.StartAsync(
            [FileSourceFixture.Target(files.PathOf("*.log"), ("__path_exclude__", files.PathOf("b*.log")))]);
        await files.Receiver.UntilCountAsync(2);

        Assert.Equal(["*.log", "a.log"], files.States.Select(state => Path.GetFileName(state.Path)));
    }
}
