using Weir.Routing.Delivery.Lanes;

namespace Weir.Routing.Tests.Delivery.Lanes;

public sealed class LaneStatesTests
{
    [Fact]
    public void States_have_the_names_that_released_nodes_send()
    {
        var states = Enum.GetValues<LaneState>();

        Assert.Equal(
            "idle sending throttled retrying misconfigured orphaned paused draining",
            string.Join(' ', states.Select(LaneStates.GetName)));
        Assert.All(states, state => Assert.Equal(state, LaneStates.Parse(LaneStates.GetName(state))));
    }

    [Theory]
    [InlineData("rebalancing")]
    [InlineData("1")]
    [InlineData("")]
    public void An_unknown_state_is_not_taken_for_a_healthy_one(string name)
    {
        Assert.Null(LaneStates.Parse(name));
        Assert.False(LaneStates.IsHealthy(LaneStates.Parse(name)));
    }
}
