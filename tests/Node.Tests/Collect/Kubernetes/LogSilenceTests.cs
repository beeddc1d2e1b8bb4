using System.IO.Pipelines;
using Weir.Node.Collect.Kubernetes.Api;
using Weir.Support;

namespace Weir.Node.Tests.Collect.Kubernetes;

public sealed class LogSilenceTests
{
    private readonly ManualTime _time = new();

    [Fact]
    public void A_log_that_stays_quiet_is_opened_ever_more_rarely()
    {
        var silence = new LogSilence(_time);
        var limits = new List<double>();

        for (var i = 0; i < 7; i++)
        {
            limits.Add(silence.Limit.TotalSeconds);
            _time.Advance(silence.Limit);
        }

        Assert.Equal([5, 15, 60, 240, 960, 3600, 3600], limits);
    }

    [Theory]
    [InlineData(0.1, 5)]
    [InlineData(10, 30)]
    [InlineData(600, 60)]
    public void The_usual_pause_between_lines_sets_the_limit(double pauseSeconds, double limitSeconds)
    {
        var silence = new LogSilence(_time);
        _time.Advance(TimeSpan.FromHours(1));

        for (var i = 0; i < 100; i++)
        {
            _time.Advance(TimeSpan.FromSeconds(pauseSeconds));
            silence.NoteLines();
        }

        Assert.Equal(limitSeconds, silence.Limit.TotalSeconds);
    }

    [Fact]
    public void A_wait_for_the_pipeline_does_not_lengthen_the_limit()
    {
        var silence = new LogSilence(_time);

        silence.NoteSending(isSending: true);
        _time.Advance(TimeSpan.FromMinutes(20));
        silence.NoteSending(isSending: false);

        Assert.Equal(5, silence.Limit.TotalSeconds);
    }

    [Fact]
    public async Task Only_a_read_that_waits_is_ended()
    {
        var (silence, pipe, buffer) = (new LogSilence(_time), new Pipe(), new byte[1]);
        await using var log = silence.Guard(pipe.Reader.AsStream());
        await pipe.Writer.WriteAsync("ab"u8.ToArray());

        var first = await log.ReadAsync(buffer);
        _time.Advance(TimeSpan.FromHours(2));
        var (second, hasEnded) = (await log.ReadAsync(buffer), silence.TakeEnd());
        var third = log.ReadAsync(buffer);
        _time.Advance(TimeSpan.FromHours(1));

        Assert.Equal((1, 1, false, 0, true), (first, second, hasEnded, await third, silence.TakeEnd()));
    }
}
