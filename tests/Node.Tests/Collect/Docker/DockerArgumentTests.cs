using Weir.Node.Tests.Application.Wiring;
using static Weir.Node.Tests.Collect.Docker.LogText;

namespace Weir.Node.Tests.Collect.Docker;

/// <summary>The arguments and metrics of <c>loki.source.docker</c>, from its text to the lines.</summary>
public sealed class DockerArgumentTests
{
    private const long Second = 1_000_000_000;

    [Fact]
    public async Task Lines_get_labels_and_begin_at_the_position_of_another_agent()
    {
        var time = new ShortTime();
        await using var engine = await FakeEngine.StartAsync();
        await using var graph = new ConfiguredGraph(time);
        graph.Write("positions.yaml", "positions:\n  cursor-web: \"1700000002\"\n");
        engine.Put("web");
        engine.AnswerLog("web", SourceTrial.Sends(staysOpen: true, Out(Second, "old"), Err(3 * Second, "new")));

        await graph.LoadAsync($$"""
            loki.source.docker "s" {
              host                  = "{{engine.Host}}"
              targets               = [{__meta_docker_container_id = "web"}]
              forward_to            = [OUT]
              labels                = {job = "j"}
              relabel_rules         = RULES(__meta_docker_container_log_stream)
              legacy_positions_file = "FOLDER/positions.yaml"
              refresh_interval      = "7s"
            }
            """);

        Assert.Equal(["new {copy=stderr, job=j}"], await graph.EntriesAsync());
        await graph.UntilAsync("the wait for the next comparison", () => time.WasAsked(7000));
        await graph.MetricsAsync("loki_source_docker_target_entries_total=1", "weir_source_docker_containers=1");
    }

    [Fact]
    public async Task Odd_lines_and_broken_streams_are_counted()
    {
        await using var engine = await FakeEngine.StartAsync();
        await using var graph = new ConfiguredGraph();
        engine.Put("web");
        engine.AnswerLog("web", async (_, answer, closed) =>
        {
            // Stream 3 has the errors of the engine.
            await answer.Body.WriteAsync((byte[])[3, 0, 0, 0, 0, 0, 0, 3, .. "no\n"u8, .. Out(1, "a").Frame()], closed);
            await answer.Body.FlushAsync(closed);
            await graph.Receiver.LinesAsync(1);
            answer.HttpContext.Abort();
        });
        engine.AnswerLog("web", SourceTrial.Sends(
            staysOpen: true, Out(1, "a"), Out(2, "b"), Out(3, ""), Out(4, new string('x', 300_000))));

        await graph.LoadAsync($$"""
            loki.source.docker "s" {
              host       = "{{engine.Host}}"
              targets    = [{__meta_docker_container_id = "web", job = "j"}]
              forward_to = [OUT]
            }
            """);

        await graph.MetricsAsync(
            "loki_source_docker_target_entries_total=4", "weir_source_docker_reconnections_total=1",
            "weir_source_docker_dropped_lines_total=1", "weir_source_docker_split_lines_total=1",
            "weir_source_docker_known_lines_total=1", "loki_source_docker_target_parsing_errors_total=1");
    }
}
