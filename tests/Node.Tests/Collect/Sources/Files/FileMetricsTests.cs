using Weir.Node.Collect.Sources.Files.Tailing;
using Weir.Routing.Foundation.Metrics;
using Weir.Support;

namespace Weir.Node.Tests.Collect.Sources.Files;

public sealed class FileMetricsTests
{
    private readonly MetricRegistry _registry = new();

    [Fact]
    public void Each_path_shows_all_of_its_series_until_it_is_forgotten()
    {
        var metrics = new FileMetrics(_registry, "a");
        var rotated = metrics.For("/rotated.log");
        metrics.For("/quiet.log");
        new FileMetrics(_registry, "b").For("/other.log").AddZeroBytes(3);

        rotated.Rotations.Increment();
        var before = _registry.Render().Split('\n');
        metrics.Forget("/rotated.log");

        Assert.Contains("weir_source_file_rotations_total{component_id=\"a\",path=\"/rotated.log\"} 1", before);
        Assert.Contains("weir_source_file_zero_bytes_total{component_id=\"b\",path=\"/other.log\"} 3", before);
        Assert.Equal(12, before.Count(line => line.EndsWith("\"/quiet.log\"} 0", StringComparison.Ordinal)));
        Assert.DoesNotContain("/rotated.log", _registry.Render(), StringComparison.Ordinal);
        Assert.Equal(0, metrics.For("/rotated.log").Rotations.Value);
    }

    [Fact]
    public void The_series_of_a_path_take_less_than_600_bytes()
    {
        var metrics = new FileMetrics(_registry, "a");

        var bytes = Allocations.CountBytes(() =>
        {
            metrics.For("/a.log");
            metrics.Forget("/a.log");
        });

        Assert.InRange(bytes, 1, 600);
    }
}
