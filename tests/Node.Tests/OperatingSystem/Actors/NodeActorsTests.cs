using System.Threading.Channels;
using Akka.Actor;
using Akka.Event;
using Akka.Streams;
using Akka.Streams.Dsl;
using Weir.Node.OperatingSystem.Actors;
using Weir.Routing.Foundation.Loops;
using Weir.Routing.Foundation.Metrics;
using Weir.Support;

namespace Weir.Node.Tests.OperatingSystem.Actors;

/// <summary>The tree of <see cref="Supervisor"/>s on Akka, with a clock that stands still.</summary>
public sealed class NodeActorsTests : IAsyncLifetime
{
    private static readonly RestartPolicy Twice =
        new(2, TimeSpan.FromSeconds(1), TimeSpan.FromSeconds(30), TimeSpan.FromMinutes(1));

    private readonly ManualTime _time = new();
    private readonly RecordingLog _log = new();
    private readonly Channel<TaskCompletionSource> _runs = Channel.CreateUnbounded<TaskCompletionSource>();
    private readonly NodeActors _actors;
    private readonly NodeEvents _events;
    private readonly Supervisor _host;

    public NodeActorsTests()
    {
        _actors = new NodeActors(_log, _time);
        _events = new NodeEvents(_log, new MetricRegistry()) { Supervision = _actors };
        _host = new Supervisor("web-1", "host", _events, _time);
    }

    public Task InitializeAsync() => Task.CompletedTask;

    public async Task DisposeAsync() => await _actors.DisposeAsync();

    [Fact]
    public void Actors_have_a_small_mailbox_that_keeps_the_order()
    {
        var queue = Assert.IsType<LinkedMessages>(
            _actors.System.Mailboxes.Lookup("akka.actor.default-mailbox").Create(ActorRefs.Nobody, _actors.System));

        foreach (var message in "abc") queue.Enqueue(ActorRefs.Nobody, new Envelope(message, ActorRefs.Nobody));
        var taken = "";
        while (queue.TryDequeue(out var envelope)) taken += envelope.Message;

        Assert.Equal(("abc", false), (taken, queue.HasMessages));
    }

    [Fact]
    public async Task A_loop_is_an_actor_below_its_parents_while_it_runs()
    {
        var graph = new Supervisor("graph", "graph", _events, _time);
        _host.Adopt(graph);
        var file = graph.CreateChild("loki.source.file.app", "component").CreateChild("/var/log/ä b.log", "file");
        var run = file.RunAsync(RunAsync, Twice, default);
        var loop = await NextRunAsync();

        var actor = await FindAsync("/user/agent/graph~*/loki.source.file.app~*/_var_log___b.log~*/loop");
        var branch = await FindAsync("/user/agent/graph~*");
        loop.SetResult();

        await run.WaitAsync(Signals.Patience);
        await Task.WhenAll(actor.WatchAsync(), branch.WatchAsync()).WaitAsync(Signals.Patience);
    }

    [Fact]
    public async Task The_backoff_doubles_and_the_last_fault_goes_to_the_owner()
    {
        var run = _host.CreateChild("tail", "loop").RunAsync(RunAsync, Twice, default);

        TimeSpan[] delays = [await FaultAsync(), await FaultAsync()];
        var shown = Assert.Single(_host.Status.Children);
        (await NextRunAsync()).SetException(new IOException("the last"));

        Assert.Equal([TimeSpan.FromSeconds(1), TimeSpan.FromSeconds(2)], delays);
        Assert.Equal((2, "IOException: the disk"), (shown.Restarts, shown.LastFault?.Cause));
        var last = await Assert.ThrowsAsync<IOException>(() => run.WaitAsync(Signals.Patience));
        Assert.Equal("the last", last.Message);
        Assert.Equal(3, _log.Lines.Count(line => !line.StartsWith("Debug", StringComparison.Ordinal)));
    }

    [Fact]
    public async Task A_long_healthy_run_earns_a_fresh_budget()
    {
        var run = _host.CreateChild("tail", "loop").RunAsync(RunAsync, Twice, default);
        await FaultAsync();
        await FaultAsync();

        var delay = await FaultAsync(after: TimeSpan.FromMinutes(2));
        (await NextRunAsync()).SetResult();

        Assert.Equal(Twice.DelayMin, delay);
        await run.WaitAsync(Signals.Patience);
    }

