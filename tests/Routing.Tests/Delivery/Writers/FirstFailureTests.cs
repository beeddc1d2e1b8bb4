using Weir.Routing.Cluster.Writers;
using Weir.Routing.Delivery.Lanes;

namespace Weir.Routing.Tests.Delivery.Writers;

/// <summary>A failure is no problem while its first retry can still repair it.</summary>
public sealed class FirstFailureTests : LokiTrial
{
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
