using System.Text;
using Weir.Protocol.Batches;
using Weir.Routing.Pipeline.Process;
using Weir.Routing.Pipeline.Stages;

namespace Weir.Routing.Tests.Pipeline.Process;

public sealed class HeldLinesTests
{
    [Fact]
    public async Task After_an_abandoned_step_the_stages_hold_the_durable_lines_again()
    {
        var (host, positions) = (new RecordingHost("loki.process.first"), new MemoryPositions());
        var (receiver, source) = (new CollectingReceiver(), new SourceKey("loki.source.api.in", "pushes"));
        await using var process = new ProcessComponent(host, new(File.ReadAllBytes, _ => null));
        var join = new MultilineOptions { FirstLine = "^E", WaitMax = TimeSpan.FromHours(1) };
        await process.ApplyAsync(new ProcessOptions { ForwardTo = [receiver], Stages = [join] }, default);
        using var held = new HeldLines(source, positions, () => null, host.Labels, host.Events);
        using var inlet = process.Open();
        await SendAsync(1, "E one");
        held.EndStep();
        await SendAsync(2, "at a");

        held.AbandonStep();

        Assert.True(held.IsInDoubt);
        held.Resume(await positions.ResumeAsync(source, default));
        await SendAsync(2, "at a", "E two");
        Assert.Equal(["E one\nat a"], receiver.Lines);

        ValueTask SendAsync(long offset, params string[] lines)
        {
            var batch = new LogBatch { Checkpoint = held.BeginStep(offset, "") };
            foreach (var line in lines) batch.Add(1, host.Labels.Empty, Encoding.UTF8.GetBytes(line), resume: 0);
            return inlet.SendAsync(batch, default);
        }
    }
}
