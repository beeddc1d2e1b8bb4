using Weir.Node.Tests.Application.Wiring;
using Weir.Support;
using static Weir.Node.Tests.Collect.Docker.LogText;
using static Weir.Node.Tests.Collect.Docker.SourceTrial;

namespace Weir.Node.Tests.Collect.Docker;

public sealed class ContainerEventsTests
{
    [Fact]
    public async Task Events_are_logfmt_lines_in_a_stream_of_their_own()
    {
        await using var engine = await FakeEngine.StartAsync();
        await using var graph = new ConfiguredGraph();
        await graph.LoadAsync($$"""
            loki.source.docker "s" {
              host          = "{{engine.Host}}"
              targets       = [{__meta_docker_container_id = "web", job = "j"}]
              relabel_rules = RULES(__meta_docker_container_log_stream)
              events        = true
              forward_to    = [OUT]
            }
            """);
        await engine.ListenedAsync(2);

        string[] actions = ["start", "health_status: unhealthy", "oom", "die", "start", "health_status: a b=c\nd"];
        foreach (var action in actions) await engine.EventAsync(action, "web", exitCode: "137");

        Assert.Equal(
            [
                "event=health_status container=web health=unhealthy", "event=oom container=web",
                "event=die container=web exit_code=137 verdict=out_of_memory", "event=restart container=web",
                "event=health_status container=web health=\"a b=c\\nd\"",
            ],
            await graph.Receiver.LinesAsync(5));
        Assert.All(graph.Receiver.Entries, one => Assert.Equal("""{job="j", weir_event="container"}""", one.Stream));
    }

    [Fact]
    public async Task Events_come_once_across_restarts_after_the_target_is_gone_and_move_no_log_position()
    {
        await using var trial = await StartWithWebAsync();
        await trial.Engine.EventAsync("die", "web", exitCode: "1");
        await trial.Receiver.LinesAsync(2);
        await trial.StopAsync();
        await trial.Engine.EventAsync("start", "web");
        await trial.Engine.EventAsync("die", "web", exitCode: "2");
        trial.Engine.Remove("web");

        await trial.StartAsync();
        await trial.Receiver.LinesAsync(4);
        await trial.Engine.BreakEventsAsync();
        await trial.Engine.RequestedAsync("health_status", times: 3);
        await trial.Engine.ListenedAsync(2);
        await trial.Engine.EventAsync("oom", "web");

        Assert.Equal(
            [
                "up", "event=die container=web exit_code=1 verdict=crashed", "event=restart container=web",
                "event=die container=web exit_code=2 verdict=crashed", "event=oom container=web",
            ],
            await trial.Receiver.LinesAsync(5));
        Assert.Single(trial.Receiver.Entries.Skip(1).DistinctBy(one => one.Stream));
        Assert.Equal(Start + 1, trial.Positions.Find(new(trial.Host.Id, "web"))!.Offset);
    }

    [Fact]
    public async Task An_event_waits_for_its_target_and_a_dropped_running_container_has_none()
    {
        var time = new SkippingTime();
        await using var trial = await StartWithWebAsync(time);
        await trial.Engine.EventAsync("die", "job", exitCode: "0");
        await trial.ApplyAsync(trial.Options with { Targets = [Target("job")] });
        await trial.Receiver.LinesAsync(2);
        Assert.True(SpinWait.SpinUntil(() => trial.Tails.All(tail => tail.Id != "web"), Signals.Patience));
        time.Skip(TimeSpan.FromSeconds(10));

        await trial.Engine.EventAsync("oom", "web");
        await trial.Engine.EventAsync("oom", "job");

        Assert.Equal(
            ["up", "event=die container=job exit_code=0", "event=oom container=job"],
            await trial.Receiver.LinesAsync(3));
    }

    [Fact]
    public async Task Podman_gives_the_same_lines_as_Docker_also_across_a_restart()
    {
        await using var trial = await StartWithWebAsync();
        await CheckAsync("starting", "healthy", "healthy", "unhealthy", "unhealthy");
        await trial.Receiver.LinesAsync(3);
        await trial.StopAsync();
        await Signals.PollAsync("the streams to close", () => trial.Engine.Listeners == 0);
        await CheckAsync("unhealthy");
        await trial.Engine.EventAsync("die", "web", exitCode: "137", isOomKilled: true);
        await trial.Engine.EventAsync("start", "web");
        await CheckAsync("unhealthy");
        await trial.Engine.EventAsync("die", "web", exitCode: "0", isOomKilled: false);

        await trial.StartAsync(Target("web"));

        Assert.Equal(
            [
                "up", "event=health_status container=web health=healthy",
                "event=health_status container=web health=unhealthy", "event=oom container=web",
                "event=die container=web exit_code=137 verdict=out_of_memory", "event=restart container=web",
                "event=health_status container=web health=unhealthy",
                "event=die container=web exit_code=0",
            ],
            await trial.Receiver.LinesAsync(8));

        async Task CheckAsync(params string[] results)
        {
            foreach (var result in results) await trial.Engine.EventAsync("health_status", "web", health: result);
        }
    }

    [Fact]
    public async Task A_stop_that_began_before_a_restart_of_Weir_is_still_intended()
    {
        await using var trial = await StartWithWebAsync();
        await trial.Engine.EventAsync("kill", "web");
        await trial.Engine.EventAsync("health_status: unhealthy", "web");
        await trial.Receiver.LinesAsync(2);
        await trial.StopAsync();
        await Signals.PollAsync("the streams to close", () => trial.Engine.Listeners == 0);
        await trial.Engine.EventAsync("die", "web", exitCode: "1");

        await trial.StartAsync(Target("web"));

        Assert.Equal("event=die container=web exit_code=1 verdict=intended", (await trial.Receiver.LinesAsync(3))[2]);
    }

    private static async Task<SourceTrial> StartWithWebAsync(TimeProvider? time = null)
    {
        var trial = await CreateAsync(time);
        trial.Options = new() { Events = true };
        trial.Engine.Put("web");
        trial.Engine.AnswerLog("web", Sends(staysOpen: true, Out(1, "up")));
        await trial.StartAsync(Target("web"));
        await trial.Engine.ListenedAsync(2);
        await trial.Receiver.LinesAsync(1);
        return trial;
    }
}
