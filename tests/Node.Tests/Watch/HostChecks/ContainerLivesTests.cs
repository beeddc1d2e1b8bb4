using Weir.Node.Watch.HostChecks.Containers;
using Weir.Node.Watch.HostChecks.Model;

namespace Weir.Node.Tests.Watch.HostChecks;

/// <summary>The steps are those of <see cref="SimulatedLife"/>. Each life also runs with a restart of Weir after each
/// single step, and after all of them.</summary>
public sealed class ContainerLivesTests
{
    private const string Compose = "com.docker.compose.project=shop com.docker.compose.service=db";
    private const string Podman = Compose + " podId=";
    private const string OneOff = Compose + " com.docker.compose.oneoff=True";
    private const string Plain = "a=b";

    [Theory]
    [InlineData("start die=1 30", "Crashed")]
    [InlineData("start die=1 90000", "Crashed")]
    [InlineData("start oom die=137 30", "Crashed")]
    [InlineData("start kill=10 600 die=1 30", "Crashed")]
    [InlineData("start die=1 30 reboot 1", "Crashed")]
    [InlineData("start off die=1 30 on 1", "Crashed")]
    [InlineData("start die=1 start die=1 70", "Crashed", "on-failure", Plain)]
    [InlineData("start b:create=2 stop destroy b:break b:start 45", "FailedToStart")]
    [InlineData("start stop destroy 500 create=2 90 break start 45", "FailedToStart")]
    [InlineData("start stop break start 45", "FailedToStart")]
    [InlineData("start break cut 30", "FailedToStart", "always")]
    [InlineData("start break reboot 30", "FailedToStart", "unless-stopped", Plain)]
    [InlineData("start cut 61", "Lost")]
    [InlineData("start cut 90000 reboot 1", "Lost")]
    [InlineData("start web:start cut 30 web:die=1 web:start 31", "Lost")]
    [InlineData("start web:start reboot 61", "ShutDown")]
    [InlineData("start web:start engine 61", "ShutDown", "on-failure")]
    [InlineData("start web:start 900 die=0 reboot 61", "ShutDown")]
    [InlineData("start web:start halt stop 5 reboot 61", "ShutDown")]
    [InlineData("start reboot 61", "ShutDown")]
    [InlineData("start engine 86000", "ShutDown")]
    [InlineData("start stop start engine 61", "ShutDown")]
    [InlineData("off start kill=1 forget on cut 61", "Lost", "unless-stopped")]
    [InlineData("start kill=1 reboot 61", "ShutDown", "unless-stopped")]
    [InlineData("start kill=1 900 die=1 30", "Crashed", "unless-stopped")]
    [InlineData("start die=1 2 prune 3599", "Crashed")]
    [InlineData("start off die=1 prune on 30", "Crashed")]
    [InlineData("start cut prune 61", "Lost")]
    [InlineData("start x:start reboot 900 x:start 61", "ShutDown")]
    public void A_service_that_should_be_running_is_a_finding(
        string steps, string cause, string policy = "no", string labels = Compose) =>
        Assert.All(Play(steps, policy, labels), life => Assert.Equal($"alert {cause}", Describe(life)));

