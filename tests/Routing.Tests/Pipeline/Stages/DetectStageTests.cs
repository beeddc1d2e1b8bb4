using System.Text;
using Weir.Protocol.Batches;
using Weir.Routing.Pipeline.Components;
using Weir.Routing.Pipeline.Process;
using Weir.Routing.Pipeline.Stages;
using Weir.Routing.Tests.Expressions.Entries;
using Weir.Support;

namespace Weir.Routing.Tests.Pipeline.Stages;

public sealed class DetectStageTests
{
    private const string Frame = "\tat a.B.c(B.java:1)";

    private static readonly SourceKey Source = new("loki.source.file.test", "app.log");

    [Fact]
    public void An_entry_has_the_time_and_labels_of_its_first_line_and_an_extracted_level()
    {
        var rig = new StageRig(new DetectOptions(), new Probe("level"));

        var batch = rig.Run(
            rig.Batch(("WARN slow", "a=1"), ("plain", "a=2"), ("java.io.IOException: x", "a=1"), (Frame, "a=1")),
            ending: true);

        Assert.Equal([$"WARN slow\njava.io.IOException: x\n{Frame}", "plain"], StageRig.Lines(batch));
        Assert.Equal((StageRig.Now, "a=1", ""), (batch[0].Timestamp, StageRig.Show(batch[0].Labels), Metadata(batch)));
        Assert.Equal("level=warn", rig.Probed);
    }

    [Theory]
    [InlineData("""{"level":"error"}""")]
    [InlineData("level=error msg=failed")]
    [InlineData("203.0.113.3 - - [31/Jan/2026:08:00:00 +0000] \"GET / HTTP/1.1\" 500 17")]
    public void A_record_is_never_held_and_releases_the_entry_before_it(string record)
    {
        var rig = new StageRig(new DetectOptions());
        Assert.Empty(rig.Lines("ERROR x"));

        Assert.Equal(["ERROR x", record], rig.Lines(record));
        Assert.False(rig.Pipeline.HoldsLines);
    }

    [Fact]
    public void A_held_entry_leaves_when_its_own_stream_has_been_silent()
    {
        var rig = new StageRig(new DetectOptions(), new Probe("level"));
        rig.Run(rig.Batch(("ERROR quiet", "a=1"), ("ERROR busy", "a=2")));

        var early = rig.Run(rig.Batch((Frame, "a=2")), StageRig.Now + DetectStage.WaitMax - 1);
        var late = rig.Run(rig.Batch((Frame, "a=2")), StageRig.Now + DetectStage.WaitMax);

        Assert.Empty(StageRig.Lines(early));
        Assert.Equal(["ERROR quiet"], StageRig.Lines(late));
        Assert.Equal("level=error", rig.Probed);
    }

    [Fact]
    public void Stdout_and_stderr_are_joined_separately_under_equal_labels()
    {
        var rig = new StageRig(new DetectOptions());
        var batch = rig.Batch(("ERROR x", ""), ("tick", ""), (Frame, ""), ("  tock", ""));
        batch[0].IsStderr = batch[2].IsStderr = true;

        Assert.Equal([$"ERROR x\n{Frame}", "tick\n  tock"], StageRig.Lines(rig.Run(batch, ending: true)));
    }

    [Fact]
    public void Lines_that_keep_their_line_breaks_get_no_second_one()
    {
        var rig = new StageRig(new DetectOptions());

        Assert.Equal([$"ERROR x\n{Frame}\n"], rig.Lines("ERROR x\n", $"{Frame}\n", "INFO y\n"));
    }

    [Fact]
    public void Without_joining_nothing_is_held_and_an_entry_still_has_one_level()
    {
        var rig = new StageRig(new DetectOptions { JoinsLines = false }, new Probe("level"));

        Assert.Equal(["WARN slow"], rig.Lines("WARN slow"));
        Assert.Equal(2, rig.Lines("java.io.IOException: x", Frame).Length);
        Assert.Equal("level=warn", rig.Probed);
    }

    [Fact]
    public void Beyond_the_limit_of_streams_everything_is_released()
    {
        var rig = new StageRig(new DetectOptions());
        rig.Lines("ERROR first");
        var lines = Enumerable.Range(0, MultilineStage.StreamsMax).Select(i => ("x", $"a={i}"));

        var batch = rig.Run(rig.Batch([.. lines]));

        Assert.Equal((MultilineStage.StreamsMax + 1, false), (batch.Count, rig.Pipeline.HoldsLines));
    }

    [Theory]
    [InlineData("""{"time":"x","msg":"\u001b[1mERROR x"}""")]
    [InlineData("2026-01-31 08:00:00 [main] the worker has served a request")]
    public void A_warm_stage_allocates_nothing(string line)
    {
        var rig = new StageRig(new DetectOptions());

        Allocations.AssertNone(() => rig.Run(rig.Reused(line, "a=1")));
    }

    [Fact]
    [Trait("Kind", "Slow")]
    public async Task Batches_kills_and_reloads_at_any_place_change_no_entry()
    {
        for (var seed = 0; seed < 200; seed++)
        {
            var random = new Random(seed);
            var entries = Enumerable.Range(0, 12).SelectMany(_ => new[]
            {
                Traces.Logged[random.Next(Traces.Logged.Length)], Traces.All[random.Next(Traces.All.Length)].Text,
            }).ToList();

            var received = await ReadFileAsync(Encoding.UTF8.GetBytes(string.Join('\n', entries) + "\n"), random);

            Assert.True(entries.SequenceEqual(received), $"seed {seed}:\n{string.Join("\n--\n", received)}");
        }
    }

    private static string Metadata(LogBatch batch) => StageRig.Metadata(batch, 0);

    /// <summary>Reads as a file source does. A kill forgets the stages, and resumes at the durable position.</summary>
    private static async Task<IReadOnlyList<string>> ReadFileAsync(byte[] file, Random random)
    {
        var positions = new MemoryPositions();
        var receiver = new CollectingReceiver();
        var host = new RecordingHost("loki.process.test", new ManualTime());
        await using var component = new ProcessComponent(host, StageRig.Process);
        ProcessOptions Configure(int version) => new()
        {
            ForwardTo = [receiver], Stages = [new DetectOptions(), new DropOptions { Expression = $"never{version}" }],
        };
        await component.ApplyAsync(Configure(0), default);
        var inlet = component.Open();
        for (var offset = 0; offset < file.Length;)
        {
            await inlet.SendAsync(ReadBatch(file, ref offset, random, host.Labels.Empty, positions), default);
            if (random.Next(5) == 0) await component.ApplyAsync(Configure(random.Next()), default);
            if (random.Next(8) != 0) continue;
            inlet.Dispose();
            inlet = component.Open();
            offset = (int)((await positions.ResumeAsync(Source, default))?.Offset ?? 0);
        }

        await inlet.ReleaseAsync(ending: true, default);
        inlet.Dispose();
        return receiver.Lines;
    }

    private static LogBatch ReadBatch(
        byte[] file, ref int offset, Random random, LabelSet labels, MemoryPositions positions)
    {
        var batch = new LogBatch();
        for (var lines = random.Next(1, 9); lines > 0 && offset < file.Length; lines--)
        {
            var length = file.AsSpan(offset).IndexOf((byte)'\n');
            // Sources leave the line break in the arena, or copy each line without it.
            var start = batch.Append(file.AsSpan(offset, length + random.Next(2)));
            batch.Add(StageRig.Now, labels, start, length, offset);
            offset += length + 1;
        }

        batch.Checkpoint = positions.Begin(new SourcePosition(Source, offset, ""));
        return batch;
    }
}
