using System.Globalization;
using Weir.Routing.Delivery.Auditing;
using Weir.Routing.Delivery.Lanes;
using Weir.Routing.Foundation.Ports;

namespace Weir.Routing.Tests.Delivery.Auditing;

/// <summary>A Loki that has lost lines, or has some twice.</summary>
[Trait("Kind", "Slow")]
public sealed class EndpointAuditTests
{
    private const string Destination = "loki.write.default";
    private const int First = 480_000;
    private const int Hours = 6;
    private const int LinesOfHour = 2500; // more than a page

    private static readonly string[] Streams =
        ["""{app="shop", host="a"}""", """{app="shop", host="b"}""", """{app="shop", host="b", level="warn"}"""];

    private readonly List<ReceivedEntry> _held = [.. from stream in Streams
                                                     from hour in Enumerable.Range(First, Hours)
                                                     from line in Enumerable.Range(0, LinesOfHour)
                                                     select EntryOf(stream, hour, line)];

    private readonly CountedStream[] _sent;
    private readonly ScriptedLogQuery _loki;

    public EndpointAuditTests()
    {
        _sent = [.. _held.GroupBy(entry => entry.Stream).Select(stream => new CountedStream(
            Destination, "acme", stream.Key, [.. stream.GroupBy(entry => StreamCount.HourOf(entry.Timestamp))
                .Select(hour => new CountedHour(hour.Key, hour.Count(), hour.Aggregate(
                    0L, (sum, entry) => StreamCount.Add(sum, StreamCount.HashOf(entry.Timestamp)))))]))];
        _loki = new ScriptedLogQuery(() => _held);
    }

    [Fact]
    public async Task Where_every_line_is_there_once_nothing_is_found_whatever_others_send()
    {
        _held.Add(EntryOf("""{app="shop", host="a", sender="other"}""", First, 1) with { Line = "of somebody else" });

        var result = await AuditAsync();

        Assert.Equal(("", Streams.Length * Hours * LinesOfHour), (result.Problem, result.Lines));
        Assert.Empty(result.Findings);
    }

    [Fact]
    public async Task Deleted_and_doubled_lines_are_named_with_stream_and_hour_also_where_both_are_in_one()
    {
        Delete(Streams[0], First + 1, lines: 7);
        Double(Streams[1], First + 2, lines: 5);
        Delete(Streams[2], First + 3, lines: 7);
        Double(Streams[2], First + 3, lines: 5);

        var result = await AuditAsync();

        Assert.Equal(
            [(Streams[0], 1, 7, 0), (Streams[1], 2, 0, 5), (Streams[2], 3, 7, 5)],
            result.Findings.Select(one => (one.Labels, HourOf(one) - First, one.Lacking, one.Doubled)));
        Assert.All(result.Findings, one => Assert.Equal(("acme", "loki:3100", LinesOfHour), (
            one.Tenant, one.Endpoint, one.Sent)));
    }

    [Fact]
    public async Task Queries_run_in_parallel_up_to_the_limit_and_end_at_the_deadline()
    {
        using var deadline = new CancellationTokenSource();
        using var queries = new AuditQueries(deadline.Token);
        var waiting = 0;

        var isInTime = await queries.TryRunAsync([.. Enumerable.Range(0, 100)], async (number, cancel) =>
        {
            if (number < 20) return;
            if (Interlocked.Increment(ref waiting) == AuditQueries.ParallelMax) await deadline.CancelAsync();
            await Task.Delay(Timeout.Infinite, cancel);
        }, default).WaitAsync(Signals.Patience);

        Assert.Equal((false, 20, 100), (isInTime, queries.Done, queries.Planned));
    }

    [Fact]
    public async Task A_lost_line_behind_a_doubled_one_is_found_when_all_lines_are_read()
    {
        Delete(Streams[1], First + 4, lines: 5);
        Double(Streams[1], First + 4, lines: 5);

        var byCount = await AuditAsync();
        var byLines = await AuditAsync(readsAll: true);

        Assert.Empty(byCount.Findings);
        var found = Assert.Single(byLines.Findings);
        Assert.Equal((Streams[1], 5, 5), (found.Labels, found.Lacking, found.Doubled));
    }

