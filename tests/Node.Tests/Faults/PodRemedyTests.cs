using Weir.Routing.Foundation.Faults;

namespace Weir.Node.Tests.Faults;

[Trait("Kind", "Wording")]
public sealed class PodRemedyTests
{
    /// <summary>These arise only under systemd.</summary>
    private static readonly FaultKind[] NeverInPods =
        [FileFaults.Hidden, FileFaults.PositionsHidden, NodeFaults.UnitMissing];

    [Fact]
    public void No_remedy_for_a_pod_needs_Docker_or_systemd_even_on_another_node() =>
        Assert.All(FaultCatalogue.All.Except(NeverInPods), kind =>
        {
            var received = FaultMessages.Read(FaultMessages.Write(kind.Create("a").With(Fault.InPod, true)));

            Assert.DoesNotMatch("systemctl|usermod|--group-add|cap_add|docker run|docker compose", received.Remedy);
        });

    [Fact]
    public void Other_nodes_get_no_advice_for_pods() =>
        Assert.All(FaultCatalogue.All, kind => Assert.Equal(kind.Remedy, kind.Create().RemedyTemplate));
}
