using Weir.Routing.Delivery.Ledger;
using Weir.Support;
using static Weir.Node.Tests.Collect.ContainerLogs.ReaderSimulation;

namespace Weir.Node.Tests.Collect.ContainerLogs;

public sealed class ReaderSimulationTests
{
    private const int AllFiles = 1000;

    private static readonly string[] Faults = ["burst", "blocked", "stall", "restart", "crash"];

    [Theory]
    [InlineData(ServerKind.Docker26, 1)]
    [InlineData(ServerKind.Docker26, AllFiles)]
    [InlineData(ServerKind.Docker28, 3)]
    [InlineData(ServerKind.Docker28, AllFiles)]
    [InlineData(ServerKind.Podman, AllFiles)]
    [InlineData(ServerKind.Kubelet, AllFiles)]
    [Trait("Kind", "Slow")]
    public void Every_line_is_delivered_once_or_reported_and_no_loss_is_reported_falsely(ServerKind kind, int filesMax)
    {
        string[] faults = kind <= ServerKind.Docker28 ? [.. Faults, "truncation", "clock"] : Faults;
        List<string> failures = [];
        for (var seed = 0; seed < Fuzz.Seeds(12, longRun: 50); seed++)
        {
            Run(seed, filesMax, async simulation =>
            {
                var story = $"seed {seed}";
                foreach (var fault in simulation.Random.GetItems(faults, 4).Append("removal"))
                {
                    await PlayAsync(simulation, fault);
                    var outcome = await simulation.SettleAsync();
                    story += $", {fault}";
                    var mayLose = fault == "removal" || filesMax < AllFiles;
                    var isReported = outcome.Loss.Length > 0 || outcome.HasNote;
                    var isRight = outcome.Missing == 0 ? outcome.Loss.Length == 0 : mayLose && isReported;
                    if (!isRight || outcome.Disordered > 0) failures.Add($"{story}: {outcome}");
                }
            }, kind);
        }

        Assert.True(failures.Count == 0, string.Join('\n', failures));
    }

    [Theory]
    [InlineData(ServerKind.Docker28)]
    [InlineData(ServerKind.Podman)]
    [InlineData(ServerKind.Kubelet)]
    public void A_short_run_at_any_time_after_a_stop_is_read_or_its_removal_is_reported(ServerKind kind)
    {
        for (var seed = 0; seed < Fuzz.Seeds(48, longRun: 500); seed++)
        {
            Run(seed, AllFiles, async simulation =>
            {
                var isRemoved = seed % 2 == 0;
                // Slow responses leave time for a whole run while the end of the last one is being confirmed.
                simulation.Server.OpenedAsync = _ => simulation.WaitAsync(simulation.Random.NextDouble());
                simulation.Server.Stop(isRemoved: false);
                await simulation.WaitAsync(0.001 + simulation.Random.NextDouble() * (seed % 4 < 2 ? 2 : 100));
                if (!isRemoved && seed % 3 == 0) simulation.Server.BreakEvents();
                simulation.RunBriefly(isRemoved);

                var expected = isRemoved ? new Outcome(Missing: 1, HasNote: true) : new Outcome();
                Assert.Equal((seed, expected), (seed, await simulation.SettleAsync()));
            }, kind);
        }
    }

    [Theory]
    [InlineData(ServerKind.Docker28)]
    [InlineData(ServerKind.Kubelet)]
    public void A_second_run_that_was_followed_until_its_removal_leaves_no_note(ServerKind kind) =>
        Run(0, AllFiles, async simulation =>
        {
            await PlayAsync(simulation, "crash");
            await simulation.TrickleAsync(5);
            simulation.Server.Stop(isRemoved: true);

            Assert.Equal(new Outcome(), await simulation.SettleAsync());
        }, kind);

    [Theory]
    [InlineData(ServerKind.Docker26)]
    [InlineData(ServerKind.Docker28)]
    public void Restarts_do_not_make_the_engine_scan_what_was_read(ServerKind kind) =>
        Run(0, AllFiles, async simulation =>
        {
            await simulation.WriteAsync(20, linesEach: 1000, pause: 1);
            await simulation.TrickleAsync(1);
            simulation.Server.Stop(isRemoved: false);
            await simulation.WaitAsync(5);
            simulation.StartContainer();
            await simulation.TrickleAsync(3);
            await simulation.StopReaderAsync();
            await simulation.TrickleAsync(100);
            simulation.StartReader();

            Assert.Equal(new Outcome(), await simulation.SettleAsync());
            Assert.InRange(simulation.Log.Scanned, 100, 1000);
        }, kind);

    [Theory]
    [InlineData(1, 0.1)]
    [InlineData(100, 0.01)]
    [InlineData(3000, 1)]
    public void A_reader_that_keeps_up_needs_one_request_across_rotations(int linesEach, double pause) =>
        Run(seed: 0, filesMax: 3, async simulation =>
        {
            await simulation.WriteAsync(15_000 / linesEach, linesEach, pause);

            Assert.Single(simulation.Requests);
            Assert.Equal(new Outcome(), await simulation.SettleAsync());
        });

    [Fact]
    public void A_quiet_log_is_asked_for_its_last_line_ever_more_rarely() => Run(0, AllFiles, async simulation =>
    {
        await simulation.WaitAsync(3600);

        Assert.InRange(simulation.Requests.Count, 8, 12);
        Assert.All(simulation.Requests.Skip(1), request => Assert.Equal(1, request.Tail));
    });

