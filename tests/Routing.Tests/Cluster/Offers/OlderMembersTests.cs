using Weir.Protocol.Cluster;
using Weir.Routing.Cluster.Membership;
using Weir.Routing.Cluster.Writers;
using Weir.Support;

namespace Weir.Routing.Tests.Cluster.Offers;

public sealed class OlderMembersTests
{
    [Theory]
    [InlineData(false, false, true)]
    [InlineData(false, true, false)]
    [InlineData(true, false, false)]
    [Provokes("fleet.older_writer", "fleet.older_hosts")]
    public void An_older_node_is_named_until_it_is_upgraded_or_gone(bool isUpgraded, bool isGone, bool isNamed)
    {
        var writer = new KnownWriter { Name = "w", SupportsTokens = isUpgraded, IsForgotten = isGone };
        var host = new Member("h", default, isGone ? MemberCondition.Left : MemberCondition.Alive, default,
            new NodeState { AppliesPolicies = isUpgraded });

        Assert.Equal(isNamed ? "fleet.older_writer" : null, OlderMembers.FindWithoutRevocation([writer])?.Code);
        Assert.Equal(isNamed ? "fleet.older_hosts" : null, OlderMembers.FindWithoutPolicies([host])?.Code);
    }
}
