using Weir.Node.Fleet.RemoteConfig.Managed;
using Weir.Node.Fleet.RemoteConfig.Planning;
using Weir.Protocol.Cluster;
using Weir.Routing.Cluster.Membership;
using Weir.Routing.Foundation.Faults;
using Weir.Routing.Rollouts;
using Weir.Support;

namespace Weir.Node.Tests.Fleet.RemoteConfig.Managed;

public sealed class ManagedHostTests : ManagedHostRig
{
    [Theory]
    [InlineData("revision.stops_delivery", true)]
    [InlineData("revision.plan_failed", true)]
    [InlineData("revision.source_unreadable", true)]
    [InlineData("revision.undeliverable", false)]
    public async Task An_objection_needs_consent_except_in_a_return_to_what_has_run(string code, bool declines)
    {
        await OrderAsync(1);
        Forecast = new(FaultCatalogue.Find(code)!.Create(), HasLines: true);

        var refused = await OrderAsync(2);

        Assert.Equal((1L, code, declines), (refused.Rollout, refused.Fault.Code, refused.HasDeclined));
        Assert.Equal("// 1", Host.File?.Text);
        Assert.Equal(3, (await OrderAsync(3, consentMs: 0)).Rollout);
        await RestartAsync();
        Assert.Equal(1, (await OrderAsync(1)).Rollout);
        Assert.Equal(4, (await SendAsync(CreateOrder("manual rollback", 4, "// 3"))).Rollout);
    }

    // The host is quiet in the second attempt, so a new plan would find nothing.
    [Theory]
    [InlineData("resent", 1, false)]
    [InlineData("automatic rollback", 1, false)]
    [InlineData("manual rollback", 3, false)]
    [InlineData("catch-up with a rollback", 3, false)]
    [InlineData("apply", 3, false)]
    [InlineData("--yes", 3, true)]
    [InlineData("--trial 0s", 3, true)]
    public async Task A_declined_file_needs_consent_after_a_restart(string kind, long rollout, bool loads)
    {
        await DeclineFirstAndRunSecondAsync();
        await RestartAsync();
        Forecast = new(null, HasLines: false);

        var state = await SendAsync(CreateOrder(kind, rollout, "// 1"));

        Assert.Equal((loads ? "// 1" : "// 2", !loads), (Host.File?.Text, state.HasDeclined));
        Assert.Equal(loads ? null : "stage.drop", Host.FindProblem(hasLocalConfiguration: true)?["rules"]);
    }

    [Theory]
    [InlineData("automatic rollback", 1)]
    [InlineData("manual rollback", 3)]
    public async Task Only_a_reload_plans_a_declined_file_again_in_a_rollback(string kind, long rollout)
    {
        await DeclineFirstAndRunSecondAsync();
        var order = CreateOrder(kind, rollout, "// 1");
        Assert.True((await SendAsync(order)).HasDeclined);

        Forecast = new(RolloutFaults.Unreadable.Create(), HasLines: true);
        Host.Retry();
        Assert.Equal("revision.source_unreadable", (await SendAsync(order)).Fault?.Code);

        Forecast = new(null, HasLines: true);
        Host.Retry();
        Assert.Equal(rollout, (await SendAsync(order)).Rollout);
    }

    [Fact]
    public async Task A_declined_file_that_a_later_apply_has_loaded_needs_no_consent_in_a_rollback()
    {
        await DeclineFirstAndRunSecondAsync();
        Assert.Equal(3, (await SendAsync(CreateOrder("apply", 3, "// 1"))).Rollout);
        await OrderAsync(4);
        Forecast = new(RolloutFaults.StopsDelivery.Create(), HasLines: true);

        Assert.Equal(5, (await SendAsync(CreateOrder("manual rollback", 5, "// 1"))).Rollout);
    }

    [Theory]
    [InlineData("automatic rollback", 1)]
    [InlineData("apply", 2)] // other attributes select another file
    [InlineData("manual rollback", 3)]
    public async Task A_file_that_the_host_has_never_run_is_planned(string kind, long rollout)
    {
        await OrderAsync(2);
        Forecast = new(RolloutFaults.StopsDelivery.Create(), HasLines: true);

        await Host.AnswerAsync(new Request { RunRevision = CreateOrder(kind, rollout, "// 1") }, default);

        await AdvanceUntilAsync(() => Host.Describe().HasDeclined || Host.File?.Text != "// 2");
        Assert.Equal("// 2", Host.File?.Text);
    }

