using Weir.Node.Tests.Application.Wiring;
using Weir.Routing.Foundation.Faults;

namespace Weir.Node.Tests.Collect.Discovery;

/// <summary>The level of <c>discovery.all_dropped</c> depends on the sources that are left without targets.</summary>
public sealed class DroppedTargetsTests
{
    private const string Filter = """
        discovery.relabel "none" {
          targets = [{__address__ = "127.0.0.1:1", __path__ = "/nowhere/a.log"}]
          rule {
            action        = "keep"
            source_labels = ["annotated"]
            regex         = "true"
          }
        }

        """;

    private const string Scrape = """
        prometheus.scrape "pods" {
          targets    = discovery.relabel.none.output
          forward_to = []
        }

        """;

    private const string Logs = """
        local.file_match "pods" { path_targets = discovery.relabel.none.output }
        loki.source.file "pods" {
          targets    = local.file_match.pods.targets
          forward_to = []
        }

        """;

    [Fact]
    public async Task It_is_a_note_for_scrapes_and_a_warning_while_a_log_source_uses_the_targets_too()
    {
        await using var graph = new ConfiguredGraph();
        await graph.LoadAsync(Filter + Scrape);
        await ExpectAsync(graph, FaultLevel.Note);

        await graph.LoadAsync(Filter + Scrape + Logs);
        await ExpectAsync(graph, FaultLevel.Warning);

        await graph.LoadAsync(Filter + Scrape);
        await ExpectAsync(graph, FaultLevel.Note);
    }

    [Fact]
    public async Task It_is_a_warning_for_a_log_source_from_the_start()
    {
        await using var graph = new ConfiguredGraph();
        await graph.LoadAsync(Filter + Logs);

        await ExpectAsync(graph, FaultLevel.Warning);
    }

    private static Task ExpectAsync(ConfiguredGraph graph, FaultLevel level) => graph.UntilAsync(
        $"discovery.all_dropped as a {level}",
        () => graph["discovery.relabel.none"].Health.Faults
            .Any(fault => fault.Code == "discovery.all_dropped" && fault.Level == level));
}
