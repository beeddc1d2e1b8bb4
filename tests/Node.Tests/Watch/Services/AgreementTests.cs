using Weir.Node.OperatingSystem.Terminal;
using Weir.Node.Tests.Watch.HostChecks;
using Weir.Node.Watch.HostChecks.Model;
using Weir.Node.Watch.Services;
using Weir.Protocol.Cluster;

namespace Weir.Node.Tests.Watch.Services;

/// <summary>The list, the findings and the check agree with each other, and with what has really happened.</summary>
public sealed class AgreementTests
{
    private const string Compose = "com.docker.compose.project=shop com.docker.compose.service=db";
    private const int Lives = 250, Steps = 25;

    private static readonly string[] OfHost = ["1", "11", "75", "prune", "cut", "reboot", "engine", "on"];

    [Theory]
    [InlineData("no")]
    [InlineData("unless-stopped")]
    [InlineData("always")]
    [Trait("Kind", "Slow")]
    public void They_agree_after_every_step_of_a_generated_life(string policy)
    {
        var exitCodes = new HashSet<int>();
        Assert.All(Enumerable.Range(0, Lives), seed =>
        {
            var random = new Random(seed);
            var life = new SimulatedLife(Compose, policy);
            life.Play("web:start"); // so the check can pass while the service is down
            var story = $"seed {seed}:";
            for (var i = 0; i < Steps; i++)
            {
                var step = ChooseStep(life, random, hasReplicas: seed % 2 == 0);
                story += $" {step}";
                life.Play(step);
                exitCodes.Add(AssertAgreement(life, story));
            }
        });

        Assert.Equal([ExitCodes.Done, ExitCodes.Failed, ExitCodes.Undecided], exitCodes.Order());
    }

    [Fact]
    public void Every_condition_has_a_verdict_that_its_word_conveys_and_all_trouble_fails_the_check() =>
        Assert.All(Enum.GetValues<ServiceCondition>(), condition =>
        {
            var verdict = ServiceJudge.Judge(condition);

            Assert.Equal((condition, verdict.Check), (verdict.Condition, ServiceJudge.Judge(verdict.Word).Check));
            if (verdict.Trouble != ServiceTrouble.None)
                Assert.True(verdict.Check is CheckResult.Failing or CheckResult.Failed);
        });

    private static string ChooseStep(SimulatedLife life, Random random, bool hasReplicas)
    {
        if (random.Next(5) < 2) return OfHost[random.Next(OfHost.Length)];
        var name = hasReplicas && random.Next(2) == 0 ? "b" : "a";
        string[] actions = life.List().Find(container => container.Names?[0] == $"/{name}")?.State switch
        {
            null => ["start=1", "start=1", "start=2", "create=2"],
            "running" => ["stop", "stop=137", "die=0", "die=1", "die=1", "kill=1"],
            "restarting" => ["start", "stop"],
            _ => ["start", "start", "destroy", "break"],
        };
        return $"{name}:{actions[random.Next(actions.Length)]}";
    }

    private static int AssertAgreement(SimulatedLife life, string story)
    {
        var list = ServiceCheckTests.List(life);
        var exitCode = ServiceCheck.Decide(list, isNamed: true).ExitCode;
        var row = Assert.Single(list.Services);
        var current = row.Containers!.Where(instance => !instance.IsOptional).ToList();
        if (current.Exists(instance => instance.Trouble.Length > 0))
            Assert.True(exitCode == ExitCodes.Failed && row.Trouble.Length > 0, $"trouble is missed in {story}");
        if (life.IsAlerting) Assert.True(row.Trouble.Length > 0, $"a finding is not listed in {story}");
        if (exitCode != ExitCodes.Done) return exitCode;

        var isFine = current.TrueForAll(instance => instance.Condition is "up" or "finished" or "stopped");
        Assert.True(isFine, $"the check passes without evidence in {story}");
        Assert.False(life.IsAlerting, $"the check passes beside a finding in {story}");
        Assert.False(current.Exists(instance => life.HasFailed(instance.Name)), $"a failure passes in {story}");
        return exitCode;
    }
}
