using System.Text;
using Weir.Protocol.Prometheus;

namespace Weir.Protocol.Tests.Prometheus;

public sealed class StartTimesTests
{
    private const string Page = """
        # TYPE requests counter
        requests_total{path="/a"} 5 # {trace="x"} 1
        requests_created{path="/a"} 1700000000.25
        requests_total{path="/b"} 7
        # TYPE wait histogram
        wait_bucket{le="1.0",path="/a"} 2
        wait_bucket{le="+Inf",path="/a"} 3
        wait_sum{path="/a"} 3.5
        wait_count{path="/a"} 3
        wait_created{path="/a"} 1700000001
        # TYPE size summary
        size{quantile="0.5"} 1
        size_count 2
        size_created NaN
        # TYPE "rpc.time" summary
        {"rpc.time_count"} 2
        {quantile="0.5","rpc.time"} 1
        {"rpc.time_created"} 1700000002
        {"rpc.time_sum"} 4
        # TYPE limits counter
        limits_total{le="x"} 6
        limits_created{le="x"} 1700000003
        # TYPE temperature_created gauge
        temperature_created 9
        # EOF

        """;

    [Fact]
    public void Samples_get_the_time_at_which_their_metric_began()
    {
        var sink = new Sink();
        var starts = new StartTimes(sink);

        var isRead = new PageReader().TryRead(
            Encoding.UTF8.GetBytes(Page), ExpositionFormat.OpenMetrics, new PageOptions(PageSink.Now), starts, out _);

        Assert.True(isRead && starts.End());
        Assert.Equal(
        [
            "requests_total{path=\"/a\"} 5 1700000000250 with exemplar", "requests_total{path=\"/b\"} 7 0",
            "wait_bucket{le=\"1.0\",path=\"/a\"} 2 1700000001000",
            "wait_bucket{le=\"+Inf\",path=\"/a\"} 3 1700000001000",
            "wait_sum{path=\"/a\"} 3.5 1700000001000", "wait_count{path=\"/a\"} 3 1700000001000",
            "size{quantile=\"0.5\"} 1 0", "size_count 2 0", "{\"rpc.time_count\"} 2 1700000002000",
            "{quantile=\"0.5\",\"rpc.time\"} 1 1700000002000", "{\"rpc.time_sum\"} 4 1700000002000",
            "limits_total{le=\"x\"} 6 1700000003000", "temperature_created 9 0",
        ], sink.Found);
    }

    private sealed class Sink : ISampleSink
    {
        public List<string> Found { get; } = [];

        public bool Add(in ExposedSample sample)
        {
            var exemplar = sample.Wire.IsEmpty ? "" : " with exemplar";
            Found.Add(FormattableString.Invariant(
                $"{Encoding.UTF8.GetString(sample.Series)} {sample.Value} {sample.Start}{exemplar}"));
            return true;
        }
    }
}
