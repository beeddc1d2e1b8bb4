using System.Globalization;
using System.Text;
using Weir.Protocol.Batches;
using Weir.Routing.Delivery.Lanes;
using Weir.Routing.Delivery.Pushing.Backends.Loki.Lookups;
using Weir.Routing.Foundation.Ports;

namespace Weir.Routing.Tests.Delivery.Pushing;

/// <summary>Pushes of unknown outcome, and an endpoint that says what it has.</summary>
public sealed class ReconciliationTests : ReconciliationRig
{
    public static TheoryData<PushAnswer> InDoubt => new(
        StoringEndpoint.Timeout, ScriptedPushClient.Status(408), ScriptedPushClient.Status(500),
        ScriptedPushClient.Status(503), ScriptedPushClient.Status(504),
        ScriptedPushClient.Status(429, "Per stream rate limit exceeded (limit: 3MB/sec) while attempting to ingest"));

    [Theory]
    [MemberData(nameof(InDoubt))]
    public void A_push_that_was_stored_after_all_is_not_sent_again(PushAnswer answer)
    {
        var endpoint = new StoringEndpoint().Then(answer);

        Deliver(endpoint, "one", "two");

        Assert.Equal("one two", endpoint.Lines);
        Assert.Single(endpoint.Client.Pushes);
        AssertDelivered("found", found: 2, missing: 0);
        Assert.Equal(2, Fixture.Metric("loki_write_sent_entries_total"));
    }

    [Theory]
    [MemberData(nameof(InDoubt))]
    public void A_push_that_was_not_stored_is_sent_again_as_it_was(PushAnswer answer)
    {
        var endpoint = new StoringEndpoint().Then(answer, entries: 0);

        Deliver(endpoint, "one", "two");

        Assert.Equal("one two", endpoint.Lines);
        Assert.Equal(endpoint.Client.Pushes[0].Body, endpoint.Client.Pushes[1].Body);
        AssertDelivered("missing", found: 0, missing: 2);
    }

    [Theory]
    [MemberData(nameof(InDoubt))]
    public void Of_a_push_that_was_stored_in_part_only_the_rest_is_sent(PushAnswer answer)
    {
        var endpoint = new StoringEndpoint().Then(answer, entries: 2);

        Deliver(endpoint, "one", "two", "three", "four");

        Assert.Equal("one,two,three,four three,four", DeliveryFixture.Lines(endpoint.Client.Pushes));
        AssertDelivered("partly", found: 2, missing: 2);
        Assert.Equal(4, Fixture.Metric("loki_write_sent_entries_total"));
    }

    [Fact]
    public void Lines_that_a_source_doubts_are_sent_only_if_the_endpoint_lacks_them()
    {
        var endpoint = new StoringEndpoint();

        Run(endpoint, async () =>
        {
            await Fixture.SendAsync("one", "two");
            await Fixture.DeliveredAsync();
            var again = Fixture.Batch(["one", "two", "three"]);
            again.Checkpoint = Fixture.Delivery.Positions.Begin(new(new("loki.source.x", "events"), 1, ""));
            again.Checkpoint.IsInDoubt = true;
            await SendAsync(again);
            await Fixture.DeliveredAsync();
            await Fixture.SendAsync("four");
        });

        Assert.Equal("one two three four", endpoint.Lines);
        AssertDelivered("partly", found: 2, missing: 1);
    }

    [Fact]
    public void The_rest_may_be_in_doubt_again()
    {
        var endpoint = new StoringEndpoint().Then(StoringEndpoint.Timeout, entries: 3)
            .Then(ScriptedPushClient.Status(500), entries: 2).Then(ScriptedPushClient.Status(500), entries: 0)
            .Then(ScriptedPushClient.Status(500));

        Deliver(endpoint, DeliveryFixture.Numbered(8));

        Assert.Equal("0 1 2 3 4 5 6 7", endpoint.Lines);
        Assert.Equal([8, 5, 3, 3], endpoint.Client.Pushes.Select(push => push.Entries.Count));
    }

