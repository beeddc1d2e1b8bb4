using System.Collections.Concurrent;
using System.Net.Sockets;
using System.Text.Json.Nodes;
using Microsoft.AspNetCore.Http;
using Weir.Node.Collect.ContainerLogs;
using Weir.Node.Tests.Collect.Docker;
using Weir.Protocol.Time;
using Weir.Support;

namespace Weir.Node.Tests.Faults;

/// <summary>A denied socket needs another user, and is in <c>OrdinaryUserTests</c>.</summary>
[Trait("Kind", "Slow")]
public sealed class DockerMatrixTests : TailMatrixTrial
{
    private const int SkippedLines = 5;

    private readonly ConcurrentQueue<LogMessage> _log = new();
    private FakeEngine _engine = null!;
    private string _host = "";
    private volatile string _fault = "";
    private volatile int _connections, _stalledUpTo;
    private volatile bool _checksStall;
    private Task _search = Task.CompletedTask;

    // Lines before _rotatedAway are deleted. Connections up to _skipsUpTo leave out a file that begins at _skipsFrom.
    private volatile int _rotatedAway, _skipsUpTo, _skipsFrom;

    protected override string Source => $$"""
        discovery.docker "d" { host = "{{_host}}" }
        loki.source.docker "s" {
          host    = "{{_host}}"
          targets = discovery.docker.d.targets
          labels  = {job = "j"}
          {{Forward}}
        }
        """;

    public override async Task InitializeAsync()
    {
        _engine = await FakeEngine.StartAsync();
        (_host, _engine.Intercept) = (_engine.Host, AnswerAsync);
        _engine.Put("web")["LogConfig"] = JsonNode.Parse("""{"Type": "json-file", "Config": {"max-size": "1m"}}""");
    }

    public override async Task DisposeAsync()
    {
        await base.DisposeAsync();
        await _engine.DisposeAsync();
    }

    [Fact]
    [Provokes("docker.socket_missing", "docker.not_running")]
    public async Task An_absent_engine_is_a_problem_until_it_runs()
    {
        var path = $"{Folder}/docker.sock";
        _host = $"unix://{path}";
        await StartSourceAsync();
        await ExpectProblemsAsync("docker.socket_missing");
        using (var deaf = new Socket(AddressFamily.Unix, SocketType.Stream, ProtocolType.Unspecified))
        {
            deaf.Bind(new UnixDomainSocketEndPoint(path));
            await ExpectProblemsAsync("docker.not_running");
        }

        File.CreateSymbolicLink(path, _engine.Socket);

        await ExpectRecoveryAsync();
    }

    [Theory]
    [InlineData("denied", "docker.forbidden")]
    [InlineData("failing", "docker.request_failed")]
    [InlineData("cut", "docker.unreachable")]
    [InlineData("frozen", "docker.unresponsive")]
    [InlineData("error in events", "docker.request_failed")]
    [InlineData("error in log", "docker.log_unreadable")]
    [InlineData("log hangs", "docker.log_unreadable")]
    [Provokes("docker.request_failed", "docker.unreachable", "docker.unresponsive")]
    public async Task A_fault_after_the_start_is_a_problem_until_it_is_removed(string fault, string code)
    {
        await StartHealthyAsync();

        _fault = fault;
        if (fault != "frozen") await _engine.BreakEventsAsync();
        await WriteAsync(1);
        await UntilAsync("the source's own fault", () => Running.Running()
            .Any(one => one.Name == "loki.source.docker" && one.Health.Faults.Any(found => found.Code == code)));
        await ExpectProblemsAsync(code);
        _fault = "";

        await ExpectRecoveryAsync();
    }

