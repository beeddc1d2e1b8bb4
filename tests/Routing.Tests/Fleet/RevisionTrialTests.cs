using Weir.Routing.Delivery.Lanes;
using Weir.Routing.Fleet;
using Weir.Routing.Foundation.Ports;
using Weir.Routing.Pipeline.Components;
using Weir.Support;

namespace Weir.Routing.Tests.Fleet;

public sealed class RevisionTrialTests
{
    private readonly ManualTime _time = new();
    private readonly RevisionTrial _trial;
    private IReadOnlyList<ComponentState> _components = [];
    private bool _isBusy = true;
    private long _spooled;

    public RevisionTrialTests() => _trial = new RevisionTrial(
        () => new HostVitals(_components, _isBusy ? ++_spooled : _spooled, TimeSpan.Zero), _time);

    [Theory]
    [InlineData("loki.source.api", HealthState.Unhealthy, false, true)]
    [InlineData("loki.source.api", HealthState.Unhealthy, true, false)]
    [InlineData("loki.source.api", HealthState.Blocked, false, false)]
    [InlineData("loki.write", HealthState.Unhealthy, false, false)]
    [InlineData("otelcol.exporter.otlp", HealthState.Unhealthy, false, false)]
    public void Only_a_new_fault_that_no_endpoint_causes_fails_the_trial(
        string name, HealthState state, bool existedBefore, bool fails)
    {
        ComponentState[] broken = [new(name, name, new(state, "refused", _time.GetUtcNow()), [], null, null, null)];
        if (existedBefore) _components = broken;

        Assert.Equal(fails ? $"{name} became unhealthy: refused" : null, Run(() => _components = broken));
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
    public void A_revision_that_produced_dead_letters_fails_again()
    {
        Assert.Contains("dead letters", Run(() => AddDeadLetter(400)));
        Assert.Contains("dead letters", Run(() => AddDeadLetter(400)));
    }

    [Theory]
    [InlineData(true, false, true, true)]
    [InlineData(true, true, true, false)]
    [InlineData(true, false, false, false)]
    [InlineData(false, false, true, false)]
    public void Silence_fails_the_trial_if_it_is_new_unpredicted_and_ends_with_the_previous_configuration(
        bool wasBusy, bool isPredicted, bool resumes, bool fails)
    {
        (_isBusy, var runsNext) = (wasBusy, false);

        var fault = Run(() => (_isBusy, runsNext) = (false, true), () => (_isBusy, runsNext) = (resumes, false),
            isPredicted);

        Assert.Equal((fails, !fails), (fault is not null, runsNext));
    }

    private void AddDeadLetter(int status) => _trial.NoteDeadLetter(new DeadLetter(
        new("loki.write.default", "e", "", 0), default, default, DropReason.IngesterError, status, "", default));

    private string? Run(Action loadNext, Action? loadPrevious = null, bool isPredicted = false)
    {
        string? fault = null;
        Assert.True(new Schedule(1).Run(_time, TimeSpan.FromMinutes(1), async () => fault = await _trial.RunAsync(
            TimeSpan.FromSeconds(30), () => LoadAsync(loadNext), () => LoadAsync(loadPrevious),
            () => Task.FromResult(isPredicted), CancellationToken.None)));
        return fault;

        async Task<string?> LoadAsync(Action? load)
        {
            await Task.Delay(TimeSpan.FromMilliseconds(10), _time);
            load?.Invoke();
            return null;
        }
    }
}
