using Weir.Routing.Delivery.Lanes;
using Weir.Routing.Foundation.Faults;
using Weir.Routing.Foundation.Ports;
using Weir.Routing.Pipeline.Components;
using Weir.Routing.Rollouts;
using Weir.Support;

namespace Weir.Routing.Tests.Rollouts;

public sealed class RevisionTrialTests
{
    private readonly ManualTime _time = new();
    private readonly RevisionTrial _trial;
    private readonly Dictionary<string, LaneStatus> _lanes = [];
    private IReadOnlyList<ComponentState> _components = [];
    private bool _isBusy = true;
    private long _entries;

    public RevisionTrialTests() => _trial = new RevisionTrial(
        () => new HostVitals(_components, [.. _lanes.Values], new(_isBusy ? ++_entries : _entries, 0, 0)), _time);

    [Theory]
    [Provokes("revision.unhealthy")]
    [InlineData("loki.source.api", "component.crashed", false, true)]
    [InlineData("loki.source.api", "component.crashed", true, false)]
    [InlineData("loki.source.api", "source.blocked", false, false)]
    [InlineData("loki.source.file", "file.no_match", false, false)]
    [InlineData("local.file_match", "file.folder_unreadable", false, true)]
    [InlineData("loki.write", "destination.lane_failing", false, false)]
    [InlineData("loki.write", "destination.no_writer", false, true)]
    [InlineData("otelcol.exporter.otlp", "destination.lane_failing", false, false)]
    public void Only_a_new_fault_that_no_endpoint_causes_fails_the_trial(
        string name, string code, bool existedBefore, bool fails)
    {
        ComponentState[] broken = [ComponentState.Create(name, FaultCatalogue.Find(code)!.Create(), _time.GetUtcNow())];
        if (existedBefore) _components = broken;

        var fault = Run(() => _components = broken);

        Assert.Equal(fails ? $"revision.unhealthy {code}" : " ", $"{fault?.Code} {fault?["code"]}");
    }

    [Theory]
    [Provokes("revision.undeliverable")]
    [InlineData("shpo", LaneState.Misconfigured, "lane.tenant_held", true)]
    [InlineData("shpo", LaneState.Misconfigured, "lane.tenant_forbidden", true)]
    [InlineData("shpo", LaneState.Orphaned, "lane.unrouted", true)]
    [InlineData("shpo", LaneState.Retrying, "lane.no_destination", true)]
    [InlineData("shpo", LaneState.Misconfigured, "", true)]
    [InlineData("shop", LaneState.Misconfigured, "lane.tenant_held", false)]
    [InlineData("new", LaneState.Retrying, "", false)]
    [InlineData("new", LaneState.Throttled, "", false)]
    [InlineData("new", LaneState.Paused, "", false)]
    [InlineData("new", LaneState.Sending, "", false)]
    public void Only_a_new_tenant_that_is_held_or_rejected_fails_the_trial(
        string tenant, LaneState state, string code, bool fails)
    {
        SetLane("shop", LaneState.Idle, bytes: 0);

        var fault = Run(() => SetLane(tenant, state, code));

        Assert.Equal(fails ? "revision.undeliverable shpo" : " ", $"{fault?.Code} {fault?["tenant"]}");
    }

    [Fact]
    public void An_endpoint_that_rejects_all_tenants_is_in_an_outage()
    {
        SetLane("shop", LaneState.Misconfigured);

        Assert.Null(Run(() => SetLane("new", LaneState.Misconfigured)));
    }

    [Fact]
    public void The_held_lines_of_a_typo_excuse_no_later_mistake_and_do_not_fail_its_correction()
    {
        Assert.NotNull(Run(() => SetLane("shpo", LaneState.Misconfigured, "lane.tenant_held")));
        Assert.NotNull(Run(() => SetLane("shpo", LaneState.Misconfigured, "lane.tenant_held", bytes: 2)));
        Assert.Null(Run(() => SetLane("shop", LaneState.Idle, bytes: 0)));
        Assert.NotNull(Run(() => AddDeadLetter(400)));
    }

    [Theory]
    [InlineData("", false)]
    [InlineData("other", true)]
    public void An_old_backlog_excuses_only_the_rejections_of_its_own_tenant(string tenant, bool fails)
    {
        SetLane(tenant, LaneState.Retrying);

        Assert.Equal(fails, Run(() => AddDeadLetter(400)) is not null);
    }

    [Fact]
    public void The_end_of_a_trial_waits_for_the_response_to_its_last_lines()
    {
        using var late = _time.CreateTimer(
            _ => AddDeadLetter(400), null, TimeSpan.FromSeconds(32), Timeout.InfiniteTimeSpan);

        Assert.NotNull(Run(() => SetLane("shop", LaneState.Sending)));
    }

    [Theory]
    [InlineData(400, false, true)]
    [InlineData(400, true, false)]
    [InlineData(503, false, false)]
    [InlineData(429, false, false)]
    [InlineData(0, false, false)]
    public void Only_new_rejections_of_content_fail_the_trial(int status, bool existedBefore, bool fails)
    {
        if (existedBefore) AddDeadLetter(status);

        Assert.Equal(fails, Run(() => AddDeadLetter(status)) is not null);
    }

    [Fact]
    [Provokes("revision.dead_letters")]
    public void A_revision_that_produced_dead_letters_fails_again()
    {
        Assert.Equal("revision.dead_letters", Run(() => AddDeadLetter(400))?.Code);
        Assert.Equal("400", Run(() => AddDeadLetter(400))?["status"]);
    }

    [Theory]
    [Provokes("revision.stopped_reading")]
    [InlineData(true, true, "revision.stopped_reading")]
    [InlineData(false, true, null)]
    [InlineData(true, false, null)]
    public void Silence_fails_the_trial_if_it_is_unexpected_and_ends_with_the_previous_configuration(
        bool expectsData, bool resumes, string? code)
    {
        var runsNext = false;

        var fault = Run(() => (_isBusy, runsNext) = (false, true), () => (_isBusy, runsNext) = (resumes, false),
            expectsData);

        Assert.Equal((code, code is null), (fault?.Code, runsNext));
    }

    private void SetLane(string tenant, LaneState state, string code = "", int bytes = 1) => _lanes[tenant] = new(
        new("loki.write.default", "e", tenant, 0), state, bytes, bytes, TimeSpan.FromMinutes(bytes), 0, 0, "", null)
    {
        Fault = FaultCatalogue.Find(code)?.Create(),
    };

    private void AddDeadLetter(int status) => _trial.NoteDeadLetter(new DeadLetter(
        new("loki.write.default", "e", "", 0), default, default, DropReason.IngesterError, status, "", default));

    private Fault? Run(Action loadNext, Action? loadPrevious = null, bool expectsData = true)
    {
        Fault? fault = null;
        Assert.True(new Schedule(1).Run(_time, TimeSpan.FromMinutes(1), async () => fault = await _trial.RunAsync(
            TimeSpan.FromSeconds(30), () => LoadAsync(loadNext), () => LoadAsync(loadPrevious), expectsData,
            CancellationToken.None)));
        return fault;

        async Task<Fault?> LoadAsync(Action? load)
        {
            await Task.Delay(TimeSpan.FromMilliseconds(10), _time);
            load?.Invoke();
            return null;
        }
    }
}