    /// <summary>What it had not written to the store yet is gone: the last hours of the streams that it had.</summary>
    [Fact]
    public async Task Of_a_lost_ingester_every_stream_and_hour_is_named()
    {
        _held.RemoveAll(entry => entry.Stream != Streams[0]
            && entry.Timestamp > (First + 4) * StreamCount.HourNanoseconds + StreamCount.HourNanoseconds / 2);

        var result = await AuditAsync();

        Assert.Equal(
            [(1, 4), (1, 5), (2, 4), (2, 5)],
            result.Findings.Select(one => (Array.IndexOf(Streams, one.Labels), HourOf(one) - First)).Order());
        Assert.All(result.Findings, one => Assert.Equal(
            HourOf(one) == First + 5 ? LinesOfHour : LinesOfHour / 2, one.Lacking));
    }

    [Fact]
    public async Task An_endpoint_that_lets_nobody_read_is_a_problem_and_no_finding()
    {
        _loki.Instead = _ => ScriptedLogQuery.Status(401);

        var result = await AuditAsync();

        Assert.Matches("^the endpoint returned 401: no; .*logs:read", result.Problem);
        Assert.Empty(result.Findings);
    }

    [Theory]
    [InlineData(5, true)]
    [InlineData(3, false)]
    [InlineData(0, false)]
    public async Task An_hour_with_a_surplus_is_not_compared_and_only_departed_hosts_explain_it(
        long departed, bool isExplained)
    {
        _held.AddRange(Enumerable.Range(0, 5).Select(line => EntryOf(Streams[0], First, line) with { Line = "other" }));

        var result = await AuditAsync(departed: departed);

        Assert.Empty(result.Findings);
        Assert.Equal((isExplained, isExplained ? LinesOfHour : 0), (result.Problem.Length == 0, result.SharedLines));
        Assert.Equal((Streams.Length * Hours - 1) * LinesOfHour, result.Lines);
    }

    [Fact]
    public async Task Lines_that_cannot_be_read_do_not_pass_a_comparison_of_timestamps()
    {
        _loki.Instead = query => query.Limit == 0 ? null : ScriptedLogQuery.Status(500);

        var result = await AuditAsync(readsAll: true);

        Assert.Empty(result.Findings);
        Assert.NotEmpty(result.Problem);
        Assert.Equal(result.Lines, result.CountedLines);
    }

    [Fact]
    public async Task Lines_with_an_invalid_label_name_do_not_pass_unmentioned()
    {
        _sent[0] = _sent[0] with { Labels = """{app.name="shop"}""" };

        var result = await AuditAsync();

        Assert.Contains("""{app.name="shop"}""", result.Problem, StringComparison.Ordinal);
        Assert.Equal((Streams.Length - 1) * Hours * LinesOfHour, result.Lines);
    }

    private static int HourOf(AuditFinding finding) => (int)(finding.Hour - DateTimeOffset.UnixEpoch).TotalHours;

    private static ReceivedEntry EntryOf(string stream, int hour, int line)
    {
        // The last one is at the full hour, which belongs to the hour that it ends.
        var timestamp = hour * StreamCount.HourNanoseconds
            + (line + 1) * (StreamCount.HourNanoseconds / LinesOfHour);
        return new ReceivedEntry("acme", stream, timestamp, line.ToString(CultureInfo.InvariantCulture), "");
    }

    private void Delete(string stream, int hour, int lines)
    {
        foreach (var line in Enumerable.Range(100, lines)) _held.Remove(EntryOf(stream, hour, line));
    }

    private void Double(string stream, int hour, int lines) =>
        _held.AddRange(Enumerable.Range(LinesOfHour - lines, lines).Select(line => EntryOf(stream, hour, line)));

    private async Task<AuditResult> AuditAsync(bool readsAll = false, long departed = 0) => await new EndpointAudit(
        Destination,
        new EndpointSettings
        {
            Name = "a",
            Host = "loki:3100",
            Client = new ScriptedPushClient((_, _) => throw new NotSupportedException()),
            Lookup = new EndpointLookup(_loki, sharesServer: true, isInsisted: false, new ManualTime()),
        },
        "acme") { DepartedLines = departed }.CompareAsync(_sent, First, First + Hours, readsAll, default);
}
