using Weir.Node.Collect.ContainerLogs;
using Weir.Node.Collect.Docker;
using Weir.Protocol.Batches;
using Weir.Routing.Configuration.Http;
using Weir.Routing.Delivery.Ledger;
using Weir.Routing.Pipeline.Components;
using Weir.Support;
using static Weir.Node.Tests.Collect.Docker.LogText;
using static Weir.Node.Tests.Collect.Docker.SourceTrial;

namespace Weir.Node.Tests.Collect.Docker;

public sealed class PositionKeeperTests
{
    [Theory]
    [InlineData(4, 0, "exists", "gone", "gone later", "gone last")]
    [InlineData(2, 0, "exists", "gone last")]
    [InlineData(2, 500, "exists", "gone", "gone later", "gone last")]
    public async Task Only_beyond_the_limit_are_the_oldest_positions_of_removed_containers_forgotten(
        int limit, int status, params string[] kept)
    {
        await using var engine = await FakeEngine.StartAsync();
        engine.Put("exists", state: "exited");
        engine.FailWith = status;
        var host = new RecordingHost("loki.source.docker.t");
        var positions = new MemoryPositions();
        using var api = DockerEngine.Connect(engine.Host, new HttpClientOptions(), host.Time);
        string[] others = [PositionKeeper.WatchedSinceKey, "events", "tailed"];
        foreach (var (age, id) in others.Concat(["exists", "gone", "gone later", "gone last"]).Index())
            positions.Put(new SourcePosition(new SourceKey(host.Id, id), age, ""));
        var context = new TailContext(
            host, api, positions, new DockerMetrics(host.Events, host.Id), () => [], default, "");
        var keeper = new PositionKeeper(context, limit);
        keeper.NoteFollowed(["tailed"]);

        Assert.Equal(status == 0, await keeper.TryCheckAsync(default));

        Assert.Equal(
            others.Concat(kept), positions.List(host.Id).OrderBy(one => one.Offset).Select(one => one.Source.Key));
        Assert.Equal(limit == 4, engine.Requests.Count == 0);
    }

    [Theory]
    [InlineData("weir-1", true, false, 0)]
    [InlineData("weir-1", true, true, 0)]
    [InlineData("weir-1", false, false, 1)]
    [InlineData("weir-2", true, false, 1)]
    public async Task Only_the_container_that_Weirs_own_has_replaced_leaves_no_note(
        string name, bool isMainProcess, bool hadBacklog, int notes)
    {
        await using var engine = await FakeEngine.StartAsync();
        engine.Put("weir-1");
        var host = new RecordingHost("loki.source.docker.t");
        var positions = new MemoryPositions();
        using var api = DockerEngine.Connect(engine.Host, new HttpClientOptions(), host.Time);
        var before = new OpenLogs(host, positions, Losses.ContainerLogRemoved);
        before.Open("removed", name);
        if (hadBacklog) before.NoteLine("removed", Start);
        var metrics = new DockerMetrics(host.Events, host.Id);
        var context = new TailContext(host, api, positions, metrics, () => [], default, OwnId: "weir-1")
        {
            IsMainProcess = isMainProcess,
        };

        Assert.True(await new PositionKeeper(context).TryCheckAsync(default));

        var losses = new List<LedgerNote>();
        host.Events.Ledger.TakeTo(losses);
        Assert.Equal(hadBacklog ? 1 : 0, losses.Count(note => note.Outcome == "missed: container_log_removed"));
        Assert.Equal(notes, context.Logs.FindNotes().Count);
        Assert.Empty(context.Logs.List());
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_new_container_is_read_while_a_request_about_an_old_one_hangs(bool isPruned)
    {
        var time = new SkippingTime();
        await using var trial = await CreateAsync(time);
        for (var i = 0; isPruned && i <= PositionLimit.MissingMin; i++)
            trial.Positions.Put(new SourcePosition(new SourceKey(trial.Host.Id, $"old{i}"), i, ""));
        trial.Engine.Put("first");
        trial.Engine.AnswerLog("first", Sends(staysOpen: true, Out(1, "a")));
        await trial.StartAsync(Target("first"));
        await trial.Receiver.LinesAsync(1);
        var hangs = new TaskCompletionSource();
        trial.Engine.Intercept = (context, closed) =>
        {
            if (context.Request.Path != (isPruned ? "/containers/old0/json" : "/containers/first/json")) return null;
            hangs.TrySetResult();
            return Task.Delay(Timeout.Infinite, closed);
        };
        if (isPruned) time.Skip(TimeSpan.FromSeconds(3));
        else await trial.ApplyAsync(trial.Options with { Targets = [] });
        await hangs.Task.WaitAsync(Signals.Patience);

        trial.Engine.Put("job");
        trial.Engine.AnswerLog("job", Sends(staysOpen: true, Out(1, "b")));
        await trial.ApplyAsync(trial.Options with { Targets = [Target("job")] });

        // Well before the request times out.
        Assert.Equal(["a", "b"], await trial.Receiver.LinesAsync(2).WaitAsync(DockerEngine.AnswerTimeout / 2));
    }
}
