using System.Text.Json.Nodes;
using Weir.Node.Collect.ContainerLogs;
using Weir.Node.Collect.Docker;
using Weir.Protocol.Batches;
using Weir.Protocol.Time;
using Weir.Routing.Foundation.Faults;
using Weir.Routing.Foundation.Memory;
using Weir.Support;
using static Weir.Node.Tests.Collect.Docker.LogText;
using static Weir.Node.Tests.Collect.Docker.SourceTrial;

namespace Weir.Node.Tests.Collect.Docker;

/// <summary>Rejected requests, unusual containers, little memory and wrong clocks.</summary>
public sealed class DockerTroubleTests
{
    [Theory]
    [InlineData(403, "docker.forbidden")]
    [InlineData(501, "docker.driver_unreadable")]
    [Provokes("docker.forbidden", "docker.driver_unreadable")]
    public async Task A_rejected_log_shows_in_the_health_until_it_is_read(int status, string code)
    {
        await using var trial = await CreateAsync();
        trial.Engine.Put("web");
        trial.Engine.StatusOf = path => path.EndsWith("/logs", StringComparison.Ordinal) ? status : 0;
        trial.Engine.AnswerLog("web", Sends(staysOpen: true));
        await trial.StartAsync(Target("web"));
        Assert.Equal("web", (await trial.Host.ReportedAsync(code)).Subject);

        trial.Engine.StatusOf = _ => 0;
        await trial.Engine.ListenedAsync();
        await trial.Engine.EventAsync("start", "web");

        await trial.Host.ReportedLastAsync("watching Docker events");
    }

    [Fact]
    [Provokes("docker.log_unreadable")]
    [Trait("Kind", "Slow")]
    public async Task An_error_in_every_successful_response_backs_off_and_is_a_problem_until_a_quiet_log_stays_open()
    {
        var time = new FastTime();
        await using var trial = await CreateAsync(time);
        trial.Engine.Put("web");
        var isBroken = true;
        for (var i = 0; i < 200; i++)
        {
            trial.Engine.AnswerLog("web", (query, answer, closed) => Volatile.Read(ref isBroken)
                ? answer.Body.WriteAsync((byte[])[3, 0, 0, 0, 0, 0, 0, 8, .. "corrupt\n"u8], closed).AsTask()
                : Sends(staysOpen: true)(query, answer, closed));
        }

        await trial.StartAsync(Target("web"));
        Assert.Equal("corrupt", (await trial.Host.ReportedAsync("docker.log_unreadable"))["error"]);
        var requests = trial.Engine.Requests.Count(request => request.Contains("/logs", StringComparison.Ordinal));
        Volatile.Write(ref isBroken, false);

        await trial.Host.ReportedLastAsync("watching Docker events");
        Assert.InRange(requests, 2, 30); // 120 in 30 s without a backoff
    }

    [Fact]
    public async Task An_event_stream_that_keeps_ending_at_once_stops_counting_as_a_success()
    {
        using var stop = new CancellationTokenSource();
        List<bool> successes = [];
        var feed = new EngineEventFeed(OpenAndEndAsync, error => successes.Add(error is null), new FastTime());

        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => feed.RunAsync(stop.Token));

        Assert.Equal([true, false, true, false, false, false], successes);

