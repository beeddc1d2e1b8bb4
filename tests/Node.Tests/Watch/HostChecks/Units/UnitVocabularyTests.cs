using Tmds.DBus.Protocol;
using Weir.Node.Watch.HostChecks.Units;

namespace Weir.Node.Tests.Watch.HostChecks.Units;

/// <summary>The states and results of a service in systemd's source, and an invented value for each.</summary>
public sealed class UnitVocabularyTests : UnitLife
{
    private const string Starts = "condition start-pre start start-post invented";

    private const string Stops = "stop stop-watchdog stop-sigterm stop-sigkill stop-post final-watchdog final-sigterm "
        + "final-sigkill invented";

    private const string Failures =
        "resources protocol timeout exit-code signal core-dump watchdog start-limit-hit oom-kill invented";

    public static TheoryData<string, string, string, string, Outcome> Rows
    {
        get
        {
            var rows = new TheoryData<string, string, string, string, Outcome>();
            Add("active", "running running-revalidating exited", Outcome.Working);
            Add("reloading", "reload reload-signal reload-notify reload-post", Outcome.Working);
            Add("refreshing", "mounting refresh-extensions refresh-credentials", Outcome.Working);
            Add("active", "invented", Outcome.Finding);
            Add("invented", "running", Outcome.Finding);
            Add("activating", Starts, Outcome.Finding, job: "start");
            Add("activating", Starts, Outcome.RunningJob, job: "oneshot");
            Add("activating", "auto-restart auto-restart-queued", Outcome.RestingWorker);
            Add("activating", "auto-restart auto-restart-queued", Outcome.Finding, Failures);
            Add("deactivating", Stops, Outcome.Finding);
            Add("deactivating", Stops, Outcome.Finding, job: "restart");
            Add("deactivating", Stops, Outcome.Ending, job: "stop");
            Add("failed", "failed failed-before-auto-restart", Outcome.Finding, Failures);
            Add("inactive", "dead dead-before-auto-restart dead-resources-pinned", Outcome.EndedByItself);
            Add("inactive", "dead", Outcome.Finding, job: "start");
            Add("inactive", "dead", Outcome.Stopped, job: "done");
            Add("inactive", "dead", Outcome.Skipped, "exec-condition", job: "done");
            Add("maintenance", "cleaning", Outcome.Stopped, job: "done");
            return rows;

            void Add(string state, string subStates, Outcome outcome, string results = "success", string job = "")
            {
                foreach (var subState in subStates.Split(' '))
                    foreach (var result in results.Split(' ')) rows.Add(state, subState, result, job, outcome);
            }
        }
    }

    [Theory]
    [MemberData(nameof(Rows))]
    public void A_unit_works_or_is_exempt_or_has_a_finding_within_15_minutes(
        string state, string subState, string result, string job, Outcome outcome)
    {
        var values = new Dictionary<string, VariantValue>
        {
            ["ActiveState"] = state, ["SubState"] = subState, ["Result"] = result,
        };
        Setup = Setup with { IsOneShot = job == "oneshot", IsRestarting = job == "restart" };
        Start();

        var status = new UnitProperties(values).ReadStatus().CompleteRun(Status.Run);
        Change(status with { HasJob = job.Length > 0, ActiveMs = 120_000 });
        if (job == "done") EndJob(job);
        Pass(seconds: 450);
        RestartWeir();
        Pass(seconds: 450);

        outcome.AssertIs(Condition, Finding is not null);
    }
}