    [Fact]
    public async Task A_timeout_is_a_fault_with_its_cause()
    {
        var never = new RestartPolicy(0, TimeSpan.Zero, TimeSpan.Zero, TimeSpan.MaxValue);

        var run = _host.CreateChild("connection", "loop").RunAsync(
            async _ =>
            {
                await Task.Yield();
                throw new OperationCanceledException("no answer");
            },
            never, default);

        await Assert.ThrowsAsync<OperationCanceledException>(() => run.WaitAsync(Signals.Patience));
        await _log.SeenAsync("OperationCanceledException: no answer");
    }

    [Fact]
    public async Task A_stop_waits_for_the_loop_and_is_no_fault()
    {
        var run = _host.CreateChild("tail", "loop").RunAsync(RunAsync, Twice, new CancellationToken(canceled: true));

        var loop = await NextRunAsync();
        var wasRunning = !run.IsCompleted;
        loop.SetException(new IOException("closed"));

        Assert.True(wasRunning);
        await Assert.ThrowsAsync<IOException>(() => run.WaitAsync(Signals.Patience));
        Assert.DoesNotContain(_log.Lines, line => line.Contains("faulted", StringComparison.Ordinal));
    }

    [Fact]
    public async Task A_stop_at_any_moment_after_a_fault_does_not_wait_for_the_backoff()
    {
        // The clock stands, so a stop that is overlooked never ends. One branch comes and goes below all of them.
        var component = _host.CreateChild("component", "component");

        await Parallel.ForAsync(0, 500, async (index, _) =>
        {
            using var stop = new CancellationTokenSource();
            var began = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
            var run = component.CreateChild("tail", "loop").RunAsync(
                _ => began.TrySetResult() ? throw new IOException("the disk") : Task.CompletedTask, Twice, stop.Token);
            await began.Task.WaitAsync(Signals.Patience, CancellationToken.None);
            for (var turn = 0; turn < index % 20; turn++) await Task.Yield();
            await stop.CancelAsync();
            var end = await Record.ExceptionAsync(() => run.WaitAsync(Signals.Patience, CancellationToken.None));
            Assert.True(end is OperationCanceledException or IOException, $"{end}");
        });

        Assert.Empty(component.Status.Children);
    }

    [Fact]
    public async Task No_timer_is_armed_while_loops_and_streams_wait()
    {
        _ = _host.CreateChild("tail", "loop").RunAsync(RunAsync, Twice, default);
        await FaultAsync();
        await NextRunAsync();

        var first = await Source.Single("a fragment").RunWith(Sink.First<string>(), _actors.System.Materializer());

        Assert.Equal("a fragment", first);
        Assert.Null(_time.NextDue);
    }

    [Fact]
    public async Task The_end_of_the_system_does_not_wait_for_a_loop_that_hangs()
    {
        var actors = new NodeActors(_log, _time);
        var events = new NodeEvents(_log, new MetricRegistry()) { Supervision = actors };
        var run = new Supervisor("tail", "loop", events, _time).RunAsync(RunAsync, Twice, default);
        await NextRunAsync();

        await actors.DisposeAsync().AsTask().WaitAsync(Signals.Patience);

        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => run.WaitAsync(Signals.Patience));
    }

    [Fact]
    public void Akka_writes_to_the_log_of_the_node()
    {
        _actors.System.Log.Info("member {0} is up", 3);
        _actors.System.Log.Error(new IOException("the disk"), "cannot store");
        _actors.System.DeadLetters.Tell("a secret");

        Assert.Equal(
            [
                "Debug akka: member 3 is up source=ActorSystem(weir)",
                "Error akka: cannot store source=ActorSystem(weir) error=IOException: the disk",
            ],
            _log.Lines);
    }

    private Task RunAsync(CancellationToken cancel)
    {
        var run = new TaskCompletionSource();
        _runs.Writer.TryWrite(run);
        return run.Task;
    }

    private Task<TaskCompletionSource> NextRunAsync() => _runs.Reader.ReadAsync().AsTask().WaitAsync(Signals.Patience);

    private Task<IActorRef> FindAsync(string path) =>
        _actors.System.ActorSelection(path).ResolveOne(Signals.Patience);

    /// <returns>The backoff, which has passed.</returns>
    private async Task<TimeSpan> FaultAsync(TimeSpan after = default)
    {
        var run = await NextRunAsync();
        _time.Advance(after);
        run.SetException(new IOException("the disk"));
        var delay = await _time.ArmedAsync().WaitAsync(Signals.Patience);
        _time.Advance(delay);
        return delay;
    }
}
