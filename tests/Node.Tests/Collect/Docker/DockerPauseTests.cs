using System.Threading.Channels;
using Weir.Node.Tests.OperatingSystem.Sockets;
using Weir.Support;
using static Weir.Node.Tests.Collect.Docker.LogText;
using static Weir.Node.Tests.Collect.Docker.SourceTrial;

namespace Weir.Node.Tests.Collect.Docker;

/// <summary>The clock stands still, so a pause lasts until the test ends it.</summary>
public sealed class DockerPauseTests
{
    private readonly ManualTime _time = new();
    private readonly Channel<LogMessage> _unsent = Channel.CreateUnbounded<LogMessage>();
    private readonly List<LogMessage> _log = [];

    [Theory]
    [InlineData(3)]
    [InlineData(5_000)] // more than the socket holds
    public async Task A_container_that_exits_and_removes_itself_during_a_pause_is_read_to_its_end(int lastLines)
    {
        await using var trial = await StartPausedAsync();

        for (var i = 0; i < lastLines; i++) await WriteAsync();
        _unsent.Writer.Complete();
        trial.Engine.Remove("web");
        await trial.Engine.EventAsync("die", "web");
        await trial.Engine.EventAsync("destroy", "web");
        await trial.ApplyAsync(trial.Options with { Targets = [] });

        await _time.TickUntilAsync("all lines", () => trial.Receiver.Entries.Count >= _log.Count);
        Assert.Equal(Pauses.Lines(_log.Count), trial.Receiver.Lines);
    }

    [Fact]
    [Trait("Kind", "Slow")]
    public async Task A_stop_does_not_wait_for_a_pause_and_the_next_start_reads_its_lines()
    {
        await using var trial = await StartPausedAsync();
        await WriteAsync();

        await trial.StopAsync().WaitAsync(Signals.Patience);
        trial.Engine.AnswerLog("web", Sends(staysOpen: true, [.. _log]));
        await trial.StartAsync(Target("web"));

        await _time.TickUntilAsync("all lines", () => trial.Receiver.Entries.Count >= _log.Count);
        Assert.Equal(Pauses.Lines(_log.Count), trial.Receiver.Lines);
    }

    [Fact]
    public async Task A_container_that_starts_during_a_pause_is_read_at_once()
    {
        await using var trial = await StartPausedAsync();

        trial.Engine.Put("job");
        trial.Engine.AnswerLog("job", Sends(staysOpen: true, Out(1, "first")));
        await trial.ApplyAsync(trial.Options with { Targets = [Target("web"), Target("job")] });

        await trial.Receiver.UntilAsync("the first line", entries => entries.Any(entry => entry.Line == "first"));
    }

    private async Task<SourceTrial> StartPausedAsync()
    {
        var trial = await SourceTrial.CreateAsync(_time);
        trial.Engine.Put("web");
        trial.Engine.AnswerLog("web", async (_, answer, closed) =>
        {
            await foreach (var message in _unsent.Reader.ReadAllAsync(closed))
            {
                await answer.Body.WriteAsync(message.Frame(), closed);
                await answer.Body.FlushAsync(closed);
            }
        });
        await trial.StartAsync(Target("web"));
        await _time.WriteUntilPausedAsync(_ => WriteAsync(), () => trial.Receiver.Entries.Count);
        return trial;
    }

    private Task WriteAsync()
    {
        _log.Add(Out(_log.Count + 1, $"line {_log.Count}"));
        return _unsent.Writer.WriteAsync(_log[^1]).AsTask();
    }
}