    [Fact]
    public void Only_the_rest_is_asked_for_entries_that_the_endpoint_refused()
    {
        var endpoint = new StoringEndpoint().Then(StoringEndpoint.Timeout, entries: 4)
            .Then(ScriptedPushClient.Status(400, "bad"), entries: 3);

        Deliver(endpoint, DeliveryFixture.Numbered(8));

        AssertLetter(DropReason.IngesterError, "7");
        Assert.Equal("0 1 2 3 4 5 6", endpoint.Lines);
        Assert.Equal(2, endpoint.Client.Pushes.Count);
    }

    [Theory]
    [InlineData(6, "6,7")]
    [InlineData(0, "0,1,2,3,4,5,6,7")]
    public void After_a_400_that_names_nobody_only_what_the_endpoint_lacks_is_a_dead_letter(int stored, string refused)
    {
        var endpoint = new StoringEndpoint().Then(ScriptedPushClient.Status(400, "bad"), stored);

        Deliver(endpoint, DeliveryFixture.Numbered(8));

        Assert.Single(endpoint.Client.Pushes);
        Assert.Single(endpoint.Query.Asked);
        AssertLetter(DropReason.IngesterError, refused);
        Assert.Equal(stored, Fixture.Metric("loki_write_sent_entries_total"));
    }

    [Theory]
    [InlineData(403, 1)]
    [InlineData(500, Reconciliation.FailuresMax)]
    public void After_a_400_of_an_endpoint_that_does_not_tell_nothing_is_sent_again_and_one_letter_says_so(
        int status, int queries)
    {
        var endpoint = new StoringEndpoint().Then(ScriptedPushClient.Status(400, "bad"), entries: 6);
        endpoint.Query.Instead = _ => ScriptedLogQuery.Status(status);

        Deliver(endpoint, DeliveryFixture.Numbered(8));

        Assert.Single(endpoint.Client.Pushes);
        Assert.Equal(queries, endpoint.Query.Asked.Count);
        AssertLetter(DropReason.PartlyStored, "0,1,2,3,4,5,6,7");
    }

    [Fact]
    public void What_was_surely_not_stored_is_not_looked_up()
    {
        var endpoint = new StoringEndpoint()
            .Then(new PushAnswer(PushOutcome.NotSent, 0, TimeSpan.Zero, "connection refused"), entries: 0)
            .Then(ScriptedPushClient.Status(429), entries: 0).Then(ScriptedPushClient.Status(401), entries: 0);

        Deliver(endpoint, "one");

        Assert.Empty(endpoint.Query.Asked);
        Assert.Equal("one", endpoint.Lines);
    }

    [Theory]
    [InlineData(302)]
    [InlineData(401)]
    [InlineData(403)]
    [InlineData(405)]
    [InlineData(501)]
    public void An_endpoint_that_refuses_is_left_alone_for_a_while_and_gets_the_same_bytes(int status)
    {
        var endpoint = new StoringEndpoint().Then(StoringEndpoint.Timeout).Then(StoringEndpoint.Timeout);
        endpoint.Query.Instead = _ => ScriptedLogQuery.Status(status);

        Deliver(endpoint, "one");

        Assert.Single(endpoint.Query.Asked);
        Assert.Equal("one one one", endpoint.Lines);
        Assert.All(endpoint.Client.Pushes, push => Assert.Equal(endpoint.Client.Pushes[0].Body, push.Body));
        Assert.Equal(1, Fixture.Metric(Lookups, "refused"));
        Assert.Single(Fixture.Log.Lines, line => line.Contains("rejects queries", StringComparison.Ordinal));
    }

    [Fact]
    public void An_endpoint_that_refused_once_is_asked_again_after_some_minutes()
    {
        var endpoint = new StoringEndpoint();
        endpoint.Query.Instead = _ => ScriptedLogQuery.Status(401);
        Run(endpoint, async () =>
        {
            endpoint.Then(StoringEndpoint.Timeout);
            await Fixture.SendAsync("one");
            await Fixture.DeliveredAsync();
            endpoint.Query.Instead = _ => null;
            Assert.True(Assert.Single(Fixture.Delivery.Lanes).LookupsOffFor > TimeSpan.FromMinutes(4));
            Assert.Equal(1, Gauge("weir_lane_lookups_refused"));

            await Task.Delay(EndpointLookup.AskAgainAfter, Fixture.Time);
            endpoint.Then(StoringEndpoint.Timeout);
            await Fixture.SendAsync("two");
            await Fixture.DeliveredAsync();
            Assert.Equal(0, Gauge("weir_lane_lookups_refused"));
        });

        Assert.Equal("one one two", endpoint.Lines);
        Assert.Equal((1, 1), (Fixture.Metric(Lookups, "refused"), Fixture.Metric(Lookups, "found")));
    }

