using Weir.Node.Collect.Docker;
using Weir.Node.OperatingSystem.Terminal;
using Weir.Node.Tests.Watch.HostChecks;
using Weir.Node.Watch.HostChecks.Containers;
using Weir.Node.Watch.Services;
using Weir.Protocol.Cluster;
using Weir.Support;

namespace Weir.Node.Tests.Watch.Services;

public sealed class ServiceCheckTests
{
    private const string Compose = "com.docker.compose.project=shop com.docker.compose.service=db";

    /// <param name="steps">See <see cref="SimulatedLife"/>.</param>
    [Theory]
    [InlineData("start", 0)]
    [InlineData("start die=0", 0)]
    [InlineData("start web:start stop=137", 0)]
    [InlineData("start die=1 destroy start=2", 0)]
    [InlineData("start die=1 b:start=2", 0)]
    [InlineData("start die=1 start 61", 0, "always")]
    [InlineData("start web:start die=1", 0, "no", "a=b")]
    [InlineData("start die=1", 1)]
    [InlineData("start b:start die=1", 1)]
    [InlineData("start die=1", 1, "always")]
    [InlineData("start die=1 start 5", 1, "always")]
    [InlineData("start die=1", 1, "no", Compose + " podId=")]
    [InlineData("start die=1 b:start", 1, "no", "com.docker.swarm.service.name=db")]
    [InlineData("start stop", 1)]
    [InlineData("start cut", 1)]
    [InlineData("off create break start on x:create", 1)]
    [InlineData("web:start create", 2)]
    [InlineData("off start stop=1 forget on", 2)]
    [InlineData("1", 2)]
    public void The_current_containers_decide(
        string steps, int exitCode, string policy = "no", string labels = Compose) =>
        Assert.Equal(exitCode, ServiceCheck.Decide(Play(steps, policy, labels), isNamed: false).ExitCode);

    /// <summary>Another service runs throughout, and Weir restarts after each step.</summary>
    [Theory]
    [InlineData("start stop destroy start=2 die=0", 1)]
    [InlineData("start stop destroy start=2 die=0 destroy start=3 900 die=0", 0)]
    [InlineData("start stop destroy start die=0", 0)]
    [InlineData("start stop destroy start 900 die=0", 0)]
    [InlineData("start stop start die=0 destroy start=2 die=0", 0)]
    [InlineData("start stop destroy start=1.b die=0", 1)]
    [InlineData("start stop destroy start=2 die=0 start die=0", 1)]
    [InlineData("start stop destroy create=2 b:create=2 start die=0 b:start b:die=0", 1)]
    [InlineData("start stop destroy start=2 die=0 destroy start stop destroy start=3 die=0", 1)]
    [InlineData("create hook:start=9 hook:die=0 hook:destroy start stop destroy start=2 die=0", 1)]
    [InlineData("create hook:start=9 hook:die=1", 2)]
    [InlineData("create hook:start=9 hook:die=0 start", 0)]
    [InlineData("start off stop destroy start=2 die=0 on", 1)]
    [InlineData("start stop destroy off start=2 die=0 forget on", 2)]
    [InlineData("start stop destroy start=2 stop", 0)]
    [InlineData("start die=0 start stop destroy start=2 die=0", 0)]
    [InlineData("start 900 die=0 11 start stop start die=0", 0)]
    [InlineData("next:create start stop start die=0 next:start", 0)]
    [InlineData("start stop destroy 601 start die=0", 0)]
    [InlineData("start die=1 prune 3599", 1)]
    [InlineData("start b:start die=1 prune", 1)]
    [InlineData("start stop destroy start=2 die=0 prune", 1)]
    [InlineData("start stop destroy create=2 prune", 2)]
    [InlineData("start die=1 prune 3601", 0)]
    [InlineData("start die=1 prune start", 0)]
    [InlineData("start die=0 prune", 0)]
    [InlineData("start stop=137 prune", 0)]
    [InlineData("start die=1 destroy 599", 2)]
    [InlineData("start die=1 destroy 601", 0)]
    [InlineData("start b:start die=1 destroy", 0)]
    [InlineData("start cut 61 destroy", 0)]
    public void The_expected_services_decide(string steps, int exitCode) => Assert.All(
        ContainerLivesTests.Play($"web:start {steps}"),
        life => Assert.Equal(exitCode, ServiceCheck.Decide(List(life), isNamed: true).ExitCode));

