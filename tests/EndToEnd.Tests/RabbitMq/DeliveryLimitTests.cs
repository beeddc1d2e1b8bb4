using Weir.EndToEnd.Tests.Support;
using Weir.Support;
using Xunit.Abstractions;

namespace Weir.EndToEnd.Tests.RabbitMq;

/// <summary>Real nodes over a broker that gives up what was delivered too often.</summary>
[Needs(Need.RabbitMq)]
public sealed class DeliveryLimitTests(ITestOutputHelper output)
{
    private const int Lines = 500;

    private static readonly string[] Tenants = ["t0", "t1"];
    private static readonly bool IsLong = Environment.GetEnvironmentVariable("WEIR_LONG") == "1";
    private static readonly int Limit = IsLong ? 20 : 2; // RabbitMQ 4 takes 20
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(120);

    [Fact]
    public async Task A_writer_that_is_killed_more_often_than_the_limit_loses_no_fragment()
    {
        await using var fleet = await FleetFixture.StartAsync(endpoints: 1);
        await fleet.Brokers[0].LimitDeliveriesAsync(Limit);
        var (sink, census) = fleet.Endpoints[0];
        await sink.LeaveAsync();
        fleet.WriteLogs("h0", Tenants, Lines);
        var agent = fleet.StartAgent("h0", Tenants);
        await FleetFixture.ForwardedAsync(agent, Lines * Tenants.Length, Patience);

        for (var kills = 0; kills < Limit + 2; kills++)
        {
            var writer = fleet.StartWriter("w0");
            await InHandAsync(writer);
            await writer.KillAsync();
        }

        await sink.ReturnAsync();
        var last = fleet.StartWriter("w0");
        await fleet.DeliveredAsync(Lines * Tenants.Length, Patience);

        output.WriteLine($"given up and put back: {await last.MetricAsync("weir_broker_given_up_total")}");
        Assert.Equal(Lines * Tenants.Length, census.Lines);
    }

    private static async Task InHandAsync(WeirProcess writer)
    {
        using var late = new CancellationTokenSource(Patience);
        while (await writer.MetricAsync("weir_shard_in_hand_bytes") == 0)
        {
            Assert.False(late.IsCancellationRequested, $"nothing in hand:\n{writer.Log}");
            await Task.Delay(20, CancellationToken.None);
        }
    }
}
