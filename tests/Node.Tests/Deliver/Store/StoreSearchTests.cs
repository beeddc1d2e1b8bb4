using System.Text;
using System.Text.Json;
using Weir.Node.Deliver.Store;
using Weir.Node.Deliver.Store.Search;
using Weir.Node.OperatingSystem.Http.Server;
using Weir.Protocol.Batches;
using Weir.Routing.Expressions.Entries;
using Weir.Routing.Expressions.Filters;

namespace Weir.Node.Tests.Deliver.Store;

public sealed class StoreSearchTests : IDisposable
{
    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("weir-search-");
    private readonly LabelSets _labels = new();
    private readonly LogStore _store;
    private readonly StoreSearch _search;

    public StoreSearchTests()
    {
        _store = new LogStore(Path.Combine(_folder.FullName, "store.db"), _labels);
        _search = new StoreSearch(_store, _labels);
        Push("fake", "web", (10, "error one"), (30, "info three"), (30, "error four"));
        Push("acme", "db", (20, "warn two"), (50, "error five"));
    }

    public void Dispose()
    {
        _store.Dispose();
        _folder.Delete(recursive: true);
    }

    [Theory]
    [InlineData("", null, 3, false, "error five, error four, info three")]
    [InlineData("", null, 3, true, "error one, warn two, info three")]
    [InlineData("error -four", null, 9, false, "error five, error one")]
    [InlineData("service=web level=error", null, 9, false, "error four, error one")]
    [InlineData("", "acme", 9, false, "error five, warn two")]
    public void The_nearest_lines_of_all_tenants_come_in_order(
        string filter, string? tenant, int limit, bool isForward, string expected) =>
        Assert.Equal(expected, Find(new LineQuery(LogFilter.Parse(filter), 0, 99, tenant), limit, isForward));

    [Fact]
    public void A_range_has_its_start_and_not_its_end() =>
        Assert.Equal("error four, info three, warn two", Find(new LineQuery(LogFilter.All, 20, 50)));

    [Fact]
    public void A_line_that_came_twice_is_one()
    {
        Push("acme", "db", (50, "error five"));

        Assert.Equal("error five", Find(new LineQuery(LogFilter.Parse("five"), 0, 99)));
    }

    [Fact]
    public void Lines_are_counted_by_level_bucket_and_label()
    {
        var counts = new LineCounts(0, 25, 3);

        _search.Count(new LineQuery(LogFilter.Parse("-two"), 0, 75), counts, default);

        Assert.Equal([1L, 1, 1], counts.Of(LineLevel.Error).ToArray());
        Assert.Equal([0L, 0, 0], counts.Of(LineLevel.Warn).ToArray());
        Assert.Equal(new LineTally(3, 2), counts.Labels[new Label("service_name", "web")]);
    }

    [Fact]
    public void Old_lines_expire()
    {
        _store.Maintenance.Expire(31);
        _store.Maintenance.Run();

        Assert.Equal("error five, warn two", Find(new LineQuery(LogFilter.All, 0, 99)));
        Assert.Equal(20, _search.Oldest);
    }

    [Fact]
    [Trait("Kind", "Slow")]
    public void Long_lines_are_cut_and_fill_an_answer_early()
    {
        var text = new string('x', 2 * NearestLines.LineBytesMax);
        Push("fake", "big", [.. Enumerable.Range(100, 200).Select(time => ((long)time, text))]);
        var lines = new NearestLines(1000, isForward: false);

        _search.Find(new LineQuery(LogFilter.All, 0, 999), lines, default);

        Assert.True(lines.IsFull);
        Assert.InRange(lines.Lines.Sum(line => line.Text.Length), NearestLines.BytesMax / 2, NearestLines.BytesMax);
        Assert.All(lines.Lines, (line, i) =>
            Assert.Equal((299L - i, text.Length / 2), (line.Timestamp, line.CutBytes)));
    }

    private string Find(LineQuery query, int limit = 99, bool isForward = false)
    {
        var lines = new NearestLines(limit, isForward);
        _search.Find(query, lines, default);
        return string.Join(", ", lines.Lines.Select(line => line.Text));
    }

    private void Push(string tenant, string app, params (long Time, string Line)[] entries)
    {
        var values = string.Join(',', entries.Select(one => $"[\"{one.Time}\",{JsonSerializer.Serialize(one.Line)}]"));
        _store.Add(tenant, new PushDecoder(_labels).DecodeJson(Encoding.UTF8.GetBytes(
            $$"""{"streams":[{"stream":{"app":"{{app}}"},"values":[{{values}}]}]}""")));
    }
}