    [Fact]
    public void A_truncated_log_is_polled_after_one_hanging_request_and_followed_after_a_rotation() =>
        Run(0, AllFiles, async simulation =>
        {
            await PlayAsync(simulation, "truncation");
            Assert.InRange(simulation.Undelivered, 0, 2);
            Assert.Single(simulation.Requests, request => request.Tail > 0);

            await simulation.WriteAsync(50, linesEach: 100, pause: 0.1);
            simulation.Requests.Clear();
            await simulation.TrickleAsync(20);

            Assert.Empty(simulation.Requests);
            Assert.Equal(new Outcome(HasNote: true), await simulation.SettleAsync());
        });

    [Theory]
    [InlineData(ServerKind.Docker26, 1, false)]
    [InlineData(ServerKind.Docker26, 777, false)]
    [InlineData(ServerKind.Docker28, 1, false)]
    [InlineData(ServerKind.Docker28, 20, true)]
    [InlineData(ServerKind.Docker28, 777, false)]
    [InlineData(ServerKind.Docker28, 3000, false)] // the damaged file is rotated in the second turn
    [InlineData(ServerKind.Docker28, 9000, false)] // and here in the first
    public void All_lines_around_damage_arrive_and_it_is_reported_once(ServerKind kind, int lines, bool isStopped) =>
        Run(0, AllFiles, async simulation =>
        {
            await simulation.SettleAsync();
            foreach (var loss in (string[])[Losses.ContainerLogDamaged, ""])
            {
                await simulation.StopReaderAsync();
                await simulation.TrickleAsync(3);
                simulation.Server.Stop(isRemoved: false);
                if (loss.Length > 0) simulation.Log.Damage();
                await simulation.WaitAsync(60);
                simulation.StartContainer();
                await simulation.TrickleAsync(lines);
                if (isStopped) simulation.Server.Stop(isRemoved: false);
                simulation.StartReader();
                if (lines == 777) await simulation.TrickleAsync(9);

                Assert.Equal(new Outcome(Loss: loss), await simulation.SettleAsync());
            }
        }, kind);

    [Theory]
    [InlineData(ServerKind.Docker20)]
    [InlineData(ServerKind.Docker26)]
    [InlineData(ServerKind.Docker28)]
    [Trait("Kind", "Slow")]
    public void A_log_that_grows_between_requests_is_not_taken_for_damaged(ServerKind kind)
    {
        for (var seed = 0; seed < Fuzz.Seeds(20, longRun: 300); seed++)
        {
            Run(seed, AllFiles, async simulation =>
            {
                var random = simulation.Random;
                await simulation.WriteAsync(3, linesEach: 1000, pause: 1);
                await simulation.SettleAsync();
                await simulation.StopReaderAsync();
                simulation.Server.Stop(isRemoved: false);
                await simulation.WaitAsync(1);
                simulation.StartContainer();
                await simulation.WriteAsync(2, linesEach: 1000, pause: 1);
                var bursts = random.Next(1, 10);
                // The bursts begin when a requested tail is longer than the log.
                simulation.Server.OpenedAsync = request => !request.Follow && request.Tail > 5000 && --bursts >= 0
                    ? simulation.WriteAsync(1, random.Next(1, 6000), pause: 0.01) : Task.CompletedTask;

                simulation.StartReader();
                await simulation.WaitAsync(20);
                bursts = 0;

                Assert.Equal((seed, new Outcome()), (seed, await simulation.SettleAsync()));
            }, kind);
        }
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_pause_in_the_backlog_of_a_pod_is_a_note_if_it_is_gone_but_not_after_a_restart(bool isRemoved) =>
        Run(0, AllFiles, async simulation =>
        {
            await simulation.SettleAsync();
            simulation.BlockPipeline(60);
            await simulation.WriteAsync(3, linesEach: 1, pause: 5);

            simulation.Server.Stop(isRemoved);
            if (!isRemoved) simulation.StartContainer(); // and stays silent
            await simulation.WaitAsync(50);

            Assert.Equal(0, simulation.Undelivered);
            Assert.Equal(new Outcome(HasNote: isRemoved), await simulation.SettleAsync());
        }, ServerKind.Kubelet);

    private static async Task PlayAsync(ReaderSimulation simulation, string fault)
    {
        var random = simulation.Random;
        await simulation.TrickleAsync(random.Next(12, 20));
        await simulation.WaitAsync(fault == "truncation" ? 1.5 : 0);
        switch (fault)
        {
            case "blocked" or "removal": simulation.BlockPipeline(Math.Pow(10, random.Next(-3, 3))); break;
            case "stall": simulation.Log.Stall(); break;
            case "truncation":
                // Lines that are truncated unread cannot be delivered.
                while (simulation.Undelivered > 0) await simulation.WaitAsync(0.1);
                simulation.Log.Truncate();
                break;
            case "clock": simulation.Time.SetClock(TimeSpan.FromSeconds(random.NextDouble() * 4000 - 3000)); break;
            case "restart": await simulation.StopReaderAsync(); break;
            case "crash":
                simulation.Server.Stop(isRemoved: false);
                await simulation.WaitAsync(Math.Pow(10, random.Next(-3, 3)));
                simulation.StartContainer();
                break;
        }

        if (fault is "truncation" or "clock") await simulation.TrickleAsync(30);
        else await simulation.WriteAsync(random.Next(1, 30), random.Next(1, 1500), random.Next(2, 30) / 1000.0);
        if (fault == "restart") simulation.StartReader();
        if (fault == "removal") simulation.Server.Stop(isRemoved: true);
    }
}
