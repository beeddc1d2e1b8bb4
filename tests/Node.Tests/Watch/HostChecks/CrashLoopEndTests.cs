using Weir.Node.Watch.HostChecks.Containers;
using Weir.Protocol.Cluster;

namespace Weir.Node.Tests.Watch.HostChecks;

/// <summary>The steps are those of <see cref="SimulatedLife"/>.</summary>
public sealed class CrashLoopEndTests
{
    private const string Loop = "start die=1 start die=1 start die=1";
    private const string SlowLoop = "start 900 die=1 start 100 die=1 start 100 die=1";

    [Theory]
    [InlineData($"{Loop} stop destroy start=2 61")]
    [InlineData($"{Loop} stop destroy start=1.b 61")]
    [InlineData($"{SlowLoop} stop destroy start=2 101")]
    [InlineData($"b:start=2 900 {Loop} stop destroy 61")] // a canary
    public void A_crash_loop_ends_when_another_version_has_stayed_up(string steps) =>
        Assert.All(ContainerLivesTests.Play(steps, "always"), life => Assert.Equal((0, false), Describe(life)));

    [Theory]
    [InlineData($"{Loop} stop destroy 61")]
    [InlineData($"{SlowLoop} stop destroy 101")]
    public void A_crash_loop_ends_as_removed_when_its_service_stays_removed(string steps) =>
        Assert.All(ContainerLivesTests.Play(steps, "always"), life => Assert.Equal((0, true), Describe(life)));

    [Theory]
    [InlineData($"{Loop} start 590", 3)]
    [InlineData($"{Loop} stop 590", 3)]
    [InlineData($"{Loop} stop destroy start 300", 3)]
    [InlineData($"{Loop} stop destroy start=2 59", 3)]
    [InlineData($"{SlowLoop} stop destroy start=2 99", 3)]
    [InlineData($"{Loop} stop destroy start=2 30 die=1 start 300", 4)]
    [InlineData($"{Loop} stop destroy create=2 300", 3)]
    [InlineData($"{Loop} start b:start=2 300", 3)]
    [InlineData($"{Loop} stop destroy 59", 3)]
    [InlineData($"{Loop} prune 300", 3)]
    [InlineData("start die=1 destroy 90", 1)] // a script that takes it down after each crash
    [InlineData("start die=1 destroy 90 start die=1 destroy 89", 2)]
    public void Other_crashes_count_for_ten_minutes(string steps, int crashes) =>
        Assert.All(ContainerLivesTests.Play(steps), life => Assert.Equal(crashes, Describe(life).Crashes));

    [Fact]
    public void The_crashes_of_an_ended_loop_do_not_count_for_the_next_version()
    {
        var life = ContainerLivesTests.Play($"{Loop} destroy start=2 61").First();
        life.ReadHistory();

        life.Play("die=1");

        Assert.Equal(1, Describe(life).Crashes);
    }

    private static (long Crashes, bool IsRemoved) Describe(SimulatedLife life)
    {
        var reading = Assert.Single(life.ReadHistory());
        Assert.Equal((HostCheck.Crashes, "shop", "db"), (reading.Check, reading.Project, reading.Subject));
        return (reading.Value, new ServiceHistory(life.Record).ListRemoved(life.Now).Contains("shop/db"));
    }
}
