using Weir.EndToEnd.Tests.Support;
using Weir.Support;

namespace Weir.EndToEnd.Tests.Chaos;

/// <summary>A real node before a Loki whose answers hide each other.</summary>
public sealed class LimitTests : SinkTrial
{
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(60);

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task What_the_ledger_calls_delivered_is_what_Loki_has_and_it_stays_so_after_a_kill(bool answersQueries)
    {
        Sink.AnswersQueries = answersQueries;
        Sink.Rules = new LokiRules(TimeProvider.System)
        {
            // No line is split for a limit this small.
            LineBytesMax = 3, IsBlocked = stream => stream.Contains("blocked.log", StringComparison.Ordinal),
        };
        await File.WriteAllTextAsync(Path.Combine(Folder, "a.log"), "a1\na line that is too long\na2\n");
        await File.WriteAllTextAsync(Path.Combine(Folder, "blocked.log"), "b1\nb2\n");
        await File.WriteAllTextAsync(Path.Combine(Folder, "c.log"), "c1\nc2\n");
        var configuration = ConfigureFiles("batch_wait = \"100ms\"", Sink);

        await using (var first = Start(configuration))
        {
            await Sink.WaitAsync(arrivals => arrivals.Count() == 4, Patience, "the valid lines");
            await first.SaidAsync("ingestion_blocked");
            Assert.Equal((7, 4), await first.BalanceAsync());
            await first.KillAsync();
        }

        await File.AppendAllTextAsync(Path.Combine(Folder, "c.log"), "c3\n");
        await using var second = Start(configuration);
        await Sink.WaitAsync(arrivals => arrivals.Any(one => one.Line == "c3"), Patience, "the line after the kill");

        Assert.Equal((8, 5), await second.BalanceAsync());
        Assert.Equal("a1 a2 c1 c2 c3", string.Join(' ', Sink.Arrivals.Select(one => one.Line).Order()));
    }
}
