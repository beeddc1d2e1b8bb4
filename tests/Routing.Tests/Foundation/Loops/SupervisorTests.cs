using Weir.Routing.Foundation.Loops;
using Weir.Routing.Foundation.Metrics;
using Weir.Support;

namespace Weir.Routing.Tests.Foundation.Loops;

public sealed class SupervisorTests
{
    private static readonly RestartPolicy Once =
        new(1, TimeSpan.FromSeconds(1), TimeSpan.FromSeconds(1), TimeSpan.FromMinutes(1));

    private readonly ManualTime _time = new();
    private readonly RecordingLog _log = new();
    private readonly MetricRegistry _metrics = new();
    private readonly Supervisor _host;

    public SupervisorTests() => _host = new Supervisor("host", "host", new NodeEvents(_log, _metrics), _time);

    [Fact]
    [Trait("Kind", "Slow")]
    public void Only_the_actors_that_faulted_last_keep_their_series()
    {
        var events = new NodeEvents(_log, _metrics);

        for (var i = 0; i < NodeEvents.FaultedActorsMax; i++) events.ActorFaulted($"{i}", 1, "cause");
        events.ActorFaulted("0", 2, "cause");
        events.ActorFaulted("new", 1, "cause");

        var faults = _metrics.Counter("weir_actor_faults_total", "", "actor");
        Assert.Equal([2, 0, 1, 1], "0 1 2 new".Split(' ').Select(actor => (int)faults.With(actor).Value));
    }

    [Fact]
    public async Task A_fault_restarts_its_own_branch_and_shows_its_cause()
    {
        using var stop = new CancellationTokenSource();
        var runs = 0;
        var calm = _host.CreateChild("calm", "loop").RunAsync(IdleAsync, Once, stop.Token);
        var faulty = _host.CreateChild("faulty", "loop", "the faulty one").RunAsync(
            cancel => runs++ == 0 ? throw new InvalidDataException("poison") : IdleAsync(cancel), Once, stop.Token);

        var before = _host.Status.Children;
        _time.Advance(await _time.ArmedAsync());
        var after = _host.Status.Children;

        Assert.Equal([("calm", ActorState.Running, 0), ("faulty", ActorState.Restarting, 1)], before.Select(Short));
        Assert.Equal([("calm", ActorState.Running, 0), ("faulty", ActorState.Running, 1)], after.Select(Short));
        Assert.Equal("InvalidDataException: poison", after[1].LastFault?.Cause);
        Assert.Equal(before[1].Since + Once.DelayMin, after[1].Since);
        Assert.Equal(1, _metrics.Counter("weir_actor_faults_total", "", "actor").With("the faulty one").Value);
        await stop.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => Task.WhenAll(calm, faulty));
        Assert.Empty(_host.Status.Children);
    }

    [Fact]
    public async Task A_child_that_does_not_heal_restarts_the_parent_that_awaits_it()
    {
        var runs = 0;
        var parent = _host.CreateChild("parent", "loop");
        var run = parent.RunAsync(
            async cancel =>
            {
                if (runs++ > 0) return;
                await parent.CreateChild("child", "loop")
                    .RunAsync(_ => throw new InvalidDataException("poison"), Once, cancel);
            },
            Once, default);

        _time.Advance(await _time.ArmedAsync()); // the child's only restart
        var escalated = parent.Status;
        _time.Advance(await _time.ArmedAsync());
        await run;

        Assert.Equal(("parent", ActorState.Restarting, 1), Short(escalated));
        Assert.Equal("InvalidDataException: poison", escalated.LastFault?.Cause);
        Assert.Empty(escalated.Children);
        Assert.Equal(2, runs);
    }

    [Fact]
    public async Task One_that_does_not_stop_by_the_deadline_is_left_behind_and_named_with_its_children()
    {
        var hanging = new TaskCompletionSource();
        var actor = _host.CreateChild("source", "component");
        actor.Adopt(new Supervisor("a.log", "file", new NodeEvents(_log, new MetricRegistry()), _time));
        var run = actor.RunAsync(_ => hanging.Task, RestartPolicy.Forever, new CancellationToken(canceled: true));

        var ended = actor.EndedAsync(run, TimeSpan.FromSeconds(30)).AsTask();
        var state = actor.Status.State;
        _time.Advance(await _time.ArmedAsync());

        Assert.False(await ended);
        Assert.Equal(ActorState.Stopping, state);
        Assert.Contains(_log.Lines, line =>
            line.Contains("did not stop in time", StringComparison.Ordinal)
            && line.Contains("a.log", StringComparison.Ordinal));
        hanging.SetResult();
        Assert.True(await actor.EndedAsync(run, TimeSpan.FromSeconds(30)));
    }

    private static Task IdleAsync(CancellationToken cancel) => Task.Delay(Timeout.Infinite, cancel);

    private static (string Name, ActorState State, int Restarts) Short(ActorStatus actor) =>
        (actor.Name, actor.State, actor.Restarts);
}