    [Theory]
    [InlineData("start die=0 30 web:start cut 400", "")]
    [InlineData("web:start start die=0 2 cut 400", "")]
    [InlineData("start stop=1 400", "")]
    [InlineData("start die=143 9000", "")]
    [InlineData("start kill=9 die=137 destroy 9000", "")]
    [InlineData("start kill=15 600 die=1 30", "")]
    [InlineData("start stop destroy 400 reboot 400", "")]
    [InlineData("start stop=137 3 start 400", "")]
    [InlineData("start b:create=2 stop destroy 890 b:start 400", "")]
    [InlineData("start b:start b:stop b:destroy 400", "")]
    [InlineData("start b:start die=1 400", "")]
    [InlineData("start b:start die=1 5 b:stop=143 400", "")]
    [InlineData("start web:start stop=137 11 reboot 400 cut 400", "")]
    [InlineData("start web:start stop reboot 400", "", "unless-stopped")]
    [InlineData("start die=1 stop 400", "", "always")]
    [InlineData("start die=1 start die=1 off stop reboot on 400", "", "unless-stopped")]
    [InlineData("start cut 400", "", "always")]
    [InlineData("start web:start off stop forget on 400", "")]
    [InlineData("start web:start off 900 stop 900 reboot on 400", "")]
    [InlineData("start x:start y:start cut 50 x:start 50 y:start 50 start 400", "")]
    [InlineData("start x:start reboot 50 x:start 50 start 400", "")]
    [InlineData("start web:start stop reboot 400", "")]
    [InlineData("start stop=137 cut 400", "")]
    [InlineData("start kill=1 stop reboot 400", "", "unless-stopped")]
    [InlineData("start stop prune 400", "")]
    [InlineData("start die=1 destroy prune 400", "")]
    [InlineData("start die=1 b:start=2 prune b:stop 400", "")]
    [InlineData("start stop destroy start=2 die=0 400", "")]
    [InlineData("start web:start off stop forget upgrade on reboot 400", "")]
    [InlineData("start off die=1 stop forget upgrade on 400", "", "unless-stopped")]
    [InlineData("start die=1 400", "", "no", Plain)]
    [InlineData("start cut 400", "", "no", Plain)]
    [InlineData("start die=1 start cut 400", "", "no", Compose + " com.docker.compose.oneoff=True")]
    [InlineData("start die=1 400", "", "no", "com.docker.swarm.service.name=db")]
    [InlineData("start die=1 400", "", "no", Podman)]
    [InlineData("start web:start reboot 400", "", "no", Podman)]
    [InlineData("start web:start cut 400", "held Unexplained", "no", Podman)]
    [InlineData("start die=1 29", "listed Crashed")]
    [InlineData("start die=1 start die=1 69", "listed Crashed", "on-failure")]
    [InlineData("start reboot 59", "held ShutDown")]
    [InlineData("off create break start on 400", "listed FailedToStart")]
    [InlineData("start stop destroy 601 off create break start on 400", "listed FailedToStart")]
    [InlineData("off start die=1 forget on 400", "held Unexplained")]
    [InlineData("start web:start off die=255 forget on 400", "held Unexplained")]
    public void Other_lives_raise_no_alert_at_any_time(
        string steps, string result, string policy = "no", string labels = Compose) =>
        Assert.All(Play(steps, policy, labels), life =>
            Assert.Equal((result, false), (Describe(life), life.HasAlerted)));

    [Theory]
    [InlineData("start die=1 30 start")]
    [InlineData("start die=1 30 destroy")]
    [InlineData("start die=1 prune 30 start stop destroy")]
    [InlineData("start die=1 prune 3601")]
    [InlineData("start reboot 86401")]
    [InlineData("start die=1 30 off start forget on")]
    [InlineData("start cut 61 start stop 11")]
    [InlineData("start cut 61 off destroy forget on")]
    [InlineData("start stop destroy create=2 break start 45 b:create=1 destroy b:start")]
    public void A_finding_ends_when_a_container_runs_or_is_removed(string steps) =>
        Assert.All(Play(steps), life => Assert.Equal(("", true), (Describe(life), life.HasAlerted)));

    [Theory]
    [InlineData("start 9 stop start b:start cut start stop destroy start", "")]
    [InlineData("off start stop b:start=2 on", "")]
    [InlineData("start 9 stop hook:start=9 hook:die=0 hook:destroy start", "")]
    [InlineData("start 9 b:create=2 b:break b:start 20", "")]
    [InlineData("start 9 b:start=2 stop start stop destroy start=2", "db:1>db:2")]
    [InlineData("start 9 stop destroy start=1.b", "db:1>db:1")]
    [InlineData("start stop destroy 90000 start=2 9 stop destroy start=1", "db:1>db:2 db:2>db:1")]
    [InlineData("start off 9 stop destroy start=2 forget on", "db:1>db:2")]
    [InlineData("start 9 b:start=2 2600000 stop", "")]
    public void A_deploy_is_the_first_start_of_another_version(string steps, string deploys) =>
        Assert.All(Play(steps), life => Assert.Equal(deploys, string.Join(
            ' ', life.Record.Services["shop/db"].Deploys.Select(deploy => $"{deploy.From.Image}>{deploy.To.Image}"))));

