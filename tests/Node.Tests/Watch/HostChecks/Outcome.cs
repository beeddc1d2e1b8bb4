using Weir.Node.Watch.HostChecks.Model;
using Weir.Protocol.Cluster;

namespace Weir.Node.Tests.Watch.HostChecks;

/// <summary>What a word of a platform may mean after 15 minutes. All but the first two are exemptions.</summary>
public enum Outcome
{
    Working, Finding, Stopped, Ending, Skipped, Paused, NotStarted, RunningJob, RestingWorker, EndedByItself, Unseen,
}

internal static class Outcomes
{
    public static void AssertIs(this Outcome expected, ServiceCondition condition, bool hasFinding)
    {
        var verdict = ServiceJudge.Judge(condition);
        CheckResult[] results = expected switch
        {
            Outcome.Working or Outcome.RestingWorker => [CheckResult.Up],
            Outcome.Finding or Outcome.Paused or Outcome.EndedByItself => [CheckResult.Failing, CheckResult.Failed],
            Outcome.Stopped or Outcome.Skipped => [CheckResult.Stopped],
            _ => [CheckResult.Pending, CheckResult.Unknown],
        };
        Assert.Contains(verdict.Check, results);
        Assert.Equal(expected == Outcome.Finding, hasFinding);
        Assert.Equal(hasFinding, verdict.Trouble != ServiceTrouble.None);
    }
}
