using System.Text.Json;
using Weir.Node.Deliver.Destinations;
using Weir.Node.Tests.Deliver.Store;
using Weir.Node.Tests.Faults;
using Weir.Protocol.Batches;
using Weir.Routing.Delivery.Lanes;
using Weir.Routing.Delivery.Ledger;
using Weir.Routing.Foundation.Ports;
using Weir.Support;

namespace Weir.Node.Tests.Operate.Ledger;

/// <summary><c>weir audit</c> of lines that reach Loki long after their timestamps.</summary>
public sealed class LateAuditTests : FaultTrial
{
    private readonly List<ReceivedEntry> _held = [];
    private readonly LokiRules _rules;
    private readonly ScriptedLogQuery _query;
    private volatile int _status = 204;

    public LateAuditTests()
    {
        Step = TimeSpan.FromMilliseconds(500);
        _rules = new LokiRules(Time);
        _query = new ScriptedLogQuery(() => _held.Where(_rules.IsVisible));
        Loki = new((push, _) => new(_status == 204
            ? _rules.Take(push.Entries, 0, _held.Add) : ScriptedPushClient.Status(_status)));
    }

    private JsonElement Answer => JsonSerializer.Deserialize<JsonElement>(Output.ToString());

    [Theory]
    [InlineData(5, 0, 429)]
    [InlineData(72, 0, 429)]
    [InlineData(0, 30, 429)]
    [InlineData(72, 30, 429)]
    [InlineData(0, 30, 400)]
    [Trait("Kind", "Slow")]
    public async Task Old_lines_are_undecided_until_Loki_can_show_them(int hoursOld, int hoursWaiting, int status)
    {
        _status = status;
        await ReadAsync(hoursOld);
        await ExpectLedgerAsync(status == 400 ? "deadLetters" : "waiting");
        Time.Skip(TimeSpan.FromHours(hoursWaiting));
        _status = 204;
        if (status == 400) Assert.Equal(0, await AskAsync("deadletters", "resend", "--all"));
        await ExpectLedgerAsync("delivered");
        await StopAsync();
        await StartAsync("");

        Assert.Equal(2, await AuditAsync(_query));
        Assert.Equal(3, Answer.GetProperty("hidden_lines").GetInt32());
        var wait = Answer.GetProperty("ask_again_at").GetDateTimeOffset() - Time.GetUtcNow();
        Assert.InRange(wait.TotalHours, 2.5, 3.1);

        _rules.Flush();
        Assert.Equal(0, await AuditAsync(_query));
        Assert.Equal(3, Answer.GetProperty("lines").GetInt32());

        _held.RemoveAt(0);
        Time.Skip(wait);
        Assert.Equal(1, await AuditAsync(_query));
        await AuditAsync(_query, "--since", "1h");
        Assert.Equal(0, Answer.GetProperty("streams").GetInt32());
    }

