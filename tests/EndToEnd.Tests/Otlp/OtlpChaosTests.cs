using Weir.EndToEnd.Tests.Support;
using Xunit.Abstractions;

namespace Weir.EndToEnd.Tests.Otlp;

/// <summary>Telemetry through nodes that are killed, to endpoints in trouble.</summary>
public sealed class OtlpChaosTests(ITestOutputHelper output) : OtlpTrial
{
    private static readonly int Kills = Environment.GetEnvironmentVariable("WEIR_LONG") == "1" ? 20 : 4;

    // Records of what was on its way when a node was killed may come twice: those of one request.
    private readonly List<Dictionary<string, int>> _requestsAtKills = [];

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Every_record_arrives_after_kills_and_endpoints_in_trouble(bool isGrpc)
    {
        var seed = Environment.TickCount;
        output.WriteLine($"seed {seed}");
        var random = new Random(seed);
        SinkMood[] moods = [SinkMood.Throttle, SinkMood.Fail, SinkMood.Hang];
        Sink.Mood = () =>
        {
            lock (random) return random.Next(4) == 0 ? moods[random.Next(moods.Length)] : SinkMood.Accept;
        };
        using var sender = new NumberedTelemetry(isGrpc ? GrpcPort : HttpPort, isGrpc);
        var weir = Start(Receiver() + Exporters);
        try
        {
            for (var kill = 0; kill < Kills; kill++)
            {
                var sending = sender.SendAsync(20);
                await Task.Delay(random.Next(200, 1500));
                await weir.KillAsync();
                _requestsAtKills.Add(Sink.RequestsNow());
                await weir.DisposeAsync();
                weir = Start(Receiver() + Exporters);
                await sending;
            }

            Sink.Mood = () => SinkMood.Accept;
            await Sink.ArrivedAsync(sender.Sent, Patience, () => weir.Log);
            Assert.Equal(0, await weir.MetricAsync("weir_spool_dead_letters"));
            await weir.BalanceAsync();
        }
        finally
        {
            await weir.DisposeAsync();
        }

        AssertOnce();
    }

    private void AssertOnce()
    {
        var again = Sink.Arrivals.GroupBy(one => (one.Lane, one.Id)).Where(same => same.Count() > 1).ToList();
        output.WriteLine($"{again.Count} records came again");
        foreach (var same in again)
        {
            var first = same.First();
            Assert.True(
                // The sink may have counted it after the kill.
                Sink.IsUnheard(first) || _requestsAtKills.Exists(
                    requests => first.Request - requests.GetValueOrDefault(first.Lane) is 0 or 1),
                $"{first} came again in {same.Last()}, and no node was killed meanwhile");
        }
    }
}