    [Fact]
    public async Task A_connection_that_stalls_is_replaced_without_an_alarm()
    {
        await StartHealthyAsync();

        _stalledUpTo = _connections;
        await WriteAsync(1);
        await UntilAsync("the line", async () =>
        {
            Assert.Equal(0, await CheckAsync());
            return Lines.Count == 3;
        });

        await ExpectRecoveryAsync();
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Connections_that_keep_stalling_are_a_problem_until_one_delivers(bool checksStallToo)
    {
        await StartHealthyAsync();

        (_stalledUpTo, _checksStall) = (int.MaxValue, checksStallToo);
        await WriteAsync(1);
        await ExpectProblemsAsync("docker.log_unreadable");
        var connections = _connections;
        await UntilAsync("two more connections", async () =>
        {
            Assert.Equal(1, await CheckAsync());
            return _connections > connections + 1;
        });
        (_stalledUpTo, _checksStall) = (0, false);

        await ExpectRecoveryAsync();
    }

    [Fact]
    public async Task The_unread_log_of_a_stopped_container_is_a_problem_until_the_container_is_removed()
    {
        await StartHealthyAsync();
        _stalledUpTo = int.MaxValue;
        await WriteAsync(1);

        _engine.Put("web", "exited")["FinishedAt"] = $"{Time.GetUtcNow():O}";
        await _engine.EventAsync("die", "web");
        var dropped = Time.GetUtcNow() + 4 * AlarmTime;
        await UntilAsync("discovery to drop the target", () => Time.GetUtcNow() > dropped);
        await ExpectProblemsAsync("docker.log_unreadable");
        _fault = "being removed";

        await ExpectHealthyAsync();
        await StayHealthyAsync(AlarmTime);
    }

    [Fact]
    public async Task An_engine_that_searches_a_large_log_for_minutes_is_not_interrupted()
    {
        Step = TimeSpan.FromSeconds(0.5); // a check that times out would replace the connection
        var search = new TaskCompletionSource();
        _search = search.Task;
        await WriteAsync(1);
        await StartSourceAsync();
        await UntilAsync("a check", () => _engine.Requests.Any(request => request.Contains("tail=1")));

        await StayHealthyAsync(2 * AlarmTime);
        search.SetResult();

        await ExpectRecoveryAsync();
        Assert.Equal(1, _connections);
    }

    [Fact]
    public async Task A_quiet_log_without_headers_and_a_removed_container_raise_no_alarm()
    {
        await StartSourceAsync();
        await _engine.RequestedAsync("/logs");
        await StayHealthyAsync(AlarmTime);

        _engine.Remove("web");
        _fault = "removed";
        await _engine.EventAsync("destroy", "web");
        _engine.Signals.Raise();

        await StayHealthyAsync(AlarmTime);
    }

    [Fact]
    public async Task The_stall_check_does_not_make_the_engine_search_the_whole_log()
    {
        await StartHealthyAsync();

        await UntilAsync("a check", () => _engine.Requests.Any(request => request.Contains("tail=1")));

        var since = (_log.Last().Timestamp - UnixNanoseconds.Of(ContainerPlace.Disorder)) / UnixNanoseconds.PerSecond;
        Assert.Contains($"since={since}.", _engine.Requests.First(request => request.Contains("tail=1")));
    }

    [Theory]
    [InlineData("running")]
    [InlineData("blocked")]
    [InlineData("stopped")]
    [Provokes("loss.container_log_removed")]
    public async Task Unread_lines_that_are_rotated_away_are_a_loss(string weir)
    {
        await InterruptAsync(weir);
        await WriteUnreadAsync();
        _rotatedAway = _log.Count;
        await WriteAsync(1);

        await ResumeAsync(weir);

        await ExpectProblemsAsync("loss.container_log_removed");
        await ExpectLineAsync($"line {_log.Count} ");
        Assert.Equal(_log.Count - SkippedLines, Lines.Count);
    }

    [Theory]
    [InlineData("blocked")]
    [InlineData("stopped")]
    public async Task Unread_lines_in_rotated_files_that_still_exist_all_arrive(string weir)
    {
        await InterruptAsync(weir);
        _rotatedAway = _log.Count - 1;
        await WriteUnreadAsync();
        await WriteAsync(1);

        await ResumeAsync(weir);

        await ExpectRecoveryAsync();
    }

    [Theory]
    [InlineData("""{"Type": "journald"}""", false)]
    [InlineData("""{"Type": "json-file", "Config": {}}""", false)]
    [InlineData("""{"Type": "local", "Config": {}}""", true)]
    public async Task A_position_that_is_gone_for_another_reason_than_size_is_only_a_note(string driver, bool isEmpty)
    {
        _engine.Put("web")["LogConfig"] = JsonNode.Parse(driver);
        await InterruptAsync("stopped");
        _rotatedAway = _log.Count;
        if (!isEmpty) await WriteAsync(1);

        await ResumeAsync("stopped");
        await UntilAsync("a connection", () => _connections > 1);
        Time.Skip(TimeSpan.FromSeconds(5));

        await ExpectRecoveryAsync();
        await ExpectNoteAsync();
    }

    /// <summary>Weir is stopped when <c>docker compose up</c> recreates it with the services.</summary>
    [Theory]
    [InlineData("running")]
    [InlineData("stopped")]
    public async Task A_container_that_is_replaced_unseen_is_a_note_for_an_hour(string weir)
    {
        await InterruptAsync(weir);
        _engine.Remove("web");
        _engine.Put("next");
        _engine.Intercept = (_, _) => null;

        await ResumeAsync(weir);

        await ExpectNoteAsync();
        await StopAsync();
        Time.Skip(TimeSpan.FromHours(1));
        await StartSourceAsync();
        await StayHealthyAsync(TimeSpan.FromSeconds(30));
        Assert.Empty(Faults);
    }

    [Fact]
    public async Task A_container_that_is_removed_after_a_stop_with_a_backlog_is_a_loss()
    {
        await InterruptAsync("blocked");
        await WriteUnreadAsync();
        var checks = _engine.Requests.Count(request => request.Contains("tail=1"));
        await UntilAsync("two checks", () => _engine.Requests.Count(one => one.Contains("tail=1")) > checks + 1);
        await StopAsync();
        _engine.Remove("web");

        await StartSourceAsync();

        await ExpectProblemsAsync("loss.container_log_removed");
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_container_that_is_read_to_its_end_and_removed_leaves_no_note(bool isBlocked)
    {
        await (isBlocked ? InterruptAsync("blocked") : StartHealthyAsync());

        _engine.Remove("web");
        _fault = "removed";
        await _engine.EventAsync("destroy", "web");
        _engine.Signals.Raise();

        await ExpectLineAsync($"line {_log.Count} ");
        await StayHealthyAsync(TimeSpan.FromSeconds(20));
        await StopAsync();
        await StartSourceAsync();
        await StayHealthyAsync(TimeSpan.FromSeconds(20));
        Assert.Empty(Faults);
    }

    protected override Task AppendAsync(IReadOnlyList<(DateTimeOffset Time, string Text)> lines)
    {
        foreach (var (time, text) in lines) _log.Enqueue(new LogMessage(false, UnixNanoseconds.Of(time), text + "\n"));
        _engine.Signals.Raise();
        return Task.CompletedTask;
    }

    /// <summary>Reads some lines, and then keeps Weir from reading more.</summary>
    private async Task InterruptAsync(string weir)
    {
        await WriteAsync(1);
        await StartSourceAsync(weir == "blocked" ? 1 : 100_000);
        await ExpectRecoveryAsync();
        if (weir == "stopped") await StopAsync();
        else if (weir == "running")
        {
            _fault = "error in log";
            _engine.Signals.Raise();
            await ExpectProblemsAsync("docker.log_unreadable");
        }
        else
        {
            await WriteAsync(60);
            await UntilAsync("a backlog", () => Running.Running().Any(one => one.Progress?.Lag > TimeSpan.Zero));
        }
    }

    private async Task ResumeAsync(string weir)
    {
        Time.Skip(TimeSpan.FromSeconds(2));
        _fault = "";
        if (weir == "stopped") await StartSourceAsync();
    }

    /// <summary>Writes a file that open connections leave out, as Docker does after two rotations.</summary>
    private async Task WriteUnreadAsync()
    {
        _skipsFrom = _log.Count;
        _skipsUpTo = _connections;
        await WriteAsync(SkippedLines);
        Time.Skip(TimeSpan.FromSeconds(2));
    }

    private async Task ExpectNoteAsync()
    {
        await UntilAsync("the note", () => Faults.Any(fault => fault is { Code: "source.gap", Subject: "web" }));
        await ExpectHealthyAsync();
    }

    private Task? AnswerAsync(HttpContext context, CancellationToken closed) =>
        (_fault, Path.GetFileName(context.Request.Path.Value)) switch
        {
            ("denied", _) => Task.FromResult(context.Response.StatusCode = 403),
            ("failing", _) => Task.FromResult(context.Response.StatusCode = 500),
            ("being removed", "logs") => Task.FromResult(context.Response.StatusCode = 409),
            ("cut", _) => throw new OperationCanceledException(),
            ("frozen", _) or ("log hangs", "logs") => Task.Delay(Timeout.Infinite, closed),
            ("error in events", "events") => context.Response.WriteAsync("""{"message":"broken"}""", closed),
            ("error in log", "logs") => context.Response.WriteAsync("\u0003\0\0\0\0\0\0\u0004bad\n", closed),
            (not "removed", "logs") => SendLogAsync(context, closed),
            _ => null,
        };

    /// <summary>Like a buffering proxy, it sends no headers before the first line.</summary>
    private async Task SendLogAsync(HttpContext context, CancellationToken closed)
    {
        var (query, fault) = (context.Request.Query, _fault);
        var connection = query["follow"] == "1" ? Interlocked.Increment(ref _connections) : 0;
        if (query["tail"] != "1" && !_search.IsCompleted) await WaitSilentlyAsync(_search);
        for (var sent = Math.Max(_rotatedAway, query["tail"] == "1" ? _log.Count - 1 : 0); _fault == fault;)
        {
            if (connection == 0 ? _checksStall : connection <= _stalledUpTo)
                await WaitSilentlyAsync(Task.Delay(Timeout.Infinite, closed));
            var messages = _log.Skip(sent).ToList();
            var first = sent;
            sent += messages.Count;
            if (connection > 0 && connection <= _skipsUpTo)
                messages = [.. messages.Where((_, i) => first + i - _skipsFrom is < 0 or >= SkippedLines)];
            if (LogText.Frames(LogText.SinceOf(query), messages) is { Length: > 0 } frames)
                await context.Response.Body.WriteAsync(frames, closed);
            if (query["follow"] != "1") return;
            await _engine.Signals.UntilAsync(
                () => _fault != "frozen" && (_log.Count > sent || _fault != fault) ? "" : null, closed);
        }

        async Task WaitSilentlyAsync(Task end)
        {
            await context.Response.Body.FlushAsync(closed);
            await end.WaitAsync(closed);
        }
    }
}
