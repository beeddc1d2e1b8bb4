namespace Weir.EndToEnd.Tests.Support;

public sealed class LanesTests
{
    [Theory]
    [InlineData(1, 0.0, 1)]
    [InlineData(4, 0.0, 4)]
    [InlineData(4, 0.95, 2)]
    public async Task More_than_two_jobs_run_only_with_spare_CPU_time(int lanesMax, double load, int expected)
    {
        var end = new TaskCompletionSource<int>();
        var measurements = 0;
        var started = new List<int>();
        var lanes = new Lanes(lanesMax, async () => ++measurements <= 10 ? load : await end.Task);

        var running = lanes.RunAsync(Enumerable.Range(0, 6).Select(job => new Func<Task<int>>(async () =>
        {
            started.Add(job);
            return job + await end.Task;
        })));

        Assert.Equal(Enumerable.Range(0, expected), started);
        end.SetResult(0);
        Assert.Equal(Enumerable.Range(0, 6), await running);
    }

    [Fact]
    public void Time_of_low_priority_is_spare_and_stolen_time_is_not()
    {
        var before = CpuLoad.Parse("cpu  100 100 100 100 100 100 100 100 0 0");

        var after = CpuLoad.Parse("cpu  110 140 105 130 105 100 100 110 7 7");

        Assert.Equal(0.25, after.Since(before));
    }
}