    [Theory]
    [InlineData("start 9 stop destroy start=2 40 die=1 start 300 die=1", 40L)]
    [InlineData("start 9 stop destroy start=2 1801 die=1", null)]
    [InlineData("start 9 stop destroy start=2 40 die=1 start 900 die=1", null)]
    [InlineData("start 9 die=1 destroy start=2 40 die=1", null)]
    [InlineData("start 9 die=1 destroy start=2 9 stop destroy start=3 5 die=1", 5L)]
    [InlineData("start 40 die=1", null)]
    public void Only_crashes_that_began_after_a_deploy_name_it(string steps, long? seconds) =>
        Assert.All(Play(steps), life =>
        {
            var reading = ServiceJudge.CreateReading(life.FindOutage()!, life.Now, isConnected: true);

            new ServiceHistory(life.Record).AddTo(reading);

            Assert.Equal(seconds, (reading.CrashesBeganAt - reading.Deploy?.At) / 1000);
        });

    /// <param name="agoMs">When the error was logged, before the end of the steps.</param>
    [Theory]
    [InlineData("start 9 stop destroy start=2", 500, "a", false)]
    [InlineData("start 9 off stop destroy start=2 on", 500, "a", false)]
    [InlineData("start 9 stop destroy 1 start=2", 500, "a", true)]
    [InlineData("start 9 b:start=2 5", 0, "a", false)]
    [InlineData("start 9 b:start=2 5 stop", 500, "", false)]
    [InlineData("start 9 b:start=2 5 stop", 500, "b", true)]
    [InlineData("start 9 b:start=2 5 stop destroy start=2 1", 500, "a", true)]
    public void The_last_words_of_a_replaced_container_name_no_deploy(
        string steps, int agoMs, string container, bool isNamed) => Assert.All(Play(steps), life =>
    {
        var deploys = life.Record.Services["shop/db"].Deploys;
        Assert.Equal(isNamed, Deploys.FindBeforeError(deploys, life.Now - agoMs, container) is not null);
    });

    [Theory]
    [InlineData("start die=1 start oom die=137", "Crash:1 Restart: OutOfMemory:137", Compose)]
    [InlineData("start stop=1 destroy start=2 die=0", "", Compose)]
    [InlineData("start die=23 destroy reboot", "FailedRun:23:last", OneOff)]
    [InlineData("start die=23 destroy b:start b:die=0", "FailedRun:23", OneOff)]
    [InlineData("start die=130 destroy", "", OneOff)]
    public void Crashes_restarts_and_failed_runs_are_kept_with_their_service(string steps, string kept, string labels)
    {
        foreach (var events in Play(steps, "no", labels).Select(life => life.Record.Events))
        {
            var words = events.Select(known => $"{known.Kind}:{known.ExitCode}{(known.IsLastRun ? ":last" : "")}");
            Assert.Equal(kept, string.Join(' ', words));
            Assert.All(events, known => Assert.Equal(("shop", "db"), (known.Project, known.Service)));
        }
    }

    [Fact]
    public void A_quiet_host_costs_no_request_and_a_reconnection_only_the_list()
    {
        var life = Play("start web:start x:start x:die=1 y:start y:stop b:create 700").First();
        var requests = life.Requests;
        var record = life.Record.Clone();

        life.Play("90000");
        life.RestartWeir();

        Assert.Equal(requests + 1, life.Requests);
        Assert.Equal(record, life.Record);
    }

    private static string Describe(SimulatedLife life)
    {
        var outage = life.FindOutage();
        if (outage is null) return "";
        var phase = life.Record.Containers.Values.Concat(life.Record.Removed.Values)
            .Single(container => container.Name == outage.Instance).Phase;
        if (life.IsAlerting) return $"alert {phase}";
        var isListed = outage.Since <= life.Now && ServiceJudge.Judge(outage.Condition).Trouble != ServiceTrouble.None;
        return $"{(isListed ? "listed" : "held")} {phase}";
    }

    internal static IEnumerable<SimulatedLife> Play(string text, string policy = "no", string labels = Compose)
    {
        var steps = text.Split(' ');
        for (var restart = -1; restart <= steps.Length; restart++)
        {
            var life = new SimulatedLife(labels, policy);
            foreach (var (i, step) in steps.Index())
            {
                life.Play(step);
                if (restart == i || restart == steps.Length) life.RestartWeir();
            }

            yield return life;
        }
    }
}