    [Fact]
    public void Where_the_configuration_insists_a_refusal_is_not_for_good()
    {
        var endpoint = new StoringEndpoint { IsInsisted = true }
            .Then(StoringEndpoint.Timeout, entries: 0).Then(StoringEndpoint.Timeout);
        var refusals = 1;
        endpoint.Query.Instead = _ => refusals-- > 0 ? ScriptedLogQuery.Status(403) : null;

        Deliver(endpoint, "one");

        Assert.Equal("one", endpoint.Lines);
        Assert.Equal((1, 1), (Fixture.Metric(Lookups, "refused"), Fixture.Metric(Lookups, "found")));
    }

    public static TheoryData<QueryAnswer> Failures => new(
        ScriptedLogQuery.Status(400), ScriptedLogQuery.Status(404), ScriptedLogQuery.Status(429),
        ScriptedLogQuery.Status(499), ScriptedLogQuery.Status(500),
        ScriptedLogQuery.Status(504), ScriptedLogQuery.Json("<html>"), ScriptedLogQuery.Json("{}"),
        new QueryAnswer(QueryOutcome.Failed, 0, "reset", default));

    [Theory]
    [MemberData(nameof(Failures))]
    public void After_three_lookups_that_failed_it_is_sent_again_as_it_was(QueryAnswer failure)
    {
        var endpoint = new StoringEndpoint().Then(StoringEndpoint.Timeout, entries: 1);
        endpoint.Query.Instead = _ => failure;

        Deliver(endpoint, "one", "two");

        Assert.Equal(Reconciliation.FailuresMax, endpoint.Query.Asked.Count);
        Assert.Equal("one,two one,two", DeliveryFixture.Lines(endpoint.Client.Pushes));
        Assert.Equal(endpoint.Client.Pushes[0].Body, endpoint.Client.Pushes[1].Body);
        Assert.Equal(3, Fixture.Metric(Lookups, "failed"));
    }

    [Fact]
    public void A_lookup_that_works_at_the_second_try_is_as_good()
    {
        var endpoint = new StoringEndpoint().Then(StoringEndpoint.Timeout);
        var failures = 1;
        endpoint.Query.Instead = _ => failures-- > 0 ? ScriptedLogQuery.Status(500) : null;

        Deliver(endpoint, "one");

        Assert.Equal("one", endpoint.Lines);
    }

    [Fact]
    public void A_server_that_is_away_is_waited_for_and_sent_nothing_unasked()
    {
        var endpoint = new StoringEndpoint().Then(StoringEndpoint.Timeout);
        var away = 100;
        endpoint.Query.Instead = _ => away-- > 0
            ? new QueryAnswer(QueryOutcome.Unreachable, 0, "connection refused", default) : null;

        Deliver(endpoint, "one");

        Assert.Equal(101, endpoint.Query.Asked.Count);
        Assert.Single(endpoint.Client.Pushes);
        Assert.Equal("one", endpoint.Lines);
    }

    [Fact]
    public void A_server_of_its_own_for_queries_that_is_away_does_not_hold_up_pushes()
    {
        var endpoint = new StoringEndpoint { SharesServer = false }.Then(StoringEndpoint.Timeout, entries: 0);
        endpoint.Query.Instead = _ => new QueryAnswer(QueryOutcome.Unreachable, 0, "connection refused", default);

        Deliver(endpoint, "one");

        Assert.Equal(Reconciliation.FailuresMax, endpoint.Query.Asked.Count);
        Assert.Equal("one", endpoint.Lines);
    }

    private void AssertLetter(string reason, string lines)
    {
        var letter = Assert.Single(Fixture.Spool.DeadLetters).Letter;
        Assert.Equal((reason, 400), (letter.Reason, letter.StatusCode));
        Assert.Equal(lines, string.Join(',',
            ScriptedPushClient.Decode(letter.Body.Span, "").Select(entry => entry.Line)));
    }

    /// <summary>Of the one lane.</summary>
    private double Gauge(string name)
    {
        _ = Fixture.Metrics.Render();
        return Fixture.Metrics.Sum(name);
    }
}
