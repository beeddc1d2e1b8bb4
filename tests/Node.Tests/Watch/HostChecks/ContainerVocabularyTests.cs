using Weir.Node.Watch.HostChecks.Containers;
using Weir.Node.Watch.HostChecks.Model;
using ContainerListResponse = Docker.DotNet.Models.ContainerListResponse;

namespace Weir.Node.Tests.Watch.HostChecks;

/// <summary>The states and health results of Docker's API, and an invented value for each.</summary>
public sealed class ContainerVocabularyTests
{
    /// <param name="steps">See <see cref="SimulatedLife"/>. After a silent change, <c>on</c> makes Weir look.</param>
    [Theory]
    [InlineData("create", Outcome.NotStarted)]
    [InlineData("start", Outcome.Working)]
    [InlineData("health=starting start health=healthy", Outcome.Working)]
    [InlineData("health=starting start", Outcome.Finding)]
    [InlineData("health=starting start health=healthy health=starting stop start", Outcome.Finding)]
    [InlineData("health=starting start health=unhealthy", Outcome.Finding)]
    [InlineData("health=starting start health=invented on", Outcome.Finding)]
    [InlineData("health=starting start state=paused", Outcome.Paused)]
    [InlineData("start state=paused on", Outcome.Paused)]
    [InlineData("start state=restarting on", Outcome.Finding)]
    [InlineData("start stop 11 state=removing on", Outcome.Stopped)]
    [InlineData("start stop", Outcome.Stopped)]
    [InlineData("start die=1", Outcome.Finding)]
    [InlineData("start b:start die=1", Outcome.Finding)]
    [InlineData("start b:start stop=1", Outcome.Stopped)]
    [InlineData("off start die=1 forget on", Outcome.Unseen)]
    [InlineData("start stop 11 state=dead on", Outcome.Stopped)]
    [InlineData("start state=dead on", Outcome.Finding)]
    [InlineData("start state=invented on", Outcome.Finding)]
    public void A_container_works_or_is_exempt_or_has_a_finding_within_15_minutes(string steps, Outcome outcome) =>
        Assert.All(ContainerLivesTests.Play($"{steps} 450 450"), life =>
        {
            var listed = new ContainerListing(life.List(), life.Record.Clone(), life.Now, isPodman: false).Complete();

            outcome.AssertIs(listed.Single(part => part.Name == "a").Condition, HasFinding(life));
        });

    [Theory]
    [InlineData("health=starting start 890")]
    [InlineData("start b:start die=1 890")]
    [InlineData("start die=1 b:start=2 9000")]
    [InlineData("off b:start start die=1 forget upgrade on 9000")]
    [InlineData("off b:start break start forget upgrade on 9000")]
    [InlineData("off b:start start state=dead forget upgrade on 9000")]
    public void A_slow_start_a_replaced_container_and_an_inherited_failure_raise_nothing(string steps) =>
        Assert.All(ContainerLivesTests.Play(steps), life => Assert.False(HasFinding(life)));

    [Theory]
    [InlineData("interval=3600 start 3650", false)]
    [InlineData("interval=3600 start 3670", true)]
    [InlineData("interval=3600 start 3600 health=healthy 9000", false)]
    [InlineData("interval=3600 start 3600 check 1 on", true)]
    [InlineData("interval=3600 start 5 check 880", false)] // as in a start period
    [InlineData("interval=3600 start 5 check 450 450", true)]
    [InlineData("interval=3600 start 3600 check health=healthy health=starting stop start 3000", false)]
    [InlineData("interval=3600 start 3000 stop start 3000", false)]
    [InlineData("interval=3600 start 3000 off stop start forget on 3000", false)]
    [InlineData("off interval=3600 start 2000 forget upgrade on 1500", false)]
    [InlineData("off interval=3600 start 2000 forget upgrade on 1700", true)]
    [InlineData("interval=3600 start state=restarting on 450 450", true)]
    [InlineData("interval=30 start 450 450", true)]
    public void A_container_has_not_failed_until_its_first_health_check_has_run_or_is_overdue(
        string steps, bool hasFinding) =>
        Assert.All(ContainerLivesTests.Play(steps), life => Assert.Equal(hasFinding, HasFinding(life)));

    [Theory]
    [InlineData("start die=1")]
    [InlineData("start cut")]
    [InlineData("start stop break start")]
    [InlineData("start b:create=2 stop destroy")]
    [InlineData("health=starting start")]
    public void On_Podman_a_container_that_stays_down_or_starting_raises_nothing(string steps) => Assert.All(
        ContainerLivesTests.Play($"{steps} 9000", labels: "com.docker.compose.service=db podId="),
        life => Assert.False(HasFinding(life)));

    [Theory]
    [InlineData("version", "/name")] // a hook, or `docker run` of an image that Compose has built
    [InlineData("version container-number", "shop/web")] // podman-compose
    [InlineData("version oneoff config-hash", "shop/web")]
    [InlineData("other", "shop/web")]
    public void Only_a_container_without_the_labels_of_a_replica_is_apart_from_its_service(string more, string path)
    {
        var labels = more.Split(' ').ToDictionary(label => $"com.docker.compose.{label}", _ => "1");
        labels["com.docker.compose.project"] = "shop";
        labels["com.docker.compose.service"] = "web";

        var owner = ContainerOwner.Find(new ContainerListResponse { Names = ["/name"], Labels = labels });

        Assert.Equal(path, owner.Key.Path);
    }

    private static bool HasFinding(SimulatedLife life) => life.IsAlerting || life.ReadHistory().Count > 0
        || ContainerShortfalls.List(life.Record).Any(outage => ServiceJudge.GetAlertAt(outage) <= life.Now);
}
