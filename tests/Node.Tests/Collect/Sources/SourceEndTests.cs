using System.IO.Pipelines;
using Weir.Node.Collect.ContainerLogs;
using Weir.Node.Collect.Sources.Stdin;
using Weir.Node.Tests.Collect.Docker;
using Weir.Protocol.Batches;
using Weir.Routing.Pipeline.Components;
using Weir.Routing.Pipeline.Process;
using Weir.Routing.Pipeline.Stages;
using Weir.Support;
using static Weir.Node.Tests.Collect.Docker.LogText;

namespace Weir.Node.Tests.Collect.Sources;

/// <summary>However a source ends, the lines that a stage holds are delivered, read again, or counted as lost.
/// </summary>
public sealed class SourceEndTests
{
    private readonly CollectingReceiver _receiver = new();
    private readonly RecordingHost _host = new("loki.process.join");

    [Theory]
    [InlineData(409, false)]
    [InlineData(409, true)]
    [InlineData(500, true)]
    [InlineData(404, true)]
    public async Task A_removed_container_delivers_its_last_entry_whole(int status, bool isGoneThen)
    {
        await using var process = await CreateJoinAsync();
        await using var trial = await SourceTrial.CreateAsync();
        trial.Engine.Put("job");
        trial.Engine.AnswerLog("job", async (query, answer, closed) =>
        {
            await SourceTrial.Sends(staysOpen: false, Out(1, "E one"), Piece(2, " at 1"))(query, answer, closed);
            trial.Engine.StatusOf = path =>
            {
                if (!path.EndsWith("/logs", StringComparison.Ordinal)) return 0;
                if (isGoneThen) trial.Engine.Remove("job");
                return status;
            };
        });

        await trial.StartAsync();
        await trial.ApplyAsync(trial.Options with { Targets = [SourceTrial.Target("job")], ForwardTo = [process] });

        Assert.Equal(["E one\n at 1"], await _receiver.LinesAsync(1));
        if (isGoneThen) await Signals.PollAsync("the tail's end", () => trial.Tails.Count == 0);
        Assert.Equal(0, CountMissed(trial.Host));
    }

    [Fact]
    public async Task The_last_line_that_Docker_20_leaves_out_is_fetched_before_the_removal()
    {
        await using var trial = await SourceTrial.CreateAsync();
        trial.Engine.Put("job");
        trial.Engine.AnswerLog("job", SourceTrial.Sends(staysOpen: false, Out(1, "a")));
        trial.Engine.AnswerLog("job", SourceTrial.Sends(staysOpen: false, Out(1, "a"), Piece(2, "last")));
        trial.Engine.ApiVersion = "1.41";
        var inspections = 0;
        trial.Engine.Intercept = (context, _) =>
        {
            if (context.Request.Path == "/containers/job/json" && ++inspections == 2) trial.Engine.Remove("job");
            return null;
        };

        await trial.StartAsync(SourceTrial.Target("job"));

        Assert.Equal(["a", "last"], await trial.Receiver.LinesAsync(2));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_container_that_is_gone_after_a_crash_is_a_loss_if_a_stage_held_its_lines(bool wasHeld)
    {
        var positions = new MemoryPositions();
        var read = new ContainerPlace(Start, new StreamPlace(Start, 1, Start), default, 0);
        positions.Put(read.ToPosition(new SourceKey(_host.Id, "job")) with { Offset = wasHeld ? Start - 1 : Start });
        var logs = new OpenLogs(_host, positions, "container_log_removed");
        logs.Open("job", "job");

        await logs.CloseGoneAsync("job", isReadToEnd: true, default);

        Assert.Equal(wasHeld ? 1 : 0, CountMissed(_host));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Standard_input_delivers_what_it_has_read_at_a_stop_or_a_failure(bool isStopped)
    {
        var pipe = new Pipe();
        using var stop = new CancellationTokenSource();
        await using var process = await CreateJoinAsync();
        var source = new StdinSource(_host, new MemoryPositions(), () => pipe.Reader.AsStream(), () => true, () => { });
        await source.ApplyAsync((object)new StdinSourceOptions { ForwardTo = [process] }, default);
        var running = source.RunAsync(stop.Token);
        await pipe.Writer.WriteAsync("E one\nE two\n at 1"u8.ToArray());
        await _receiver.LinesAsync(1);

        if (isStopped) await stop.CancelAsync();
        else await pipe.Writer.CompleteAsync(new IOException("the pipe broke"));
        await running.WaitAsync(Signals.Patience).ConfigureAwait(
            ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext);

        Assert.Equal(["E one", "E two\n at 1"], _receiver.Lines);
    }

    [Theory]
    [InlineData(true, false, 0)]
    [InlineData(true, true, 1)]
    [InlineData(false, true, 1)]
    [InlineData(false, false, 1)]
    public async Task Closing_an_inlet_counts_held_lines_that_cannot_be_read_again(
        bool hasPosition, bool isPipe, int lost)
    {
        await using var process = await CreateJoinAsync();
        var positions = new MemoryPositions();
        var key = new SourceKey("source", "");
        var batch = new LogBatch
        {
            Checkpoint = hasPosition ? positions.Begin(new SourcePosition(key, 9, "")) : null,
            Losses = isPipe ? new StdinSource(_host, positions, () => Stream.Null, () => true, () => { }) : null,
        };
        batch.Add(1, _host.Labels.Of([new Label("job", "a")]), "E one"u8, resume: 3);

        using (var inlet = process.Open()) await inlet.SendAsync(batch, default);

        Assert.Equal(lost, CountMissed(_host));
        Assert.Equal(hasPosition ? 3 : null, positions.Find(key)?.Offset);
    }

    private static long CountMissed(RecordingHost host)
    {
        List<LedgerNote> notes = [];
        host.Events.Ledger.TakeTo(notes);
        return notes.Where(note => note.Outcome.StartsWith(LedgerOutcome.MissedPrefix, StringComparison.Ordinal))
            .Sum(note => note.Lines);
    }

    private async Task<ProcessComponent> CreateJoinAsync()
    {
        var process = new ProcessComponent(_host, new(File.ReadAllBytes, _ => null));
        var join = new MultilineOptions { FirstLine = "^E", WaitMax = TimeSpan.FromHours(1) };
        await process.ApplyAsync(new ProcessOptions { ForwardTo = [_receiver], Stages = [join] }, default);
        return process;
    }
}
