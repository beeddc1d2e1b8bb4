using System.Text;
using Weir.Protocol.Prometheus;
using Weir.Protocol.Tests.Prometheus.Proto;

namespace Weir.Protocol.Tests.Prometheus;

public sealed class ClassicHistogramsTests
{
    private const string Page = """
        # TYPE wait histogram
        wait_bucket{path="/a",le="0.5"} 2
        wait_bucket{path="/a",le="1"} 5
        wait_bucket{path="/a",le="+Inf"} 6
        wait_sum{path="/a"} 3.5
        wait_count{path="/a"} 6
        wait_bucket{le="+Inf"} 1
        wait_sum 9
        wait_count 1
        # TYPE up gauge
        up 1

        """;

    [Fact]
    public void The_series_of_a_histogram_become_one_with_its_bounds()
    {
        var found = Read(keepsClassic: false);

        Assert.Equal(["wait{path=\"/a\"}", "wait", "up"], found.Select(sample => sample.Series));
        var first = Assert.Single(TimeSeries.Parser.ParseFrom(found[0].Wire).Histograms);
        Assert.Equal((6ul, 3.5, -53, PageSink.Now), (first.CountInt, first.Sum, first.Schema, first.Timestamp));
        Assert.Equal([0.5, 1], first.CustomValues);
        Assert.Equal(3u, Assert.Single(first.PositiveSpans).Length);
        Assert.Equal([2, 1, -2], first.PositiveDeltas); // 2, 3 and 1, each as the difference to the one before
    }

    [Fact]
    public void They_are_kept_beside_it_where_that_is_wanted() =>
        Assert.Equal(8 + 2 + 1, Read(keepsClassic: true).Count);

    [Fact]
    public void Without_a_bucket_for_all_the_count_says_how_many_there_are()
    {
        var found = Read(keepsClassic: false, "# TYPE a histogram\na_bucket{le=\"1\"} 2\na_count 5\n");

        var histogram = Assert.Single(TimeSeries.Parser.ParseFrom(Assert.Single(found).Wire).Histograms);
        Assert.Equal(5ul, histogram.CountInt);
        Assert.Equal([2, 1], histogram.PositiveDeltas);
    }

    private static List<(string Series, byte[] Wire)> Read(bool keepsClassic, string page = Page)
    {
        var sink = new Sink();
        var histograms = new ClassicHistograms(sink, keepsClassic);
        var isRead = new PageReader().TryRead(
            Encoding.UTF8.GetBytes(page), ExpositionFormat.Text, new PageOptions(PageSink.Now), histograms, out _);
        Assert.True(isRead && histograms.End());
        return sink.Found;
    }

    private sealed class Sink : ISampleSink
    {
        public List<(string Series, byte[] Wire)> Found { get; } = [];

        public bool Add(in ExposedSample sample)
        {
            Found.Add((Encoding.UTF8.GetString(sample.Series), sample.Wire.ToArray()));
            return true;
        }
    }
}
