using Weir.Support;

namespace Weir.Node.Tests.Faults;

/// <summary>The rows of the fault matrix that all sources with a log to tail share.</summary>
public abstract class TailMatrixTrial : FaultTrial
{
    protected const string Forward = "forward_to = [loki.process.p.receiver]";

    /// <summary>Longer than it takes for any lag or failure to become a problem.</summary>
    protected static readonly TimeSpan AlarmTime = TimeSpan.FromSeconds(90);

    private int _written;

    /// <summary>The configuration of the source, with <see cref="Forward"/>.</summary>
    protected abstract string Source { get; }

    [Fact]
    [Provokes("source.lagging")]
    public async Task A_pipeline_slower_than_its_input_is_a_problem_until_it_catches_up()
    {
        await WriteAsync(40);
        await StartSourceAsync(linesPerSecond: 1);
        EachStep = () => WriteAsync(6);
        await ExpectProblemsAsync("source.lagging");

        EachStep = () => Task.CompletedTask;
        await ReloadAsync(Configure(linesPerSecond: 100_000));

        await ExpectRecoveryAsync();
    }

    [Fact]
    public async Task A_busy_source_and_a_quiet_one_raise_no_alarm()
    {
        await StartHealthyAsync();

        EachStep = () => WriteAsync(3);
        await StayHealthyAsync(AlarmTime);
        EachStep = () => Task.CompletedTask;
        await StayHealthyAsync(AlarmTime);

        await ExpectRecoveryAsync();
        var progress = Running.Running().Where(one => !one.Name.StartsWith("discovery.", StringComparison.Ordinal))
            .Select(one => one.Progress).Single(one => one is not null)!;
        Assert.Equal((TimeSpan.Zero, true), (progress.Lag, progress.LastContact is not null));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_first_read_of_a_backlog_or_a_burst_raises_no_alarm_while_it_shrinks(bool isFirstRead)
    {
        await WriteAsync(isFirstRead ? 400 : 1, length: 10_000);
        await StartSourceAsync(linesPerSecond: 2);
        await ExpectLineAsync("line 1 ");
        if (!isFirstRead) await WriteAsync(400, length: 10_000);

        await StayHealthyAsync(AlarmTime);

        Assert.Contains(Running.Running(), one => one.Progress?.Lag >= TimeSpan.FromSeconds(59));
    }

    protected abstract Task AppendAsync(IReadOnlyList<(DateTimeOffset Time, string Text)> lines);

    protected Task WriteAsync(int count, int length = 0)
    {
        var (lines, now) = (new List<(DateTimeOffset, string)>(), Time.GetUtcNow());
        for (var i = 0; i < count; i++)
            lines.Add((now.AddMilliseconds(i), $"line {++_written} ".PadRight(length, 'x')));
        Time.Skip(TimeSpan.FromMilliseconds(count));
        return AppendAsync(lines);
    }

    protected Task StartSourceAsync(int linesPerSecond = 100_000) => StartAsync(Configure(linesPerSecond));

    protected async Task StartHealthyAsync()
    {
        await WriteAsync(1);
        await StartSourceAsync();
        await ExpectRecoveryAsync();
    }

    /// <summary>A new line and all earlier ones arrive once, and the check exits with 0.</summary>
    protected async Task ExpectRecoveryAsync()
    {
        await WriteAsync(1);
        await ExpectLineAsync($"line {_written} ");
        await ExpectHealthyAsync();
        Assert.Equal(Enumerable.Range(1, _written).Select(number => $"line {number} "), Lines);
    }

    private string Configure(int linesPerSecond) => $$"""
        {{Source}}
        loki.process "p" {
          stage.limit {
            rate  = {{linesPerSecond}}
            burst = {{linesPerSecond * 10}}
          }
          forward_to = [loki.write.out.receiver]
        }
        """;
}
