using Weir.Routing.Cluster.Writers;
using Weir.Routing.Delivery.Lanes;

namespace Weir.Routing.Tests.Delivery.Pushing;

/// <summary>A failure is no problem while its first retry can still repair it.</summary>
public sealed class FirstFailureTests : LokiTrial
{
    [Fact]
    public void The_first_failure_of_the_lookup_before_a_retry_is_excused_too()
    {
        var attempts = 0;
        var excused = new List<bool>();
        var client = new ScriptedPushClient((_, _) => new(ScriptedPushClient.Status(++attempts == 1 ? 408 : 204)));
        using var query = new ScriptedLogQuery(() => []);
        query.Instead = _ =>
        {
            excused.Add(LaneErrors.IsFirstFailure(Fixture.Delivery.Lanes[0].Fault));
            return ScriptedLogQuery.Status(408);
        };
        var lookup = new EndpointLookup(query, sharesServer: true, isInsisted: false, Fixture.Time);

        Run(DeliveryFixture.Endpoint(client) with { Lookup = lookup }, () => SendAsync(["web"], [0]));

        Assert.Equal([true, true, false], excused.Take(3));
    }

    [Theory]
    [InlineData(1, 0, true)]
    [InlineData(1, 6, false)]
    [InlineData(2, 0, false)]
    public void Only_a_first_failure_is_excused_and_not_for_long(int failures, int retrySeconds, bool isExcused)
    {
        var attempts = 0;
        LaneStatus? seen = null;
        var client = new ScriptedPushClient(async (_, _) =>
        {
            if (++attempts <= failures) return ScriptedPushClient.Status(408);
            await WaitAsync(retrySeconds);
            seen = Fixture.Delivery.Lanes[0];
            return ScriptedPushClient.Accepted;
        });

        Run(DeliveryFixture.Endpoint(client), async () => await SendAsync(["web"], [0]));

        Assert.Equal((LaneState.Retrying, isExcused), (seen!.State, LaneErrors.IsFirstFailure(seen.Fault)));
        Assert.Equal(isExcused, HostTexts.Of(seen, default).Fault.Facts.ContainsKey(LaneErrors.FirstFailure));
    }
}
