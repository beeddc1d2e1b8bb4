namespace Weir.Routing.Tests.Delivery.Pushing;

public sealed class TimeShardTests : LokiTrial
{
    [Fact]
    public void A_resend_leaves_out_the_unconfirmed_lines_that_Loki_shows_by_then()
    {
        Loki.Gateway = push =>
        {
            if (push.Entries.Count == 0 || Loki.Held.Count > 0) return null;
            Loki.Rules.Take([.. push.Entries.Skip(1)], 0, Loki.Held.Add);
            return ScriptedPushClient.Status(504);
        };

        Run(Loki.CreateSettings(canRead: true) with { TimeSharding = true }, async () =>
        {
            await SendAsync(["web"], [300, 290, 200]);
            await Fixture.DeliveredAsync();
            Loki.Rules.Flush();
            Assert.Equal(2, Ledger.DeadLetters.Lines);
            await Fixture.Delivery.ResendDeadLettersAsync([Fixture.Spool.DeadLetters[0].Id], default);
        });

        AssertExact(stored: 3);
    }

    [Theory]
    [InlineData(1, 4)]
    [InlineData(2, 76)]
    public void A_backfill_takes_shards_for_days_and_for_hours_only_if_those_reject(int passes, int streamsMax)
    {
        Loki.Advance("web");

        Run(Loki.CreateSettings(canRead: false) with { TimeSharding = true }, async () =>
        {
            for (var pass = 0; pass < passes; pass++)
            {
                await SendAsync(["web"], Enumerable.Range(0, 70).Select(hour => 60.0 * (72 - hour)));
                await Fixture.DeliveredAsync();
            }
        });

        AssertExact(stored: 70 * passes);
        Assert.InRange(Loki.Held.DistinctBy(entry => entry.Stream).Count(), 3, streamsMax);
    }

    [Fact]
    public void Time_shards_work_while_other_nodes_make_Loki_shard_the_stream()
    {
        Run(Loki.CreateSettings(canRead: true) with { TimeSharding = true }, async () =>
        {
            for (var turn = 0; turn < 12; turn++)
            {
                var others = Enumerable.Range(0, 8).Select(
                    i => new ReceivedEntry("", "{app=\"web\"}", Loki.Ago(0) + i, new string('x', 100_000)));
                Loki.Rules.Take([.. others], 0, _ => { });
                await WaitAsync(0.25);
            }

            await SendAsync(["web"], Enumerable.Range(0, 300).Select(i => 600.0 - i), bytes: 10_000);
        });

        AssertExact(stored: 300);
    }
}