    [Theory]
    [InlineData("shpo")]
    [InlineData("")]
    [InlineData("a b\n%20ä")]
    public async Task A_mistyped_tenant_fails_again_after_a_restart_and_its_correction_passes(string tenant)
    {
        Loading = () => HoldLine(tenant);
        Assert.Equal("revision.undeliverable", (await OrderAsync(1)).Fault?.Code);

        await RestartAsync();

        Assert.Equal("revision.undeliverable", (await OrderAsync(2)).Fault?.Code);
        Loading = () => { };
        Assert.Equal(3, (await OrderAsync(3)).Rollout);
    }

    [Fact]
    public async Task A_held_tenant_of_the_running_configuration_fails_no_trial_after_a_restart()
    {
        HoldLine("old");
        Loading = () => HoldLine("old");
        Assert.Equal(1, (await OrderAsync(1)).Rollout);

        await RestartAsync();

        Assert.Equal(2, (await OrderAsync(2)).Rollout);
    }

    [Fact]
    [Provokes("revision.drops_everything")]
    public async Task A_host_that_had_no_lines_reports_ten_minutes_of_drops_until_a_line_passes()
    {
        Forecast = new(null, HasLines: false);
        await OrderAsync(1);
        await RestartAsync();

        Assert.Null(await PassAsync(minutes: 15));
        Traffic = new(5, 0, DroppedLines: 5);
        Assert.Null(await PassAsync(minutes: 9));
        Assert.Equal("revision.drops_everything", await PassAsync(minutes: 2));

        Traffic = new(6, SpooledLines: 1, 5);
        await AdvanceUntilAsync(() => Code is null && !new HostRevisionFiles(Folder.FullName).IsUntested);
    }

    [Theory]
    [InlineData(true, 1000)]
    [InlineData(false, 0)]
    public async Task A_revision_that_was_planned_on_lines_or_has_consent_is_not_watched(bool hasLines, int consentMs)
    {
        Forecast = new(null, hasLines);

        await OrderAsync(1, consentMs);

        Assert.False(new HostRevisionFiles(Folder.FullName).IsUntested);
    }

    [Fact]
    [Provokes("revision.none", "revision.not_loaded", "revision.crashed")]
    public async Task A_host_says_why_it_runs_no_revision_without_quoting_the_file()
    {
        Assert.Equal("revision.none", Host.FindProblem(hasLocalConfiguration: false)?.Code);

        Errors = ["default.alloy:1:1: wrong\npassword = hunter2"];
        Assert.DoesNotContain("hunter2", $"{await OrderAsync(1)}");
        Assert.Equal("revision.not_loaded", Code);
        Assert.Equal(FaultLevel.Error, Host.FindProblem(hasLocalConfiguration: false)?.Level);

        await StopAsync();
        await new HostRevisionFiles(Folder.FullName).BeginTrialAsync(2);
        await RestartAsync();
        await AdvanceUntilAsync(() => Code == "revision.crashed");
    }

    [Theory]
    [InlineData(MemberCondition.Left, 0, "Offline")]
    [InlineData(MemberCondition.Alive, 0, "Offline")]
    [InlineData(MemberCondition.Alive, 1, "Unmanaged")]
    public void A_plan_does_not_judge_a_restarting_host_by_its_previous_run(
        MemberCondition condition, int linkedSeconds, string outcome)
    {
        var host = new Member("h", default, condition, default, new NodeState())
        {
            Age = TimeSpan.FromSeconds(linkedSeconds),
        };

        Assert.Equal(outcome, $"{FleetPlanRoutes.Classify(host, "h", Revision.Empty, Revision.Empty).Outcome}");
    }

    private async Task DeclineFirstAndRunSecondAsync()
    {
        Forecast = new(RolloutFaults.StopsDelivery.Create().With("rules", "stage.drop"), HasLines: true);
        Assert.True((await OrderAsync(1)).HasDeclined);
        Forecast = new(null, HasLines: true);
        Assert.Equal(2, (await OrderAsync(2)).Rollout);
    }

    private async Task<string?> PassAsync(int minutes)
    {
        var end = Time.GetUtcNow().AddMinutes(minutes);
        await AdvanceUntilAsync(() => Time.NextDue > end);
        return Code;
    }
}