    [Fact]
    public void A_server_with_a_restart_policy_does_not_become_a_job() =>
        Assert.Equal(1, ServiceCheck.Decide(Play("start stop start die=0", "on-failure"), isNamed: true).ExitCode);

    [Theory]
    [InlineData("start die=0", false)]
    [InlineData("start", true)]
    public void A_service_that_has_finished_passes_and_is_named_without_an_all_clear(string steps, bool isUp)
    {
        var check = ServiceCheck.Decide(Play(steps), isNamed: true);
        using var output = new StringWriter();

        CheckRun.Print(check, new Screen(output, Width: null, HasColour: false));

        Assert.Equal((0, isUp ? 0 : 1), (check.ExitCode, check.Finished.Count));
        Assert.StartsWith(isUp ? "OK: 1 " : "db: ", $"{output}", StringComparison.Ordinal);
        Assert.Equal(isUp, $"{output}".Contains("OK", StringComparison.Ordinal));
    }

    [Fact]
    public void A_long_start_error_keeps_its_cause()
    {
        var state = new InspectedState("created", false, 0, null, null, $"mount {new string('x', 400)}: no such file");

        var cause = ContainerConditions.GetCause(new ContainerDetails(default, 0, null, state, null));

        Assert.Matches("^mount .{0,230}: no such file$", cause);
    }

    [Theory]
    [InlineData("Up 2 seconds (healthy)", "Up")]
    [InlineData("Up 2 seconds (health: starting)", "Starting")]
    [InlineData("Up 2 seconds (unhealthy)", "Unhealthy")]
    public void A_health_check_decides_for_a_running_container(string status, string condition) => Assert.Equal(
        Enum.Parse<ServiceCondition>(condition),
        ContainerConditions.Decide(new() { State = "running", Status = status }, new(), null, false));

    [Theory]
    [InlineData("start", 2)]
    [InlineData("start die=1", 1)]
    public void A_partial_list_never_passes(string steps, int exitCode) =>
        Assert.Equal(exitCode, ServiceCheck.Decide(Play(steps) with { Missing = ["web-2"] }, isNamed: true).ExitCode);

    /// <param name="answers">An empty one is a failed request, and the last one repeats.</param>
    [Theory]
    [InlineData(0, "create", "", "start")]
    [InlineData(1, "start", "start die=1", "start")]
    [InlineData(2, "create")]
    [Trait("Kind", "Slow")]
    public async Task A_wait_outlasts_a_start_and_ends_at_a_crash(int exitCode, params string[] answers)
    {
        var time = new ManualTime();
        var asked = 0;
        var wait = TimeSpan.FromHours(4); // more than the polls can advance in steps of 2 s before they time out

        var watching = CheckRun.WatchAsync(AskAsync, isNamed: true, wait, time, default);
        await Signals.PollAsync("the verdict", () =>
        {
            time.Advance(Volatile.Read(ref asked) < answers.Length ? TimeSpan.FromSeconds(2) : wait);
            return watching.IsCompleted;
        });

        Assert.Equal(exitCode, ServiceCheck.Decide(await watching, isNamed: true).ExitCode);

        Task<ServiceList> AskAsync()
        {
            var steps = answers[Math.Min(asked++, answers.Length - 1)];
            return steps.Length > 0 ? Task.FromResult(Play(steps)) : throw new HttpRequestException();
        }
    }

    private static ServiceList Play(string steps, string policy = "no", string labels = Compose)
    {
        var life = new SimulatedLife(labels, policy);
        foreach (var step in steps.Split(' ')) life.Play(step);
        return List(life, isPodman: labels.EndsWith('='));
    }

    internal static ServiceList List(SimulatedLife life, bool isPodman = false)
    {
        var containers = new ContainerListing(life.List(), life.Record.Clone(), life.Now, isPodman);
        var part = new ServicePart { Name = "db", Containers = { containers.Complete() } };
        var report = new ServiceReport { Services = { part } };
        return new ServiceList(ServiceRows.Merge([new("web-1", report)], [], showsDetails: true), 0, [], []);
    }
}
