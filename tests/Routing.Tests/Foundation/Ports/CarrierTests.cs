using Weir.Routing.Foundation.Ports;

namespace Weir.Routing.Tests.Foundation.Ports;

public sealed class CarrierTests
{
    [Theory]
    [InlineData(LaneKey.Broker, true)]
    [InlineData(LaneKey.Writers, true)]
    [InlineData("@endpoint-0123456789ab", true)]
    [InlineData(LaneKey.Decision, false)]
    [InlineData(LaneKey.Unrouted, false)]
    [InlineData("loki", false)]
    public void Only_the_lanes_to_a_fleet_have_a_carrier(string endpoint, bool hasCarrier)
    {
        var lane = new LaneKey("loki.write.default", endpoint, "", 0);

        Assert.Equal(hasCarrier, Carrier.Of(lane) is not null);
    }
}
