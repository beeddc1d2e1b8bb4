using Weir.Node.Tests.Application.Wiring;

namespace Weir.Node.Tests.Collect.Metrics;

/// <summary>A metric of <c>stage.metrics</c> that several components define.</summary>
public sealed class SharedMetricTests
{
    [Theory]
    [InlineData("b")]
    [InlineData("renamed")]
    public async Task A_reload_changes_the_type_in_all_components(string second)
    {
        await using var graph = new ConfiguredGraph();
        await graph.LoadAsync(Define("a", "gauge") + Define("b", "gauge"));

        await graph.LoadAsync(Define("a", "counter") + Define(second, "counter"));

        Assert.Equal(["# TYPE loki_process_custom_queue counter"], ListTypes(graph));
        Assert.All(graph.Ids, id => Assert.Empty(graph[id].Health.Faults));
    }

    [Theory]
    [InlineData("b")]
    [InlineData("renamed")]
    public async Task A_reload_that_leaves_two_types_is_rejected_and_changes_nothing(string second)
    {
        await using var graph = new ConfiguredGraph();
        await graph.LoadAsync(Define("a", "gauge") + Define("b", "gauge"));

        var errors = await graph.TryLoadAsync(Define("a", "gauge") + Define(second, "counter"));

        Assert.Contains("loki_process_custom_queue", errors);
        Assert.Equal(["# TYPE loki_process_custom_queue gauge"], ListTypes(graph));
    }

    private static IEnumerable<string> ListTypes(ConfiguredGraph graph) => graph.Metrics.Render().Split('\n')
        .Where(line => line.StartsWith("# TYPE loki_process_custom_", StringComparison.Ordinal));

    private static string Define(string label, string type) => $$"""
        loki.process "{{label}}" {
          forward_to = []
          stage.match {
            selector = "{job=\"j\"}"
            stage.metrics {
              metric.{{type}} {
                name   = "queue"
                action = "add"
              }
            }
          }
        }

        """;
}
