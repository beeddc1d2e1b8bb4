using System.Text;
using Weir.Protocol.Batches;
using Weir.Routing.Pipeline.Process;
using Weir.Routing.Pipeline.Stages;

namespace Weir.Routing.Tests.Pipeline.Process;

public sealed class FudgedTimestampTests
{
    private readonly ManualTime _time = new();
    private readonly CollectingReceiver _receiver = new();

    [Theory]
    [InlineData("fudge", 600, 5, 3, false, true)]
    [InlineData("fudge", 600, 2000, 1, false, true)] // a backlog in another format
    [InlineData("fudge", 600, 200, 1, false, false)] // a stack trace at the end of a backlog
    [InlineData("fudge", 600, 5, 3, true, false)] // entries of several lines
    [InlineData("fudge", 0, 5, 3, false, false)]
    [InlineData("skip", 600, 5, 3, false, false)]
    [Provokes("component.timestamp_fudged")]
    public async Task A_stream_that_keeps_failing_is_noted_when_its_time_is_minutes_old(
        string action, int ageSeconds, int failures, int batches, bool isEachDated, bool isNoted)
    {
        var host = new RecordingHost("loki.process.test", _time);
        await using var component = new ProcessComponent(host, new StageProcess(_ => [], _ => null));
        var options = Configured.Options<ProcessOptions>($$"""
            loki.process "test" {
              forward_to = []
              stage.regex { expression = "(?P<time>.+)" }
              stage.timestamp {
                source            = "time"
                format            = "Unix"
                action_on_failure = "{{action}}"
              }
            }
            """);
        await component.ApplyAsync(options with { ForwardTo = [_receiver] }, default);
        using var inlet = component.Open();

        for (var i = 0; i < batches; i++)
        {
            var batch = new LogBatch();
            if (i == 0 || isEachDated) Add(batch, $"{_time.GetUtcNow().ToUnixTimeSeconds() - ageSeconds}");
            for (var line = 0; line < failures; line++) Add(batch, "no time");
            await inlet.SendAsync(batch, default);
            _time.Advance(TimeSpan.FromSeconds(10));
        }

        Assert.Equal(isNoted ? ["component.timestamp_fudged"] : [], host.Codes);

        void Add(LogBatch batch, string line) => batch.Add(
            timestamp: 1, host.Labels.Of([new Label("job", "a")]), batch.Append(Encoding.UTF8.GetBytes(line)),
            line.Length, resume: 0);
    }
}
