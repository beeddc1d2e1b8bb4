using Weir.Node.RemoteConfig.Managed;
using Weir.Node.RemoteConfig.Planning;
using Weir.Protocol.Cluster;
using Weir.Routing.Cluster.Membership;
using Weir.Routing.Delivery.Lanes;
using Weir.Routing.Fleet;
using Weir.Routing.Foundation.Faults;
using Weir.Support;
using LaneState = Weir.Routing.Delivery.Lanes.LaneState;

namespace Weir.Node.Tests.RemoteConfig.Managed;

public sealed class ManagedHostTests : IAsyncLifetime
{
    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("weir-managed-");
    private readonly ManualTime _time = new();
    private RevisionForecast _forecast = new(null, HasLines: true);
    private IReadOnlyList<string> _errors = [];
    private HostTraffic _traffic;
    private LaneStatus[] _lanes = [];
    private Action _loading = () => { };
    private ManagedHost _host = null!;
    private Func<Task> _stopAsync = () => Task.CompletedTask;

    private string? Code => _host.FindProblem(hasLocalConfiguration: true)?.Code;

    public Task InitializeAsync() => RestartAsync();

    public async Task DisposeAsync()
    {
        await _stopAsync();
        _folder.Delete(recursive: true);
    }

    [Theory]
    [InlineData("revision.stops_delivery", true)]
    [InlineData("revision.plan_failed", true)]
    [InlineData("revision.source_unreadable", true)]
    [InlineData("revision.undeliverable", false)]
    public async Task An_objection_needs_consent_except_in_a_return_to_what_has_run(string code, bool declines)
    {
        await OrderAsync(1);
        _forecast = new(FaultCatalogue.Find(code)!.Create(), HasLines: true);

        var refused = await OrderAsync(2);

        Assert.Equal((1L, code, declines), (refused.Rollout, refused.Fault.Code, refused.HasDeclined));
        Assert.Equal("// 1", _host.File?.Text);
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
    [InlineData("rollback by 0.4.0", 3, false)]
    [InlineData("catch-up with a rollback", 3, false)]
    [InlineData("apply", 3, false)]
    [InlineData("--yes", 3, true)]
    [InlineData("--yes by 0.4.0", 3, true)]
    [InlineData("--trial 0s", 3, true)]
    public async Task A_declined_file_needs_consent_after_a_restart(string kind, long rollout, bool loads)
    {
        await DeclineFirstAndRunSecondAsync();
        await RestartAsync();
        _forecast = new(null, HasLines: false);

        var state = await SendAsync(CreateOrder(kind, rollout, "// 1"));

        Assert.Equal((loads ? "// 1" : "// 2", !loads), (_host.File?.Text, state.HasDeclined));
        Assert.Equal(loads ? null : "stage.drop", _host.FindProblem(hasLocalConfiguration: true)?["rules"]);
    }

    [Theory]
    [InlineData("automatic rollback", 1)]
    [InlineData("manual rollback", 3)]
    public async Task Only_a_reload_plans_a_declined_file_again_in_a_rollback(string kind, long rollout)
    {
        await DeclineFirstAndRunSecondAsync();
        var order = CreateOrder(kind, rollout, "// 1");
        Assert.True((await SendAsync(order)).HasDeclined);

        _forecast = new(RolloutFaults.Unreadable.Create(), HasLines: true);
        _host.Retry();
        Assert.Equal("revision.source_unreadable", (await SendAsync(order)).Fault?.Code);

        _forecast = new(null, HasLines: true);
        _host.Retry();
        Assert.Equal(rollout, (await SendAsync(order)).Rollout);
    }

    [Fact]
    public async Task A_declined_file_that_a_later_apply_has_loaded_needs_no_consent_in_a_rollback()
    {
        await DeclineFirstAndRunSecondAsync();
        Assert.Equal(3, (await SendAsync(CreateOrder("apply", 3, "// 1"))).Rollout);
        await OrderAsync(4);
        _forecast = new(RolloutFaults.StopsDelivery.Create(), HasLines: true);

        Assert.Equal(5, (await SendAsync(CreateOrder("manual rollback", 5, "// 1"))).Rollout);
    }

    [Theory]
    [InlineData("automatic rollback", 1)]
    [InlineData("apply", 2)] // other attributes select another file
    [InlineData("manual rollback", 3)]
    public async Task A_file_that_the_host_has_never_run_is_planned(string kind, long rollout)
    {
        await OrderAsync(2);
        _forecast = new(RolloutFaults.StopsDelivery.Create(), HasLines: true);

        await _host.AnswerAsync(new Request { RunRevision = CreateOrder(kind, rollout, "// 1") }, default);

        await AdvanceUntilAsync(() => _host.Describe().HasDeclined || _host.File?.Text != "// 2");
        Assert.Equal("// 2", _host.File?.Text);
    }

    [Theory]
    [InlineData("shpo")]
    [InlineData("")]
    [InlineData("a b\n%20ä")]
    public async Task A_mistyped_tenant_fails_again_after_a_restart_and_its_correction_passes(string tenant)
    {
        _loading = () => HoldLine(tenant);
        Assert.Equal("revision.undeliverable", (await OrderAsync(1)).Fault?.Code);

        await RestartAsync();

        Assert.Equal("revision.undeliverable", (await OrderAsync(2)).Fault?.Code);
        _loading = () => { };
        Assert.Equal(3, (await OrderAsync(3)).Rollout);
    }

    [Fact]
    public async Task A_held_tenant_of_the_running_configuration_fails_no_trial_after_a_restart()
    {
        HoldLine("old");
        _loading = () => HoldLine("old");
        Assert.Equal(1, (await OrderAsync(1)).Rollout);

        await RestartAsync();

        Assert.Equal(2, (await OrderAsync(2)).Rollout);
    }

    [Fact]
    [Provokes("revision.drops_everything")]
    public async Task A_host_that_had_no_lines_reports_ten_minutes_of_drops_until_a_line_passes()
    {
        _forecast = new(null, HasLines: false);
        await OrderAsync(1);
        await RestartAsync();

        Assert.Null(await PassAsync(minutes: 15));
        _traffic = new(5, 0, DroppedLines: 5);
        Assert.Null(await PassAsync(minutes: 9));
        Assert.Equal("revision.drops_everything", await PassAsync(minutes: 2));

        _traffic = new(6, SpooledLines: 1, 5);
        await AdvanceUntilAsync(() => Code is null && !new HostRevisionFiles(_folder.FullName).IsUntested);
    }

    [Theory]
    [InlineData(true, 1000)]
    [InlineData(false, 0)]
    public async Task A_revision_that_was_planned_on_lines_or_has_consent_is_not_watched(bool hasLines, int consentMs)
    {
        _forecast = new(null, hasLines);

        await OrderAsync(1, consentMs);

        Assert.False(new HostRevisionFiles(_folder.FullName).IsUntested);
    }

    [Fact]
    [Provokes("revision.none", "revision.not_loaded", "revision.crashed")]
    public async Task A_host_says_why_it_runs_no_revision_without_quoting_the_file()
    {
        Assert.Equal("revision.none", _host.FindProblem(hasLocalConfiguration: false)?.Code);

        _errors = ["default.alloy:1:1: wrong\npassword = hunter2"];
        Assert.DoesNotContain("hunter2", $"{await OrderAsync(1)}");
        Assert.Equal("revision.not_loaded", Code);
        Assert.Equal(FaultLevel.Error, _host.FindProblem(hasLocalConfiguration: false)?.Level);

        await _stopAsync();
        await new HostRevisionFiles(_folder.FullName).BeginTrialAsync(2);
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
        var host = new Member("h", default, condition, default, new NodeState { SupportsRevisions = true })
        {
            Age = TimeSpan.FromSeconds(linkedSeconds),
        };

        Assert.Equal(outcome, $"{FleetPlanRoutes.Classify(host, "h", Revision.Empty, Revision.Empty).Outcome}");
    }

    private async Task RestartAsync()
    {
        await _stopAsync();
        _host = new(new(Managed: true), new HostRevisionFiles(_folder.FullName), new RecordingLog(), _time);
        _host.Restore();
        var stop = new CancellationTokenSource();
        var running = _host.RunAsync(new ManagedNode(
            _ => LoadAsync(), (_, _) => Task.FromResult(_forecast),
            new RevisionTrial(() => new([], _lanes, _traffic), _time), () => { }), stop.Token);
        _stopAsync = async () =>
        {
            await stop.CancelAsync();
            await Assert.ThrowsAnyAsync<OperationCanceledException>(() => running);
        };
    }

    private Task<IReadOnlyList<string>> LoadAsync()
    {
        _loading();
        return Task.FromResult(_errors);
    }

    private void HoldLine(string tenant) => _lanes =
    [
        new(new("loki.write.default", "e", tenant, 0), LaneState.Misconfigured, 1, 1, default, 0, 0, "", null)
        {
            Fault = LaneFaults.TenantHeld.Create(), BacklogBytes = _lanes.Sum(lane => lane.BacklogBytes) + 1,
        },
    ];

    /// <summary>The order that a coordinator sends for each kind of change.</summary>
    private static RunRevision CreateOrder(string kind, long rollout, string text)
    {
        RunRevision order = kind switch
        {
            "apply" or "resent" => new() { IsRollback = false, TrialMs = 1000, ConsentMs = 1000 },
            "--yes" => new() { IsRollback = false, TrialMs = 1000 },
            "--yes by 0.4.0" => new() { TrialMs = 1000 },
            "--trial 0s" => new() { IsRollback = false },
            "automatic rollback" => new() { IsRollback = false, ConsentMs = 1000 },
            "manual rollback" => new() { IsRollback = true, RollbackConsentMs = 1000 },
            "catch-up with a rollback" => new() { IsRollback = true, TrialMs = 1000 },
            _ => new(),
        };
        return new RunRevision(order) { Rollout = rollout, File = "default.alloy", Text = text };
    }

    private async Task DeclineFirstAndRunSecondAsync()
    {
        _forecast = new(RolloutFaults.StopsDelivery.Create().With("rules", "stage.drop"), HasLines: true);
        Assert.True((await OrderAsync(1)).HasDeclined);
        _forecast = new(null, HasLines: true);
        Assert.Equal(2, (await OrderAsync(2)).Rollout);
    }

    private Task<ManagedState> OrderAsync(long rollout, int consentMs = 1000) => SendAsync(new RunRevision
    {
        Rollout = rollout, File = "default.alloy", Text = $"// {rollout}", TrialMs = 1000, ConsentMs = consentMs,
    });

    private async Task<ManagedState> SendAsync(RunRevision order)
    {
        var rollout = order.Rollout;
        await _host.AnswerAsync(new Request { RunRevision = order }, default);
        await AdvanceUntilAsync(() => _host.Describe() is { IsOnTrial: false } state
            && (state.Rollout == rollout || state.FailedRollout == rollout));
        return _host.Describe();
    }

    private async Task<string?> PassAsync(int minutes)
    {
        var end = _time.GetUtcNow().AddMinutes(minutes);
        await AdvanceUntilAsync(() => _time.NextDue > end);
        return Code;
    }

    /// <summary>Polls, because the host writes real files between its timers.</summary>
    private async Task AdvanceUntilAsync(Func<bool> holds)
    {
        for (var polls = 0; !holds(); polls++)
        {
            Assert.True(polls < 30_000, $"the host is stuck: {_host.Describe()}");
            _time.AdvanceToNext();
            await Task.Delay(1);
        }
    }
}
