using System.Net;
using Weir.Node.Fleet.Cluster;
using Weir.Support;

namespace Weir.Node.Tests.Faults;

public sealed class ProcessFaultTests : FaultTrial
{
    [Fact]
    [Provokes("node.crash_loop")]
    public async Task Three_unclean_exits_are_a_problem_for_ten_minutes_and_leave_the_probe_healthy()
    {
        Crash(0, 1, 1);
        await StartAsync("");

        await ExpectProblemsAsync("node.crash_loop");
        Assert.Equal(HttpStatusCode.OK, (await Admin.GetAsync("/-/healthy")).Status);
        Assert.Matches(@"weir_node_unclean_restarts\{.*\} 3", (await Admin.GetAsync("/metrics")).Text);
        await AskAsync("nodes");
        Assert.Matches(@"unclean restarts +health\n.* 3 +1 unhealthy", Output.ToString());
        Time.Skip(TimeSpan.FromMinutes(9));
        Assert.Equal(1, await CheckAsync());
        Time.Skip(TimeSpan.FromMinutes(1));
        Assert.Equal(0, await CheckAsync());
    }

    [Fact]
    public async Task A_normal_stop_ends_the_problem_and_normal_restarts_raise_none()
    {
        Crash(0, 0, 0);
        await StartAsync("");
        await ExpectProblemsAsync("node.crash_loop");

        for (var restart = 0; restart < 4; restart++)
        {
            await StopAsync();
            await StartAsync("");
            await StayHealthyAsync(Step);
        }
    }

    [Theory]
    [InlineData(false, 0, 0)]
    [InlineData(false, 6, 6, 6, 6)]
    [InlineData(true, 0, 1, 1, 9, 9)]
    [InlineData(false, 0, 1, 1, 11)]
    public void A_loop_begins_with_three_exits_in_ten_minutes_and_ends_with_ten_minutes_without_one(
        bool isLoop, params int[] uptimeMinutes)
    {
        Crash(uptimeMinutes);

        Assert.Equal(isLoop, new UncleanExits(SpoolPath, Log, Time).Shown.Any());
    }

    [Fact]
    public async Task A_start_that_fails_with_a_message_is_not_a_crash_but_an_unexpected_exception_is()
    {
        await Assert.ThrowsAsync<IOException>(() => FailAsync(new IOException()));
        await Assert.ThrowsAsync<FormatException>(() => FailAsync(new FormatException()));

        Assert.Equal(1, new UncleanExits(Folder.FullName, Log, Time).Count);

        Task FailAsync(Exception failure) =>
            new UncleanExits(Folder.FullName, Log, Time).WatchAsync(() => Task.FromException<int>(failure));
    }

    [Fact]
    public void A_damaged_record_counts_as_one_exit()
    {
        Write("running", "\0\0 not a time\n");

        Assert.Equal(1, new UncleanExits(Folder.FullName, Log, Time).Count);
    }

    [Fact]
    [Provokes("node.task_failed")]
    public async Task A_background_task_that_failed_is_a_problem()
    {
        await StartAsync("");

        await Running.WatchAsync("watchdog", Task.FromException(new InvalidOperationException()));

        await ExpectProblemsAsync("node.task_failed");
    }

    [Fact]
    public async Task A_background_loop_is_restarted_after_a_fault()
    {
        await StartAsync("");
        var runs = 0;

        await Running.SuperviseAsync(
            "watchdog", _ => ++runs == 1 ? throw new InvalidOperationException() : Task.CompletedTask, default);

        Assert.Equal(2, runs);
        Assert.Empty(Running.FailedTasks);
    }

    /// <summary>Starts that are never followed by a stop.</summary>
    private void Crash(params int[] uptimeMinutes)
    {
        Directory.CreateDirectory(SpoolPath);
        foreach (var minutes in uptimeMinutes)
        {
            _ = new UncleanExits(SpoolPath, Log, Time);
            Time.Skip(TimeSpan.FromMinutes(minutes));
        }
    }
}