        Task OpenAndEndAsync(Action opened, CancellationToken cancel)
        {
            opened();
            return successes.Count < 6 ? Task.CompletedTask : stop.CancelAsync();
        }
    }

    [Fact]
    public void Other_failures_are_a_problem_only_when_they_last()
    {
        var (time, changes) = (new ManualTime(), 0);
        var progress = new ContainerProgress("id", "web", new TailLabels(null, null), time, () => changes++);
        Fail();
        progress.ClearProblem();
        Fail();
        Fail();
        Assert.Null(progress.Problem);

        Fail();
        Fail();

        Assert.Equal(("web", 1), (progress.Problem?.Subject, changes));

        void Fail()
        {
            time.Advance(TimeSpan.FromSeconds(20));
            progress.NoteFailure(DockerFaults.LogUnreadable.Create("web"), isPermanent: false);
        }
    }

    [Theory]
    [InlineData("""{"StopTimeout": 9223372036854775807}""")]
    [InlineData("""{"Healthcheck": {"Interval": "often"}, "Entrypoint": "sh", "StopSignal": 15}""")]
    public async Task Fields_that_Weir_does_not_use_cannot_make_a_container_unreadable(string config)
    {
        await using var trial = await CreateAsync();
        trial.Engine.Put("web")["Inspected"] =
            JsonNode.Parse($$"""{"State": {"Running": true}, "Config": {{config}} }""");
        trial.Engine.AnswerLog("web", Sends(staysOpen: true, Out(1, "a")));

        await trial.StartAsync(Target("web"));

        Assert.Equal(["a"], await trial.Receiver.LinesAsync(1));
    }

    [Fact]
    public async Task Containers_share_the_memory_budget_and_all_are_read()
    {
        await using var trial = await CreateAsync();
        var budget = trial.Host.Events.Memory = new SourceMemory(heapBytes: 4 << 20);
        string[] ids = [.. Enumerable.Range(0, 10).Select(number => $"web{number}")];
        LogMessage[] log = [.. Enumerable.Range(1, 300).Select(line => Out(line, new string('x', line * 20)))];
        foreach (var id in ids)
        {
            trial.Engine.Put(id);
            trial.Engine.AnswerLog(id, Sends(staysOpen: true, log));
        }

        trial.Receiver.Close();
        await trial.StartAsync([.. ids.Select(Target)]);
        await trial.Engine.RequestedAsync("/logs", ids.Length);
        await trial.Receiver.HeldAsync();
        Assert.InRange(budget.Bytes, 1, budget.BytesMax);
        trial.Receiver.Open();
        await trial.Receiver.LinesAsync(ids.Length * log.Length);
        await trial.StopAsync();

        Assert.All(trial.Receiver.Entries.GroupBy(entry => entry.Stream), stream =>
            Assert.Equal(log.Select(message => message.Text), stream.Select(entry => entry.Line + "\n")));
        Assert.Equal(0, budget.Bytes);
    }

    [Theory]
    [InlineData(0)]
    [InlineData(1)]
    [InlineData(2)]
    public async Task After_a_clock_correction_each_line_comes_once_whatever_was_rotated_away(int rotatedAway)
    {
        await using var trial = await CreateAsync();
        var ahead = UnixNanoseconds.Of(trial.Host.Time.GetUtcNow().AddHours(2)) - Start;
        LogMessage[] log = [Err(ahead, "a"), Out(ahead + 1, "b"), Err(1, "c"), Out(2, "d")];
        trial.Engine.Put("web");
        trial.Engine.AnswerLog("web", Sends(staysOpen: false, log[..2]));
        trial.Engine.AnswerLog("web", Sends(staysOpen: false, log[rotatedAway..]));
        trial.Engine.AnswerLog("web", Sends(staysOpen: true, log[rotatedAway..]));

        await trial.StartAsync(Target("web"));

        Assert.Equal(["a", "b", "c", "d"], await trial.Receiver.LinesAsync(4));
    }

    [Fact]
    public async Task A_short_lived_container_is_read_although_the_first_start_lies_in_the_future()
    {
        await using var trial = await CreateAsync();
        var now = trial.Host.Time.GetUtcNow();
        trial.Positions.Put(new SourcePosition(
            new SourceKey(trial.Host.Id, PositionKeeper.WatchedSinceKey), UnixNanoseconds.Of(now.AddHours(2)), ""));
        trial.Engine.Put("job", state: "exited")["FinishedAt"] = $"{now.UtcDateTime:O}";
        trial.Engine.AnswerLog("job", Sends(staysOpen: false, Out(1, "done")));

        await trial.StartAsync(Target("job"));

        Assert.Equal(["done"], await trial.Receiver.LinesAsync(1));
    }

    [Theory]
    [InlineData(7200, false)]
    [InlineData(-2, false)]
    [InlineData(-5, true)] // and it has passed the filter again by the check
    [InlineData(-7200, true)]
    public void A_connection_ends_only_if_the_clock_was_before_its_filter(int step, bool ends)
    {
        var machine = new ReaderMachine(spread: 0, new RunMachine());
        var opening = new LogOpening(Since: Start - 3 * UnixNanoseconds.PerSecond, Start, Start, ServerAhead: 0);
        machine.NoteOpened(opening, new LogTraits(default, IsTerminal: false), ContainerPlace.Start, TimeSpan.Zero);

        var isValid = machine.CheckClock(Start + (step + 10) * UnixNanoseconds.PerSecond, TimeSpan.FromSeconds(10));

        Assert.Equal(ends, !isValid);
    }

    [Theory]
    [InlineData("json-file", "max-file", "5", 0)]
    [InlineData("json-file", "max-size", "10m", 10_000_000)]
    [InlineData("json-file", "max-size", "1.5 KiB", 1500)]
    [InlineData("json-file", "max-size", "4096", 4096)]
    [InlineData("local", "max-size", "", 20_000_000)]
    [InlineData("syslog", "cache-max-size", "1g", 1_000_000_000)]
    public void The_size_of_a_file_follows_from_the_driver(string driver, string option, string value, long bytes) =>
        Assert.Equal(
            bytes, new InspectedLogConfig(driver, new Dictionary<string, string> { [option] = value }).GetFileBytes());

    /// <summary>Timers and elapsed time run five times as fast.</summary>
    private sealed class FastTime : TimeProvider
    {
        private const int Speed = 5;

        public override long TimestampFrequency => base.TimestampFrequency / Speed;

        public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period) =>
            base.CreateTimer(callback, state, dueTime > TimeSpan.Zero ? dueTime / Speed : dueTime, period);
    }
}
