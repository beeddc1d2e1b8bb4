using Weir.Node.Operate.Status;
using Weir.Routing.Cluster.Overview;
using Weir.Support;

namespace Weir.Node.Tests.Operate.Status;

public sealed class StatusCheckTests
{
    private const int Never = 1000;

    [Theory]
    [InlineData(0, 0, 0, 0)] // a healthy node
    [InlineData(0, Never, 1, 0)] // a problem, long after the start
    [InlineData(4, 4, 0, 4)] // the hosts reconnect
    [InlineData(4, 7, 0, 7)] // their first reports still have failed pushes
    [InlineData(15, Never, 1, 25)] // a host is missing
    [InlineData(Never, Never, 2, 30)] // the writer is still reading its journal
    public void The_check_waits_only_for_a_writer_that_has_just_started(
        int settledAt, int healthyAt, int exitCode, int endsAt)
    {
        var time = new ManualTime();
        var startedAt = time.GetTimestamp();
        var check = new StatusCheck(ProblemLevel.Warning, time);

        Assert.True(new Schedule(1).Run(time, TimeSpan.FromHours(1), async () =>
        {
            var overview = await check.ReadAsync(_ => Task.FromResult(Describe(GetSeconds())), default);
            Assert.Equal((exitCode, endsAt), (check.GetExitCode(overview), GetSeconds()));
        }));

        int GetSeconds() => (int)time.GetElapsedTime(startedAt).TotalSeconds;

        ClusterOverview Describe(int now)
        {
            var level = now >= settledAt && now < healthyAt ? ProblemLevel.Error : ProblemLevel.Ok;
            return new("w", default, level, "", [], new(0, 0, 0, 0), new(0, 0, 0)) { IsSettling = now < settledAt };
        }
    }
}
