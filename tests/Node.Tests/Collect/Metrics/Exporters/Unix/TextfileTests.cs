using Weir.Node.Collect.Metrics.Exporters.Unix;

namespace Weir.Node.Tests.Collect.Metrics.Exporters.Unix;

public sealed class TextfileTests : IDisposable
{
    private readonly HostTree _host = new();

    public void Dispose() => _host.Dispose();

    [Fact]
    public async Task Files_of_several_folders_are_joined_by_family()
    {
        _host
            .With("text/a/disk.prom",
                "# HELP smart_hours Hours.\n# TYPE smart_hours counter\nsmart_hours{disk=\"a\"} 5")
            .With("text/b/disk.prom", "# TYPE smart_hours counter\nsmart_hours {disk=\"b\"} 7 \nother +Inf\n\n")
            .With("text/b/notes.txt", "nothing of ours");

        var page = await ReadAsync($"{_host.Root}/text/*");

        Assert.Equal(
            ["smart_hours{disk=\"a\"} 5", "smart_hours {disk=\"b\"} 7", "other +Inf", "node_textfile_scrape_error 0"],
            Without("mtime", page));
        Assert.Contains($"node_textfile_mtime_seconds{{file=\"{_host.Root}/text/a/disk.prom\"}} ", page,
            StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("size 12 1234567890\n")]
    [InlineData("size\n")]
    [InlineData("size{disk=a} 1\n")]
    [InlineData("size{disk=\"a} 1\n")]
    [InlineData("size{disk=\"a\" x=\"b\"} 1\n")]
    [InlineData("1size 1\n")]
    [InlineData("size{disk=\"a\"} many\n")]
    public async Task A_file_with_a_mistake_is_left_out_whole(string text)
    {
        _host.With("text/bad.prom", $"fine 1\n{text}").With("text/good.prom", "good 2\n");

        var textfile = new TextfileOptions { Directory = $"{_host.Root}/text" };
        var options = _host.Options("textfile") with { Textfile = textfile };
        var exporter = CollectorCatalog.Open(options, TimeProvider.System);

        var page = await HostTree.ReadAsync(exporter);

        Assert.Equal(["good 2", "node_textfile_scrape_error 1"], Without("mtime", page));
        Assert.StartsWith($"{_host.Root}/text/bad.prom ", exporter.Problems["textfile"], StringComparison.Ordinal);
    }

    [Fact]
    public async Task Samples_of_a_histogram_stay_under_its_head()
    {
        _host.With("text/h.prom",
            "# TYPE wait histogram\nwait_bucket{le=\"+Inf\"} 2\nwait_sum 3\nwait_count 2\n"
            + "# TYPE n_count gauge\nn_count 1\n");
        var textfile = new TextfileOptions { Directory = $"{_host.Root}/text" };
        var options = _host.Options("textfile") with { Textfile = textfile };

        var page = await HostTree.ReadAllAsync(CollectorCatalog.Open(options, TimeProvider.System));

        Assert.StartsWith(
            $"""
            # HELP wait Metric read from {_host.Root}/text/h.prom
            # TYPE wait histogram
            wait_bucket
            """, page, StringComparison.Ordinal);
        Assert.Contains("wait_count 2\n# HELP n_count ", page, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_missing_folder_is_an_error_and_no_folder_is_none()
    {
        Assert.Equal(["node_textfile_scrape_error 1"], Without("mtime", await ReadAsync($"{_host.Root}/none")));
        Assert.Equal(["node_textfile_scrape_error 0"], Without("mtime", await ReadAsync("")));
    }

    private static IEnumerable<string> Without(string word, string page) =>
        page.Split('\n', StringSplitOptions.RemoveEmptyEntries).Where(line =>
            !line.Contains(word, StringComparison.Ordinal) && !line.Contains("collector", StringComparison.Ordinal));

    private Task<string> ReadAsync(string directory) => HostTree.ReadAsync(
        _host.Options("textfile") with { Textfile = new TextfileOptions { Directory = directory } });
}