    [Theory]
    [InlineData(0, 170)]
    [InlineData(2, 10)]
    public async Task A_lost_line_that_Loki_would_show_is_missing(int hoursOld, int minutesLater)
    {
        await ReadAsync(hoursOld);
        await ExpectLedgerAsync("delivered");
        _held.RemoveAt(0);

        Time.Skip(TimeSpan.FromMinutes(minutesLater));

        Assert.Equal(1, await AuditAsync(_query));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    [Provokes("loss.at_endpoint")]
    [Trait("Kind", "Slow")]
    public async Task A_proven_loss_is_a_problem_for_an_hour_or_until_an_audit_finds_the_lines(bool isRestored)
    {
        await ReadAsync(hoursOld: 0);
        await ExpectLedgerAsync("delivered");
        var lost = _held[0];
        _held.RemoveAt(0);

        Assert.Equal(1, await AuditAsync(_query));
        await StopAsync();
        await StartAsync("");
        await ExpectProblemsAsync("loss.at_endpoint");

        if (isRestored)
        {
            _held.Insert(0, lost);
            Assert.Equal(0, await AuditAsync(_query));
        }
        else
        {
            Time.Skip(SpoolLosses.ShownFor);
        }

        Assert.Equal(0, await CheckAsync());
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    [Trait("Kind", "Slow")]
    public async Task Dead_letters_are_no_loss_at_the_endpoint_and_discarded_ones_are_a_note(bool isDiscarded)
    {
        _status = 400;
        await ReadAsync(hoursOld: 0);
        await ExpectLedgerAsync("deadLetters");
        if (isDiscarded) Assert.Equal(0, await AskAsync("deadletters", "discard", "--all"));

        Assert.Equal(1, await AuditAsync(_query));

        var faults = Running.Delivery.Shortfalls.List(Time.GetUtcNow()).Select(shortfall => shortfall.ToFault().Code);
        Assert.Equal(isDiscarded ? ["delivery.not_found"] : [], faults);
    }

    [Fact]
    [Provokes("delivery.not_found")]
    [Trait("Kind", "Slow")]
    public async Task A_backlog_that_an_audit_did_not_find_is_only_a_note()
    {
        _status = 429;
        await ReadAsync(hoursOld: 0);
        await ExpectLedgerAsync("waiting");
        Assert.Equal(1, await AuditAsync(_query));

        _status = 204;
        await ExpectLedgerAsync("delivered");
        await ExpectHealthyAsync();

        await AskAsync("status");
        Assert.Contains("delivery.not_found", $"{Output}");
    }

    [Fact]
    public async Task Only_a_complete_audit_that_finds_unverified_lines_ends_their_warning()
    {
        await ReadAsync(hoursOld: 72);
        await ExpectLedgerAsync("delivered");
        Events.Ledger.Add(new LedgerNote("", "loki.write.out", "", Losses.NoProofAmidRejections, 3, 0));
        Events.Ledger.RequestCommit!();
        await ExpectProblemsAsync("delivery.possibly_lost");

        Assert.Equal(2, await AuditAsync(_query));
        _rules.Flush();
        Assert.Equal(0, await AuditAsync(_query, "job=app"));
        await StopAsync();
        await StartAsync("");
        await ExpectProblemsAsync("delivery.possibly_lost");
        Assert.Equal(0, await AuditAsync(_query));

        await ExpectHealthyAsync();
    }

    [Fact]
    public async Task Hours_that_Loki_cannot_show_yet_are_counted_but_not_read()
    {
        await ReadAsync(hoursOld: 5);
        await ExpectLedgerAsync("delivered");
        var asked = _query.Asked.Count;

        Assert.Equal(2, await AuditAsync(_query, "--lines"));

        Assert.NotEqual(TimeSpan.Zero, Assert.Single(_query.Asked.Skip(asked)).Step);
    }

    [Fact]
    public async Task A_slow_audit_shows_its_progress_and_gives_a_partial_result_when_the_time_runs_out()
    {
        await ReadAsync(hoursOld: 0);
        await ExpectLedgerAsync("delivered");
        var queried = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        _query.Delay = cancel =>
        {
            queried.TrySetResult();
            return new(Task.Delay(Timeout.Infinite, cancel));
        };
        var printed = Errors.GetStringBuilder().Clear();

        // The audit first asks the node for its counts. Skipping time before the query would make that time out.
        var audit = AuditAsync(_query, "--timeout", "1h");
        await queried.Task.WaitAsync(Signals.Patience);
        await UntilAsync("a line of progress", () => printed.Length > 0);
        Time.Skip(TimeSpan.FromHours(1));

        Assert.Equal(2, await audit.WaitAsync(Signals.Patience));
        Assert.Equal(3, Answer.GetProperty("overdue_lines").GetInt32());
        Assert.Empty(Answer.GetProperty("findings").EnumerateArray());
        Assert.Contains("0 of 1", Errors.ToString());
    }

    [Fact]
    public async Task The_embedded_store_hides_nothing()
    {
        await using var store = await StoreServer.StartAsync();
        using var query = new LokiQueryClient(
            new() { Url = new(store.Client.BaseAddress!, "loki/api/v1/query_range") }, new(), TimeProvider.System);
        await ReadAsync(hoursOld: 5);
        await ExpectLedgerAsync("delivered");

        Assert.Equal(1, await AuditAsync(query));
    }

    [Theory]
    [Trait("Kind", "Wording")]
    [InlineData(-5, 200, "3 lines are not compared")]
    [InlineData(0, 401, "logs:read")]
    [InlineData(0, 403, "logs:read")]
    public async Task The_audit_says_what_it_could_not_compare(int hoursOld, int queryStatus, string text)
    {
        _query.Instead = _ => queryStatus == 200 ? null : ScriptedLogQuery.Status(queryStatus);
        await ReadAsync(hoursOld);
        await ExpectLedgerAsync("delivered");

        Assert.Equal(2, await AuditAsync(_query));
        Assert.Contains(text, Errors.ToString());
    }

    private async Task ReadAsync(int hoursOld)
    {
        var time = Time.GetUtcNow().AddHours(-hoursOld).ToUnixTimeSeconds();
        await File.WriteAllTextAsync($"{Folder}/app.log", "");
        await StartAsync($$"""
            loki.source.file "app" {
              targets    = [{ __path__ = "{{Folder}}/app.log", job = "app" }]
              forward_to = [loki.process.dated.receiver]
            }
            loki.process "dated" {
              stage.regex { expression = "(?P<t>.*)" }
              stage.timestamp {
                source = "t"
                format = "Unix"
              }
              forward_to = [loki.write.out.receiver]
            }
            """);
        await UseQueryAsync(_query);
        await File.AppendAllLinesAsync($"{Folder}/app.log", Enumerable.Repeat($"{time}", 3));
    }

    private Task ExpectLedgerAsync(string outcome) => UntilAsync($"three lines as {outcome}", async () =>
        await AskAsync("ledger", "--json", "--since", "7d") == 0
        && Answer.GetProperty("total").GetProperty(outcome).GetProperty("lines").GetInt32() == 3);

    private async Task<int> AuditAsync(ILogQuery query, params string[] arguments)
    {
        await UseQueryAsync(query);
        return await AskAsync(["audit", "--json", .. arguments]);
    }

    private async Task UseQueryAsync(ILogQuery query)
    {
        var (id, settings) = Running.Delivery.Destinations.Single();
        var endpoint = settings.Endpoints[0] with { Lookup = new EndpointLookup(query, true, false, Time) };
        await Running.Delivery.ApplyAsync(id, settings with { Endpoints = [endpoint] });
    }
}
