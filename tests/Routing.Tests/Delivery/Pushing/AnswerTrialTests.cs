namespace Weir.Routing.Tests.Delivery.Pushing;

[Trait("Kind", "Simulation")]
public sealed class AnswerTrialTests
{
    private static readonly int Seeds = Environment.GetEnvironmentVariable("WEIR_LONG") == "1" ? 5000 : 300;

    [Fact]
    public void Whatever_endpoints_answer_delivered_is_stored_the_rest_is_kept_and_every_lane_ends_empty()
    {
        var reasons = new SortedSet<string>(StringComparer.Ordinal);
        var (all, storedAndKept) = (0, 0);
        Fuzz.Run(Seeds, random =>
        {
            var trial = new AnswerTrial(random);

            trial.Run();

            Assert.Equal(0, trial.FragmentsLeft);
            foreach (var destination in (string[])[AnswerTrial.Lines, AnswerTrial.Samples, AnswerTrial.Spans])
            {
                var accepted = trial.GetAccepted(destination).ToList();
                var stored = trial.GetStored(destination).ToHashSet();
                var letters = trial.GetLetters(destination).ToDictionary(one => one.Name, one => one.Reason);
                var delivered = accepted.FindAll(name => !letters.ContainsKey(name));
                Assert.Equal((destination, ""), (destination, string.Join(' ', delivered.Except(stored))));
                var ledger = trial.GetLedger(destination);
                Assert.All(ledger, source => Assert.Equal((source.Key, 0), (source.Key, source.Difference)));
                Assert.Equal((delivered.Count, letters.Count), (
                    ledger.Sum(source => source.Delivered.Lines), ledger.Sum(source => source.DeadLetters.Lines)));
                reasons.UnionWith(letters.Values);
                all += accepted.Count;
                storedAndKept += letters.Keys.Count(stored.Contains);
            }
        });

        Assert.Equal(
            "ingester_error ingestion_blocked partly_stored rate_limited server_error stream_limit_reached unconfirmed",
            string.Join(' ', reasons));
        Assert.InRange(storedAndKept, 0, all / 20); // to keep everything would pass the checks above
    }
}
