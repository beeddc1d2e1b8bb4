using Weir.Node.Tests.Watch.Services;
using Weir.Node.Watch.Alerting.Evaluation;
using Weir.Node.Watch.HostChecks.Model;
using Weir.Node.Watch.Services;
using Weir.Protocol.Cluster;

namespace Weir.Node.Tests.Watch.HostChecks;

/// <summary>Containers that are created and not started. The steps are those of <see cref="SimulatedLife"/>.</summary>
public sealed class ReplacementTests
{
    /// <summary>In the order of Compose.</summary>
    private const string Replace = "start 9 b:create=2 stop destroy";

    private const string SlowStart = "x:health=starting x:start";

    [Theory]
    [InlineData($"{Replace} 900")]
    [InlineData($"{Replace} 90000 reboot 1")]
    [InlineData($"{Replace} 60 prune 900")]
    [InlineData($"{Replace} 300 create=3 b:destroy 900")]
    [InlineData($"needs-health {Replace} {SlowStart} 9 x:health=unhealthy 9 x:health=healthy 900")]
    [InlineData($"needs-job {Replace} x:start 3600 x:die=1 61")]
    [InlineData("start 9 off b:create=2 stop destroy on 900")]
    [InlineData("start die=1 5 b:create=2 destroy 900")]
    [InlineData("needs-health start stop destroy 300 create=2 x:start 900")] // `down`, and then `up`
    public void A_replacement_that_is_not_started_is_down_after_15_minutes(string steps) =>
        Assert.All(ContainerLivesTests.Play(steps), life =>
        {
            var reading = ServiceJudge.CreateReading(life.FindOutage()!, life.Now, isConnected: true);
            var list = ServiceCheckTests.List(life);

            Assert.Equal((HostCheck.Down, false), (reading.Check, reading.IsUnknown));
            Assert.Equal("down", Assert.Single(list.Services).Trouble);
            Assert.Equal(1, ServiceCheck.Decide(list, isNamed: true).ExitCode);
        });

    [Theory]
    [InlineData($"{Replace} 890")]
    [InlineData($"needs-health {Replace} {SlowStart} 3600 x:health=healthy 30 b:start 900")]
    [InlineData($"needs-job {Replace} x:start 3600 x:die=0 30 b:start 900")]
    [InlineData($"needs-y {Replace} y:create {SlowStart} 3600")]
    public void A_replacement_may_wait_for_a_dependency_that_is_starting_or_a_job_that_runs(string steps) =>
        Assert.All(ContainerLivesTests.Play(steps), AssertSilent);

    [Theory]
    [InlineData("create 9000")]
    [InlineData("start stop 2 b:create=2 destroy 9000")]
    [InlineData("needs-health start stop destroy 2 create=2 x:create 9000")] // `down`, and then `create`
    [InlineData("needs-health start stop destroy 700 create=2 x:start 9000")]
    [InlineData("start die=0 b:create=2 destroy 9000")]
    [InlineData("start die=0 start b:create=2 stop destroy 9000")] // a job
    [InlineData("start b:create 700 stop destroy 9000")]
    [InlineData($"{Replace} start 700 stop destroy 9000")]
    [InlineData($"{Replace} b:destroy 9000")]
    [InlineData("start 9 off b:create=2 stop destroy forget on 9000")]
    [InlineData("start 9 b:create=2 9000")]
    public void Other_created_containers_raise_nothing(string steps) =>
        Assert.All(ContainerLivesTests.Play(steps), AssertSilent);

    [Fact]
    public void Another_attempt_keeps_the_finding_open_until_a_container_runs() => Assert.All(
        ContainerLivesTests.Play($"needs-health {Replace} 900 create=3 b:destroy {SlowStart} 5"), life =>
        {
            Assert.True(life.HasAlerted);
            Assert.Equal("a", life.FindOutage()?.Instance);

            life.Play("start");

            Assert.Null(life.FindOutage());
        });

    [Fact]
    public void The_finding_names_the_container_and_its_dependency()
    {
        var life = ContainerLivesTests.Play($"needs-health {Replace} 900").First();
        var reading = ServiceJudge.CreateReading(life.FindOutage()!, life.Now, isConnected: true);

        var finding = new HostFinding(new("id", "web", IsWriter: false, new()), reading, new(), life.Now);

        Assert.Matches(@"\bb\b.*\bcreated\b.*\bx\b", finding.Summary);
    }

    private static void AssertSilent(SimulatedLife life)
    {
        Assert.False(life.HasAlerted);
        var containers = ServiceCheckTests.List(life).Services.SelectMany(service => service.Containers!);
        Assert.All(containers.Where(known => known.Name is "a" or "b"), known => Assert.Equal("", known.Trouble));
    }
}
