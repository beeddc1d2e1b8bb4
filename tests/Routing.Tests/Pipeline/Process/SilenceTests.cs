using System.Text;
using Weir.Protocol.Batches;
using Weir.Routing.Pipeline.Components;
using Weir.Routing.Pipeline.Process;
using Weir.Routing.Pipeline.Stages;
using Weir.Routing.Tests.Pipeline.Stages;

namespace Weir.Routing.Tests.Pipeline.Process;

/// <summary>Held lines time out by the silence of their stream, and never by Weir's own waiting.</summary>
public sealed class SilenceTests
{
    private static readonly MultilineOptions Join = new() { FirstLine = "^E", WaitMax = TimeSpan.FromSeconds(3) };

    private readonly ManualTime _time = new();
    private readonly CollectingReceiver _receiver = new();
    private readonly RecordingHost _host;

    public SilenceTests() => _host = new RecordingHost("loki.process.test", _time);

    [Fact]
    public async Task A_source_that_waits_for_its_turn_splits_no_block()
    {
        using var inlet = await OpenAsync(Join);
        await SendAsync(inlet, "a", "E one");

        _time.Advance(TimeSpan.FromMinutes(1));
        await SendAsync(inlet, "b", "other");
        _time.Advance(TimeSpan.FromMinutes(1));
        await SendAsync(inlet, "a", "at 1", "E two");

        Assert.Equal(["other", "E one\nat 1"], _receiver.Lines);
    }

    [Fact]
    public async Task Backpressure_does_not_count()
    {
        using var inlet = await OpenAsync(Join);

        for (var i = 0; i < 10; i++) await SendSlowlyAsync(inlet, i == 0 ? "a" : "b", i == 0 ? "E one" : "other");
        await inlet.ReleaseAsync(ending: false, default);

        Assert.DoesNotContain("E one", _receiver.Lines);
    }

    [Fact]
    public async Task A_pause_of_the_process_counts_only_if_the_source_is_still_idle_afterwards()
    {
        using var inlet = await OpenAsync(Join);
        await SendAsync(inlet, "a", "E one");
        await IdleAsync(inlet, 0, 60);
        await SendAsync(inlet, "a", "at 1");

        await IdleAsync(inlet, 0, 60);
        Assert.Empty(_receiver.Lines);
        await IdleAsync(inlet, 1);

        Assert.Equal(["E one\nat 1"], _receiver.Lines);
    }

    [Theory]
    [InlineData(false, "E one", 3)]
    [InlineData(true, "t stderr P panic", 30)]
    public async Task A_silent_stream_times_out_while_another_keeps_the_source_busy(
        bool isCri, string line, int seconds)
    {
        using var inlet = await OpenAsync(isCri ? new CriOptions() : Join);
        await SendAsync(inlet, "a", line);

        for (var i = 0; i < seconds * 2; i++)
        {
            Assert.True(inlet.HoldsLines);
            _time.Advance(TimeSpan.FromMilliseconds(500));
            await SendAsync(inlet, "b", "t stdout F request");
        }

        Assert.False(inlet.HoldsLines);
        Assert.EndsWith(_receiver.Lines[^1], line, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_source_that_never_catches_up_releases_a_block_behind_many_other_lines()
    {
        using var inlet = await OpenAsync(Join);
        await SendAsync(inlet, "a", "E one");
        var others = DeliveryFixture.Numbered(10_000);

        for (var i = 0; i < 3; i++) await SendSlowlyAsync(inlet, "b", others);
        Assert.True(inlet.HoldsLines);
        await SendSlowlyAsync(inlet, "b", others);

        Assert.Equal("E one", _receiver.Lines[^1]);
    }

    [Fact]
    public async Task Senders_that_wait_for_a_response_are_not_silent()
    {
        var source = new SourceKey("in", "pushes");
        using var held = new HeldLines(source, new MemoryPositions(), () => null, _host.Labels, _host.Events);
        using var inlet = await OpenAsync(Join);
        var batch = CreateBatch("a", "E one");
        batch.Checkpoint = held.BeginStep(1, "");
        await inlet.SendAsync(batch, default);
        held.EndStep();

        held.IsBlocked = true;
        await IdleAsync(inlet, 1, 1, 1, 1, 1);
        held.IsBlocked = false;
        await IdleAsync(inlet, 1, 1);
        Assert.Empty(_receiver.Lines);
        await IdleAsync(inlet, 1);

        Assert.Equal(["E one"], _receiver.Lines);
    }

    private async Task<ILogsInlet> OpenAsync(IStageOptions stage)
    {
        var component = new ProcessComponent(_host, StageRig.Process);
        await component.ApplyAsync(new ProcessOptions { ForwardTo = [_receiver], Stages = [stage] }, default);
        return component.Open();
    }

    private LogBatch CreateBatch(string stream, params string[] lines)
    {
        var batch = new LogBatch();
        var labels = _host.Labels.Of([new Label("job", stream)]);
        foreach (var line in lines) batch.Add(1, labels, Encoding.UTF8.GetBytes(line), resume: 0);
        return batch;
    }

    private ValueTask SendAsync(ILogsInlet inlet, string stream, params string[] lines) =>
        inlet.SendAsync(CreateBatch(stream, lines), default);

    /// <summary>The receiver takes a second to accept the batch.</summary>
    private async Task SendSlowlyAsync(ILogsInlet inlet, string stream, params string[] lines)
    {
        _receiver.Close();
        var sending = SendAsync(inlet, stream, lines);
        _time.Advance(TimeSpan.FromSeconds(1));
        _receiver.Open();
        await sending;
    }

    private async Task IdleAsync(ILogsInlet inlet, params int[] secondsBefore)
    {
        foreach (var seconds in secondsBefore)
        {
            _time.Advance(TimeSpan.FromSeconds(seconds));
            await inlet.ReleaseAsync(ending: false, default);
        }
    }
}
